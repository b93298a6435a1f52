/** Sessions that a member takes from another one. If this fails, a member that lags brings back the token of an old password. */

import { expect, test, vi } from "vitest";
import { nextTurn } from "../../../src/base/async/next-turn.js";
import { utf8Bytes } from "../../../src/base/bytes.js";
import { storeError } from "../../../src/base/etcd/errors.js";
import { MetricRegistry } from "../../../src/base/etcd/metrics.js";
import { limits } from "../../../src/base/limits.js";
import { type Logger, silentLogger } from "../../../src/base/logger.js";
import { SessionTable } from "../../../src/core/auth/sessions.js";
import type { ListedSessions, PeerAsker } from "../../../src/core/ports/peer-rpcs.js";
import {
  SharedSessions,
  type SharedSessionsDeps,
  sessionsAnswer,
} from "../../../src/member/access/shared-sessions.js";
import { freshAccess, type TestAccess } from "../../support/fakes/access.js";

function withUsers(): TestAccess {
  const access = freshAccess();
  for (const name of ["root", "alice"])
    access.auth.addUser({ name, passwordHash: utf8Bytes(`hash of ${name}`), noPassword: false });
  access.auth.grantRole("root", "root");
  access.auth.enable();
  return access;
}

const requests = { linearize: async () => {} } as unknown as SharedSessionsDeps["member"]["requests"];

const sessionsToShare = (which: "held" | "all", access: TestAccess) =>
  sessionsAnswer({ access, requests, logger: silentLogger })(which);

function caughtUpTable(): SessionTable {
  const table = new SessionTable({ ttlMs: 300, nowMs: 0 });
  table.noteCaughtUp();
  return table;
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
    requests,
    gate: { admits: () => true },
    parts: { peers: { ask } as PeerAsker, driver: { onTick } },
  };
  const registry = new MetricRegistry();
  const shared = new SharedSessions(
    { sessionTtlMs: 3_000, requestTimeoutMs: 1_000 },
    { member, registry, clock: { monotonicMs: () => nowMs }, logger: { ...silentLogger, warn } },
  );
  const tickAt = (atMs: number): Promise<void> => {
    nowMs = atMs;
    onTick.mock.calls[0]![0](atMs);
    return nextTurn();
  };
  const tokens = () => [...own.sessions.list("all")].map(({ token }) => token);
  const warned = () => warn.mock.calls.map(([, , fields]) => fields?.["remote-peer-id"] ?? "all");
  const failing = () => registry.gauge("quorate_token_exchange_failing_peers").value;
  return { shared, tickAt, tokens, warned, copies, failing };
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
  expect(own.sessions.isIncomplete).toBe(false);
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
  for (const atMs of [3_000, 4_000]) await tickAt(atMs);
  expect(warned()).toEqual(["2", "2"]);
});

test("a member that restarts causes no warning, and one that stays away shows in the metric until it answers", async () => {
  let isDown = false;
  const { tickAt, warned, failing } = start(withUsers(), async (id, which) => {
    if (id === 2n && isDown) throw new Error("no connection");
    return sessionsToShare(which, withUsers());
  });
  const seen: string[] = [];
  for (const [round, down] of [true, false, true, false, true, true, true, false].entries()) {
    isDown = down;
    await tickAt(1_000 * round);
    seen.push(`${warned().length}/${failing()}`);
  }
  expect(seen.join(" ")).toBe("0/0 0/0 0/0 0/0 0/0 1/1 1/1 1/0");
});

test("a member without readers keeps taking logins, also where no other member shares tokens", async () => {
  const own = withUsers();
  using linearize = vi.spyOn(requests, "linearize").mockImplementation(() => {
    own.sessions.noteCaughtUp();
    return Promise.resolve() as never;
  });
  const { tickAt, tokens } = start(own, () => Promise.reject(storeError("NotCapable")));
  own.sessions.tick(own.sessions.ttlMs);
  await tickAt(0);
  own.auth.logIn("root", "token");
  await tickAt(1);
  expect([tokens(), linearize.mock.calls.length]).toEqual([["token"], 1]);
});

test("a copy is repeated only while tokens last, and not at etcd", async () => {
  const { tickAt, warned, copies } = start(withUsers(), (id) =>
    Promise.reject(id === 2n ? new Error("no connection") : storeError("NotCapable")),
  );
  for (let atMs = 0; atMs < 10_000; atMs += 1_000) await tickAt(atMs);
  expect([warned(), copies]).toEqual([
    ["all", "2", "3"],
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
  const [first, second] = [0, 1].map(caughtUpTable);
  first!.begin("old", "root");
  for (const table of [first!, second!]) table.tick(290);
  second!.begin("new", "root");
  for (const session of first!.list("all")) second!.adopt(session);
  second!.tick(300);
  expect(["old", "new"].map((token) => second!.use(token))).toEqual([undefined, "root"]);
});

test("a token that is in use here does not take the age that it has at another member", () => {
  const table = caughtUpTable();
  table.begin("token", "root");
  table.adopt({ token: "token", user: "root", idleMs: 290 });
  table.tick(10);
  expect(table.use("token")).toBe("root");
});

test("a stream that holds an expired token does not revive it with a copy", () => {
  const table = caughtUpTable();
  table.hold("token");
  table.adopt({ token: "token", user: "root", idleMs: 300 });
  expect(table.use("token")).toBeUndefined();
});

test("a copy has the logins that were committed before it", async () => {
  const access = withUsers();
  const linearize = () => nextTurn().then(() => access.auth.logIn("root", "token"));
  const lagging = { linearize } as unknown as typeof requests;
  const { sessions } = await sessionsAnswer({ access, requests: lagging, logger: silentLogger })("all");
  expect(sessions).toMatchObject([{ token: "token" }]);
});

test("an answer is bounded, has the sessions of open streams first, and the log says once that some are missing", async () => {
  const access = withUsers();
  const tokens = ["a", "b", "c"].map((letter) => letter.repeat(0.4 * limits.sharedSessionsBytesMax));
  for (const token of tokens) access.auth.logIn("root", token);
  access.sessions.hold(tokens[0]!);
  const warn = vi.fn<Logger["warn"]>();
  const answer = sessionsAnswer({ access, requests, logger: { ...silentLogger, warn } });
  const shared = async (which: "held" | "all") =>
    (await answer(which)).sessions.map(({ token }) => token[0]).join("");
  expect([await shared("held"), await shared("all"), await shared("all")]).toEqual(["a", "ac", "ac"]);
  expect(warn.mock.calls.map(([, , fields]) => fields)).toEqual([{ tokens: "all", sent: 2 }]);
});

test.each<[string, (auth: TestAccess["auth"]) => unknown, readonly string[]]>([
  ["a new role", (auth) => auth.addRole("new"), ["token"]],
  ["the deletion of its user", (auth) => auth.deleteUser("alice"), []],
])(
  "a copy counts after %s, which came meanwhile, only if that ends no token",
  async (_title, change, left) => {
    const [own, other] = [withUsers(), withUsers()];
    other.auth.logIn("alice", "token");
    const { tickAt, tokens } = start(own, async (id, which) => {
      if (id === 2n || which === "held") return new Promise(() => {});
      const answer = await sessionsToShare(which, other);
      change(own.auth);
      return answer;
    });
    await tickAt(0);
    expect(tokens()).toEqual(left);
  },
);

test("a member catches up with an answer that knows newer users", async () => {
  const [own, other] = [withUsers(), withUsers()];
  other.auth.logIn("alice", "token");
  other.auth.addRole("new");
  const answer = await sessionsToShare("all", other);
  using _linearize = vi
    .spyOn(requests, "linearize")
    .mockImplementationOnce((async () => own.auth.addRole("new")) as never);
  const { tickAt, tokens } = start(own, async () => answer);
  await tickAt(0);
  expect(tokens()).toEqual(["token"]);
});
