/** Sessions that a member takes from another one. If this fails, a member that lags brings back the token of an old password. */
import { expect, test, vi } from "vitest";
import { utf8Bytes } from "../../src/base/bytes.js";
import { limits } from "../../src/base/limits.js";
import type { PeerAsker } from "../../src/core/ports/peer-rpcs.js";
import {
  SharedSessions,
  type SharedSessionsDeps,
  sessionsToShare,
} from "../../src/member/shared-sessions.js";
import { freshAccess, type TestAccess } from "../support/fakes/access.js";

function withUsers(): TestAccess {
  const access = freshAccess();
  for (const name of ["root", "changed", "deleted"])
    access.auth.addUser({ name, passwordHash: utf8Bytes(`hash of ${name}`), noPassword: false });
  access.auth.grantRole("root", "root");
  access.auth.enable();
  return access;
}

test("a member that starts takes only the sessions of passwords that it has too, and waits for no frozen member", async () => {
  const [own, lagging] = [withUsers(), withUsers()];
  for (const name of ["root", "changed", "deleted"]) lagging.auth.logIn(name, name);
  own.auth.changePassword("changed", utf8Bytes("another hash"));
  own.auth.deleteUser("deleted");
  const ask = async (id: bigint) => (id === 2n ? new Promise(() => {}) : sessionsToShare("all", lagging));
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
  await shared.lookUp("root");
  expect([...own.sessions.list("all")]).toEqual([["root", "root"]]);
  expect(shared.lookUp("unknown")).toBeUndefined();
});

test("an answer is bounded, and has the sessions of open streams first", () => {
  const access = withUsers();
  const tokens = ["a", "b", "c"].map((letter) => letter.repeat(0.4 * limits.sharedSessionsBytesMax));
  for (const token of tokens) access.auth.logIn("root", token);
  access.sessions.hold(tokens[0]!);
  const shared = (which: "held" | "all") => sessionsToShare(which, access).map(({ token }) => token[0]);
  expect([shared("held"), shared("all")]).toEqual([["a"], ["a", "c"]]);
});
