/** If these fail, an empty cluster serves beside the only copy of the data, or a healthy one stops for nothing. */
import { expect, test, vi } from "vitest";
import { nextTurn } from "../../../src/base/async/next-turn.js";
import { silentLogger } from "../../../src/base/logger.js";
import { KnownPeers, type LineageRecord } from "../../../src/core/identity/lineage.js";
import type { MemberRecord } from "../../../src/core/membership/member-record.js";
import type { ClusterDirectory } from "../../../src/core/ports/peer-rpcs.js";
import { withoutLink } from "../../../src/core/ports/peer-transport.js";
import { ClusterIdentity } from "../../../src/member/cluster/cluster-identity.js";

const joined = (id: bigint): MemberRecord => ({
  id,
  name: `m${id}`,
  peerUrls: [`p${id}`],
  clientUrls: [`c${id}`],
  isLearner: false,
});
const [m1, m2, m3] = [joined(1n), joined(2n), joined(3n)];
const awaited = { ...m3, clientUrls: [] };
const own = {
  dataId: "b",
  dataIds: { 1: "a", 2: "b" },
  forcedId: "",
  sinceMs: 5,
  isRestored: false,
  survivors: [],
  processId: "",
};
const earlier = { ...own, dataId: "z", dataIds: { 1: "x", 2: "y", 3: "z" }, sinceMs: 1 };

interface Scenario {
  /** By peer URL. All others are silent. */
  readonly answers: Readonly<Record<string, Partial<ClusterDirectory>>>;
  readonly record?: Partial<LineageRecord>;
  /** What the log says about m3, before and after m1 catches up. */
  readonly third?: MemberRecord;
  readonly caughtUp?: MemberRecord;
  readonly lastIndex?: number;
  readonly later?: readonly MemberRecord[];
  readonly about?: (id: bigint) => object;
  /** m1 is the only member, and m2 calls it. */
  readonly isCalledAlone?: boolean;
}

/** m1, after it has asked its peers once. */
async function firstMember({ later = [], about = () => withoutLink, ...scenario }: Scenario) {
  const { answers, record, third = awaited, caughtUp = third, lastIndex = 9 } = scenario;
  const members = scenario.isCalledAlone ? [m1] : [m1, m2, third, ...later];
  const membership = {
    members: () => members,
    member: (id: bigint) => members[Number(id) - 1],
    removedIds: () => [],
    isRemoved: () => false,
  };
  const knownPeers = new KnownPeers(
    { dataId: "a", backupId: "", inLog: true, known: { 2: "b" }, sinceMs: 5, ...record },
    () => {},
  );
  const [removed, withdraw] = [vi.fn(), vi.fn()];
  const deps = {
    core: { state: { membership }, raft: { state: { log: { lastIndex: () => lastIndex } } } },
    driver: { onTick: queueMicrotask.bind(globalThis) },
    peers: { about },
    watermarks: { read: () => {} },
    requests: { linearize: async () => members.length > 2 && members.splice(2, 1, caughtUp), withdraw },
    describeAt: async (url: string) => {
      if (!(url in answers)) throw new Error("no answer");
      return { clusterId: 9n, members: [m1, m2, m3], ...answers[url] };
    },
    ...{ knownPeers, removed, logger: silentLogger },
  } as unknown as ConstructorParameters<typeof ClusterIdentity>[1];
  const identity = new ClusterIdentity(
    { memberId: 1n, clusterId: 9n, electionTicks: 10, heartbeatMs: 100 },
    deps,
  );
  if (scenario.isCalledAlone) identity.noteCaller({ id: 2n, urls: ["p2"] });
  await nextTurn();
  return { identity, knownPeers, removed, withdraw };
}

const answers = { p3: { origin: earlier } };

test.each<[string, Scenario]>([
  ["answers with earlier data", { answers }],
  ["tells no origin, but has joined another log", { answers: { p3: {} } }],
  ["was seen only by another member", { answers: { p2: { origin: { ...own, survivors: [3n] } } } }],
])("a new cluster stops for an initial member that %s", async (_what, scenario) => {
  expect((await firstMember(scenario)).identity.stopReason).toContain(
    "m3 has the data of an earlier cluster",
  );
});

test.each<[string, Scenario]>([
  ["it was restored", { answers, record: { backupId: "beef" } }],
  ["the member had joined", { answers, third: m3, record: { survivors: ["3"] } }],
  ["the member was added later", { answers, third: { ...awaited, name: "" } }],
  ["the member joins just now", { answers: { p3: {} }, caughtUp: m3 }],
  ["the URL leads to a stranger", { answers: { p3: { origin: earlier, members: [joined(7n)] } } }],
  ["another cluster claims a survivor", { answers: { p2: { origin: { ...earlier, survivors: [3n] } } } }],
])("a cluster does not stop if %s", async (_what, scenario) => {
  expect((await firstMember(scenario)).identity.stopReason).toBeUndefined();
});

test("a peer that tells no origin is believed about a removal, unless it was seen with other data", async () => {
  const { identity, knownPeers, removed } = await firstMember({ answers: { p2: {} } });
  knownPeers.meet(2n, { dataId: "y", backupId: "" }, m2);
  await identity.hearRemoval(2n, "p2");
  expect(removed).not.toHaveBeenCalled();
  knownPeers.meet(2n, { dataId: "b", backupId: "" }, m2);
  await identity.hearRemoval(2n, "p2");
  expect(removed).toHaveBeenCalled();
});

test("a peer that knows no data of this cluster is not believed about a removal", async () => {
  // It has replaced etcd's members, which had the initial ids and no data ids.
  const p3 = { origin: { ...earlier, dataIds: { 7: "x", 8: "y", 9: "z" } } };
  const { identity, removed } = await firstMember({ answers: { p3 }, record: { backupId: "beef" } });
  await identity.hearRemoval(3n, "p3");
  expect(removed).not.toHaveBeenCalled();
});

test.each([
  ["ignores an old member that has removed its id", m1, 0],
  ["yields to a repair", { ...m1, isLearner: true, clientUrls: [] }, 1],
])("a member that was just restored %s", async (_what, successor, removals) => {
  const p3 = { origin: earlier, members: [{ ...successor, id: 7n }, m2, m3] };
  const { identity, removed } = await firstMember({
    answers: { p3 },
    record: { backupId: "beef" },
    lastIndex: 3,
  });
  await identity.hearRemoval(3n, "p3");
  expect(removed).toHaveBeenCalledTimes(removals);
  const selfManaged: Partial<ClusterDirectory> = { ...p3, clusterId: 8n, removed: [1n] };
  identity.readRemoval(selfManaged as ClusterDirectory);
  expect(removed).toHaveBeenCalledTimes(2 * removals);
});

test.each([
  ["its own data if it is alone", [1n], [1n]],
  ["their data if it has a quorum", [1n, 4n, 5n], [2n, 3n]],
])(
  "beside two of another cluster of three, one of five offers to delete %s",
  async (_what, linked, named) => {
    const { identity } = await firstMember({
      answers: { p2: { clusterId: 8n }, p3: { clusterId: 8n } },
      third: m3,
      later: [joined(4n), joined(5n)],
      about: (id) => (linked.includes(id) ? { isActive: true } : { problem: { isRefusal: true } }),
    });
    expect(identity.conflicts().map(({ member }) => member)).toEqual(named);
  },
);

test("a copy stops once, and not after the member has closed", async () => {
  const [copy, closed] = [await firstMember({ answers: {} }), await firstMember({ answers: {} })];
  closed.identity.close();
  for (const { identity } of [copy, copy, closed]) identity.stopAsTwin();
  expect(copy.withdraw).toHaveBeenCalledOnce();
  expect(closed.withdraw).not.toHaveBeenCalled();
});

test("a peer's copy hides no member that has other data", async () => {
  const about = (id: bigint) => (id === 2n ? { ...withoutLink, twinUrls: ["copy"] } : withoutLink);
  const { identity } = await firstMember({ answers, about });
  expect(identity.conflicts()).toMatchObject([
    { kind: "survivor", member: 3n },
    { kind: "twin", member: 2n },
  ]);
});

test.each([
  ["stops for a cluster that has grown from it, because its volume is old", m1, true],
  ["keeps serving beside one that has grown from a copy of it", { ...m1, clientUrls: ["staging"] }, false],
])("an only voter %s", async (_, first, isOutdated) => {
  const answers = { p2: { origin: own, members: [first, m2] } };
  expect((await firstMember({ answers, isCalledAlone: true })).identity.isOutdated).toBe(isOutdated);
});
