/** Sessions that a member takes from another one. If this fails, a member that lags brings back the token of an old password. */

import { expect, test, vi } from "vitest";
import { nextTurn } from "../../src/base/async/next-turn.js";
import { utf8Bytes } from "../../src/base/bytes.js";
import { storeError } from "../../src/base/etcd/errors.js";
import { limits } from "../../src/base/limits.js";
import { type Logger, silentLogger } from "../../src/base/logger.js";
import { SessionTable } from "../../src/core/auth/sessions.js";
import type { ListedSessions, PeerAsker } from "../../src/core/ports/peer-rpcs.js";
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

/** Starts member 1 beside 2 and 3. `tickAt` resolves when the answers that are ready have been taken. */
function start(own: TestAccess, answer: (id: bigint, which: "held" | "all") => Promise<ListedSessions>) {
  type Member = SharedSessionsDeps["member"];
  const onTick = vi.fn<Member["parts"]["driver"]["onTick"]>();
  const warn = vi.fn<Logger["warn"]>();
  const copies: bigint[] = [];
  const ask = (id: bigint, _rpc: string, which: "held" | "all") => {
    if (which === "all") copies.push(id);
    return answer(id, which);
  };
  let nowMs = 0;
  const member = {
    memberId: 1n,
    access: own,
    cluster: { members: () => [{ id: 1n }, { id: 2n }, { id: 3n }] } as unknown as Member["cluster"],
    gate: { admits: () => true },
    parts: { peers: { ask } as PeerAsker, driver: { onTick } },
  };
  const shared = new SharedSessions(
    { sessionTtlMs: 3_000, requestTimeoutMs: 1_000 },
    { member, clock: { monotonicMs: () => nowMs }, logger: { ...silentLogger, warn } },
  );
  const tickAt = (atMs: number): Promise<void> => {
    nowMs = atMs;
    onTick.mock.calls[0]![0](atMs);
    return nextTurn();
  };
  const tokens = () => [...own.sessions.list("all")].map(({ token }) => token);
  const warned = () => warn.mock.calls.map(([, , fields]) => fields?.["remote-peer-id"]);
  return { shared, tickAt, tokens, warned, copies };
}

/** Starts a member beside a frozen one and `other`. Resolves with its tokens when it has heard the first useful answer. */
async function copied(
  own: TestAccess,
  other: TestAccess,
  frozen: Promise<never>,
): Promise<readonly string[]> {
  const { shared, tickAt, tokens } = start(own, async (id) =>
    id === 2n ? frozen : sessionsToShare("all", other),
  );
  void tickAt(0);
  expect(own.sessions.wasEmptied).toBe(false);
  await shared.lookUp("token");
  expect(shared.lookUp("unknown")).toBeUndefined();
  return tokens();
}

test("a copy that has failed is logged once and repeated, and no client waits for the repetition", async () => {
  const other = withUsers();
  other.auth.logIn("root", "token");
  let isDown = true;
  const { shared, tickAt, tokens, warned, copies } = start(withUsers(), async (id, which) => {
    if (id === 2n && isDown) throw new Error("no connection");
    return sessionsToShare(which, id === 2n ? other : withUsers());
  });
  for (const atMs of [0, 500, 1_000]) await tickAt(atMs);
  expect([tokens(), warned(), copies]).toEqual([[], ["2"], [2n, 3n, 2n]]);
  isDown = false;
  const repeated = tickAt(2_000);
  expect(shared.lookUp("unknown")).toBeUndefined();
  await repeated;
  expect(tokens()).toEqual(["token"]);
  isDown = true;
  await tickAt(3_000);
  expect(warned()).toEqual(["2", "2"]);
});

test("a copy is repeated only while tokens last, and not at etcd", async () => {
  const { tickAt, warned, copies } = start(withUsers(), (id) =>
    Promise.reject(id === 2n ? new Error("no connection") : storeError("NotCapable")),
  );
  for (let atMs = 0; atMs < 10_000; atMs += 1_000) await tickAt(atMs);
  expect([warned(), copies]).toEqual([
    ["2", "3"],
    [2n, 3n, 2n, 2n],
  ]);
});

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

test("a token that is in use here does not take the age that it has at another member", () => {
  const table = new SessionTable({ ttlMs: 300, nowMs: 0 });
  table.begin("token", "root");
  table.adopt({ token: "token", user: "root", idleMs: 290 });
  table.tick(10);
  expect(table.use("token")).toBe("root");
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
