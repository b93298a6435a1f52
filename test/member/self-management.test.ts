/** The guards around the leader's decisions. If these fail, a stranger joins, or a healthy cluster is forced. */
import "../support/vitest/own-modules.js";
import { afterEach, expect, test, vi } from "vitest";
import { silentLogger } from "../../src/base/logger.js";
import { Membership } from "../../src/core/membership/membership.js";
import { requireOwnProgram } from "../../src/core/membership/own-program.js";
import type { ChangeRequest } from "../../src/core/ports/peer-rpcs.js";
import { ConfChangeType } from "../../src/core/raft/changes/conf-change.js";
import { encodeConfChange } from "../../src/core/raft/codec.js";
import { type Entry, EntryType } from "../../src/core/raft/types.js";
import type { JoinRequest } from "../../src/core/self-managed/join.js";
import { learnerStallMs } from "../../src/core/self-managed/leader-steps.js";
import { planIntervalMs } from "../../src/member/cluster/learner-plans.js";
import { openSelfManagement } from "../../src/member/self-managed/open-self-management.js";
import { MemoryState } from "../support/fakes/memory-state.js";
import { defaultTimers } from "./fakes.js";

afterEach(() => void vi.useRealTimers());

const pass = (ms = 3_000) => vi.advanceTimersByTimeAsync(ms);
const m3: JoinRequest = {
  clusterId: 9n,
  token: "t",
  name: "m3",
  peerUrls: ["http://m3:1"],
  disk: "empty",
  formerId: 0n,
  nonce: "n",
};

const runEtcdOnSecond = (membership: Membership) =>
  membership.setAttributes(2n, { name: "m2", clientUrls: ["c"], etcdSince: 1 });

function fakeLog(membership: Membership) {
  return {
    requests: {
      linearize: async () => {},
      propose: async (_field: number, body: Uint8Array) => {
        requireOwnProgram(membership, "changes");
        membership.applySelfManaged(body);
      },
    },
    decisions: {
      serialized: (_ms: number, act: () => unknown) => act(),
      checkLearners: () => membership.checkLearners(1),
      checkAutomatic: async () => {},
      decideNext: async ({ change }: ChangeRequest) => {
        if ("id" in change) membership.remove(change.id, "may return");
        if ("peerUrls" in change)
          membership.add(
            { id: 7n, name: "", peerUrls: change.peerUrls, clientUrls: [], isLearner: true },
            { replaces: 0n },
          );
      },
    },
  };
}

/** The leader m1 of three members, of which m3 is down. `links`: those that it reaches. */
function setUp({ term = 5, isAuto = true, clientUrls = ["c"] } = {}) {
  vi.useFakeTimers();
  const membership = new Membership({ records: new MemoryState() });
  const voters = [1n, 2n, 3n];
  for (const id of voters)
    membership.add({
      id,
      name: `m${id}`,
      peerUrls: [`http://m${id}:1`],
      clientUrls,
      isLearner: false,
    });
  const links = new Set([1n, 2n]);
  const refusing = new Set<bigint>();
  const about = (id: bigint) => ({
    isActive: links.has(id),
    activeMs: 0,
    problem: refusing.has(id) ? { isRefusal: true } : undefined,
  });
  const learner = { match: 0, state: "probe" };
  const state = {
    membership,
    auth: { enabled: false },
    alarms: { list: () => [] },
    mvcc: {},
    confState: { voters, learners: [], votersOutgoing: [] },
  };
  const unapplied: Pick<Entry, "type" | "data">[] = [];
  const raft = {
    role: "leader",
    term,
    log: { committed: 99, lastIndex: () => 10 + unapplied.length, entry: (at: number) => unapplied[at - 11] },
    tracker: { progress: new Map([[7n, learner]]) },
  };
  const port = {
    initialMembers: membership.members(),
    ownUrls: ["http://m1:1"],
    isOwnUrl: (url: string): boolean => url === "http://m1:1",
    token: "t",
    confirmJoinAt: vi.fn(async (_url: string, nonce: string) => nonce === "n"),
    readSizeFile: async () => "3",
    peerPortRisk: async (): Promise<string | undefined> => "it serves without TLS",
    force: vi.fn(),
  };
  const cluster = { leader: 1n, isWithoutLeader: false, about, members: () => membership.members() };
  const ask = vi.fn<() => Promise<unknown>>();
  const options = { ...defaultTimers, clusterId: 9n, memberId: 1n, name: "m1", requestTimeoutMs: 7_000 };
  const warn = vi.fn();
  const publisher = { clientUrls: ["c"] };
  const identity = { checkServing: () => {}, origin: { dataId: "d1", isRestored: false } };
  const selfManaged = openSelfManagement(options, {
    reachability: { hasOtherScheme: false },
    publisher,
    ...fakeLog(membership),
    core: { state, raft: { state: raft }, applied: 10 },
    cluster,
    peers: { about, ask },
    identity,
    selfManaged: isAuto ? port : undefined,
    clock: {
      nowMs: Date.now,
      monotonicMs: Date.now,
      every: (ms: number, act: () => void) => setInterval(act, ms),
    },
    logger: { ...silentLogger, warn },
    fail: (error: unknown) => expect.unreachable(String(error)),
  } as never);
  selfManaged.start();
  const join = (more: Partial<JoinRequest> = {}) => selfManaged.answers.join({ ...m3, ...more }, 1_000);
  const problems = () =>
    selfManaged
      .report()!
      .problems.map(({ text }) => text)
      .join("\n");
  const fakes = { links, refusing, learner, port, cluster, identity, publisher, ask, unapplied, warn };
  return { ...state, ...fakes, selfManaged, join, problems };
}

const waits = (reason: string) => ({ kind: "wait", reason: expect.stringContaining(reason) });
const added = (isLearner: boolean) => ({
  id: 4n,
  name: "",
  peerUrls: ["http://m4:1"],
  clientUrls: [],
  isLearner,
});
const admitted = { kind: "admitted", memberId: 7n };

test.each<[string, Partial<JoinRequest>]>([
  ["another cluster", { clusterId: 8n }],
  ["--initial-cluster-token differs", { token: "u" }],
  ["leads to another process", { nonce: "twin" }],
  ["the leader's scheme", { peerUrls: ["unix://m3:1"] }],
  ["invalid", { peerUrls: ["m3"] }],
  ["invalid", { name: "" }],
])("a request changes nothing: %s", async (reason, more) => {
  const { join, membership } = setUp();
  expect(await join(more)).toEqual(waits(reason));
  expect(membership.isRemoved(3n)).toBe(false);
});

test("a failed callback is silence, and is reported while the process asks", async () => {
  const { join, port, problems } = setUp();
  port.confirmJoinAt.mockRejectedValue(new Error("no such host"));
  expect(await join()).toEqual(waits("no such host"));
  expect(problems()).toMatch(/^m3 waits to join/);
  await pass(8_000);
  expect(problems()).toBe("");
});

test("with authentication on, a peer port that admits clients lets nobody join, or choose whom the leader calls", async () => {
  const { join, port, auth } = setUp();
  auth.enabled = true;
  expect(await join({ peerUrls: ["http://x:1"] })).toEqual(waits("peer certificate"));
  expect(port.confirmJoinAt).not.toHaveBeenCalled();
  expect(await join()).toEqual(waits("peer certificate"));
  port.peerPortRisk = async () => undefined;
  expect(await join()).toEqual(admitted);
});

test("while the CAs of the peer port are unknown, nobody joins, and no report says that it admits clients", async () => {
  const { join, port, auth, problems } = setUp();
  auth.enabled = true;
  port.peerPortRisk = () => Promise.reject(new Error("ca.crt is empty"));
  await pass();
  expect(problems()).toBe("");
  expect(await join()).toEqual(waits("cannot check whom its peer port admits: ca.crt is empty"));
});

test.each([true, false])("beside etcd, only an operator repairs (auto: %s)", async (isAuto) => {
  const { join, membership } = setUp({ isAuto });
  runEtcdOnSecond(membership);
  expect(await join()).toEqual(waits(isAuto ? "etcd runs on m2" : "runs without"));
  const change = { kind: "repair", id: 3n, peerUrls: m3.peerUrls } as const;
  await fakeLog(membership).decisions.decideNext({ change, isRepeated: false });
  expect(await join()).toEqual(admitted);
});

test.each([
  ["a new cluster logs its size at once", 1, 3],
  ["a cluster that has switched to auto logs nothing", 5, undefined],
])("%s", async (_title, term, size) => {
  const { links, membership } = setUp({ term });
  links.add(3n);
  await pass();
  expect(membership.selfManaged?.size).toBe(size);
});

test("the size file counts when it is valid, and all connected voters have it", async () => {
  const { port, ask, problems, selfManaged, links } = setUp();
  links.add(3n);
  port.readSizeFile = async () => "five";
  await pass();
  expect(problems()).toMatch(/^m1 ignores its --cluster-size-file/);
  port.readSizeFile = async () => "";
  await pass();
  expect(problems()).toBe("");
  links.delete(3n);
  port.readSizeFile = async () => "5";
  ask.mockResolvedValue(3);
  await pass();
  expect(problems()).toBe("the size 5 is not yet in the --cluster-size-file of m2");
  ask.mockResolvedValue(5);
  await pass();
  expect(selfManaged.report()!.size).toBe(5);
});

test("a learner is removed after five minutes without progress, but not during its snapshot", async () => {
  const { join, learner, links, membership } = setUp();
  await join();
  await pass(learnerStallMs - 2_000);
  learner.match++;
  await pass(learnerStallMs - 2_000);
  links.add(7n);
  learner.state = "snapshot";
  await pass(10_000);
  expect(membership.isRemoved(7n)).toBe(false);
  links.delete(7n);
  await pass();
  expect(membership.isRemoved(7n)).toBe(true);
});

test("only the newest survivor without a quorum is forced, and only with its own data ID", async () => {
  const { selfManaged, cluster, confState, ask, port } = setUp();
  ask.mockResolvedValue({ applied: 11 });
  cluster.isWithoutLeader = true;
  await expect(selfManaged.force("d1")).rejects.toThrow("reaches a quorum");
  confState.voters.push(4n, 5n);
  await expect(selfManaged.force("d1")).rejects.toThrow("m2 has newer data");
  ask.mockResolvedValue({ applied: 10, hasLeader: true });
  await expect(selfManaged.force("d1")).rejects.toThrow("m2 still has a leader");
  ask.mockResolvedValue({ applied: 10 });
  await expect(selfManaged.force("d2")).rejects.toThrow("has other data");
  await selfManaged.force("d1");
  expect(port.force).toHaveBeenCalledOnce();
});

test.each<[string, string, (cluster: ReturnType<typeof setUp>) => unknown]>([
  ["peer_port", "it serves without TLS", ({ auth }) => Object.assign(auth, { enabled: true })],
  ["flags", "m2 runs without", ({ ask }) => ask.mockResolvedValue({ isAuto: false })],
  ["flags", "token differs", ({ ask }) => ask.mockResolvedValue({ isAuto: true, token: "u" })],
  ["release", "etcd runs on m2", ({ membership }) => runEtcdOnSecond(membership)],
  ["members", "too many learner", ({ membership }) => membership.add(added(true))],
  ["members", "still a learner", ({ membership }) => membership.add(added(true), { replaces: 2n })],
])("what would stop a rebuild is reported before a disk is lost: %s, %s", async (cause, reason, change) => {
  const cluster = setUp();
  await pass();
  expect(cluster.problems()).toBe("");
  change(cluster);
  await pass();
  expect(cluster.problems()).toContain(reason);
  expect(cluster.selfManaged.blockers).toMatchObject([{ cause }]);
});

test("a missing member that an operator has removed is not said to join by itself", () => {
  const { membership, selfManaged } = setUp();
  membership.remove(3n, "excluded");
  expect(selfManaged.report()!.problems).toMatchObject([
    {
      text: expect.stringContaining("without m3 (removed)"),
      advice: expect.stringMatching(/^Add the removed/),
    },
  ]);
});

test("a rebuild that is under way is no blocker", async () => {
  const { join, selfManaged } = setUp();
  await join();
  await pass();
  expect(selfManaged.blockers).toEqual([]);
});

test("a new member gets the shared flags, unless the cluster has no leader without it", () => {
  const { selfManaged, membership } = setUp();
  const first = membership.member(1n)!;
  expect(selfManaged.sharedFlags([first, added(true)])).toEqual({
    initialCluster: "m1=http://m1:1,m2=http://m2:1,m3=http://m3:1",
    token: "t",
  });
  expect(selfManaged.sharedFlags([first, added(false)])).toBeUndefined();
});

test("a list with the members' names but other URLs is reported, and given to no new member", () => {
  const { selfManaged, membership, port, problems } = setUp();
  port.initialMembers = port.initialMembers.map((one) => ({
    ...one,
    peerUrls: [`http://old-${one.name}:1`],
  }));
  expect(selfManaged.sharedFlags([...membership.members(), added(true)])).toBeUndefined();
  expect(problems()).toContain("not in --initial-cluster");
  expect(selfManaged.report()!.problems[0]!.advice).toContain("the present members");
});

test("a member whose log removes it neither advises nor accepts force, after which its process would exit", async () => {
  const { selfManaged, unapplied, port } = withoutQuorum();
  const advice = () => selfManaged.report()!.problems[0]!.advice;
  expect(advice()).toContain("member force");
  const removal = { type: ConfChangeType.RemoveNode, nodeId: 1n, context: new Uint8Array() };
  unapplied.push({ type: EntryType.ConfChange, data: encodeConfChange({ version: 1, id: 0n, ...removal }) });
  expect(advice()).not.toContain("member force");
  await expect(selfManaged.force("d1")).rejects.toThrow("force another member");
  expect(port.force).not.toHaveBeenCalled();
});

test("the log advises force only if the quorum is still missing at the next look", async () => {
  const { links, cluster, warn } = setUp();
  const advised = () => warn.mock.calls.filter(([, text]) => text.includes("reaches no quorum")).length;
  const lose = (isLost: boolean) => {
    Object.assign(cluster, { isWithoutLeader: isLost });
    if (isLost) links.delete(2n);
    else links.add(2n);
  };
  for (const isLost of [true, false, true]) {
    lose(isLost);
    await pass(planIntervalMs);
  }
  expect(advised()).toBe(0);
  await pass(3 * planIntervalMs);
  expect(advised()).toBe(1);
});

/** m1 is alone. `hasJoined`: false as after a restore, when no member has client URLs yet. */
function withoutQuorum({ hasJoined = true } = {}) {
  const given = setUp({ clientUrls: hasJoined ? ["c"] : [] });
  given.cluster.isWithoutLeader = true;
  given.links.delete(2n);
  given.ask.mockRejectedValue(new Error("silent"));
  given.identity.origin.isRestored = !hasJoined;
  return given;
}

type Change = (given: ReturnType<typeof setUp>) => unknown;

test.each<[string, Change]>([
  ["a copy of a member", ({ identity }) => Object.assign(identity, { isExcluded: true })],
  ["a member without client URLs", ({ publisher }) => Object.assign(publisher, { clientUrls: undefined })],
])("%s does not advise force", (_name, change) => {
  const given = withoutQuorum();
  expect(given.problems()).toContain("reaches no quorum");
  change(given);
  expect(given.problems()).toBe("");
});

test.each<[string, boolean, Change]>([
  ["is empty", true, ({ identity }) => Object.assign(identity, { data: "empty" })],
  ["has never had a leader", false, ({ identity }) => Object.assign(identity.origin, { isRestored: false })],
  ["has not loaded its backup", false, ({ cluster }) => Object.assign(cluster, { members: () => [] })],
  ["has a backup that a peer refuses", false, ({ refusing }) => refusing.add(2n)],
])("a member that %s neither advises nor accepts force", async (_name, hasJoined, change) => {
  const given = withoutQuorum({ hasJoined });
  expect(given.problems()).toContain("reaches no quorum");
  change(given);
  expect(given.problems()).not.toContain("reaches no quorum");
  await expect(given.selfManaged.force("d1")).rejects.toThrow("has not received the data");
});
