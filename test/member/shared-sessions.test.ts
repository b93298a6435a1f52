/** Sessions that a member takes from another one. If this fails, a member that lags brings back the token of an old password. */
import { expect, test, vi } from "vitest";
import { utf8Bytes } from "../../src/base/bytes.js";
import { limits } from "../../src/base/limits.js";
import { SessionTable } from "../../src/core/auth/sessions.js";
import type { PeerAsker } from "../../src/core/ports/peer-rpcs.js";
import {
  SharedSessions,
  type SharedSessionsDeps,
  sessionsToShare,
} from "../../src/member/shared-sessions.js";
import { freshAccess, type TestAccess } from "../support/fakes/access.js";

function withUsers(): TestAccess {
  const access = freshAccess();
  for (const name of ["root", "alice"])
    access.auth.addUser({ name, passwordHash: utf8Bytes(`hash of ${name}`), noPassword: false });
  access.auth.grantRole("root", "root");
  access.auth.enable();
  return access;
}

/** Starts a member beside a frozen one and `other`. Resolves with its tokens when it has heard the first useful answer. */
async function copied(
  own: TestAccess,
  other: TestAccess,
  frozen: Promise<never>,
): Promise<readonly string[]> {
  const ask = async (id: bigint) => (id === 2n ? frozen : sessionsToShare("all", other));
  const onTick = vi.fn<SharedSessionsDeps["parts"]["driver"]["onTick"]>();
  const shared = new SharedSessions(
    { sessionTtlMs: 1_000, requestTimeoutMs: 1_000 },
    {
      memberId: 1n,
      access: own,
      cluster: {
        members: () => [{ id: 1n }, { id: 2n }, { id: 3n }],
      } as unknown as SharedSessionsDeps["cluster"],
      gate: { admits: () => true },
      parts: { peers: { ask } as PeerAsker, driver: { onTick } },
    },
  );
  onTick.mock.calls[0]![0](0);
  expect(own.sessions.wasEmptied).toBe(false);
  await shared.lookUp("token");
  expect(shared.lookUp("unknown")).toBeUndefined();
  return [...own.sessions.list("all")].map(({ token }) => token);
}

test("a member that starts takes the sessions of another, and waits for no frozen one", async () => {
  const other = withUsers();
  other.auth.logIn("root", "token");
  expect(await copied(withUsers(), other, new Promise(() => {}))).toEqual(["token"]);
});

test.for<[string, (access: TestAccess) => unknown]>([
  ["a new password", ({ auth }) => auth.changePassword("alice", utf8Bytes("another hash"))],
  ["its user's deletion", ({ auth }) => auth.deleteUser("alice")],
  ["auth disable", ({ auth }) => [auth.disable(), auth.enable()]],
])("a member that lags brings back no token that %s has ended", async ([, end]) => {
  const [own, lagging] = [withUsers(), withUsers()];
  lagging.auth.logIn("alice", "token");
  end(own);
  expect(await copied(own, lagging, Promise.reject(new Error("timed out")))).toEqual([]);
});

test("an adopted token keeps its age, so restarts do not prolong it", () => {
  const [first, second] = [0, 1].map(() => new SessionTable({ ttlMs: 300, nowMs: 0 }));
  first!.begin("old", "root");
  for (const table of [first!, second!]) table.tick(290);
  second!.begin("new", "root");
  for (const session of first!.list("all")) second!.adopt(session);
  second!.tick(300);
  expect(["old", "new"].map((token) => second!.use(token))).toEqual([undefined, "root"]);
});

test("an answer is bounded, and has the sessions of open streams first", () => {
  const access = withUsers();
  const tokens = ["a", "b", "c"].map((letter) => letter.repeat(0.4 * limits.sharedSessionsBytesMax));
  for (const token of tokens) access.auth.logIn("root", token);
  access.sessions.hold(tokens[0]!);
  const shared = (which: "held" | "all") =>
    sessionsToShare(which, access).sessions.map(({ token }) => token[0]);
  expect([shared("held"), shared("all")]).toEqual([["a"], ["a", "c"]]);
});
