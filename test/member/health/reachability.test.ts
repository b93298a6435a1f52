/** If these fail, a rollout stops a member that the quorum needs, or waits for one that is down. */
import "../../support/vitest/own-modules.js";
import { expect, onTestFinished, test, vi } from "vitest";
import { silentLogger } from "../../../src/base/logger.js";
import type { ClusterDirectory } from "../../../src/core/ports/peer-rpcs.js";
import { type PeerState, withoutLink } from "../../../src/core/ports/peer-transport.js";
import { MemberReachability } from "../../../src/member/health/reachability.js";
import { advanceAlone } from "../../support/vitest/advance-alone.js";

const linked: PeerState = { isActive: true, activeMs: 1, isCalled: true };
const waits = "waiting for direct connections to and from m3";

/** m1 has just started, and m2 leads. `third`: the link to m3. */
function setUp(third: PeerState, advertised = "http://u1") {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const members = [1n, 2n, 3n].map((id) => ({
    id,
    name: `m${id}`,
    peerUrls: [`http://u${id}`],
    isLearner: false,
  }));
  const links = { second: linked, third, brokenAtSecond: [] as bigint[] };
  const cluster = {
    leader: 2n,
    isCutOff: false,
    members: () => members,
    about: (id: bigint) => (id === 3n ? links.third : links.second),
    surveyLinks: async () => [{ id: 2n, brokenLinks: links.brokenAtSecond }],
  };
  const describeAt = vi.fn().mockRejectedValue(new Error("refused"));
  const every = (ms: number, act: () => void) => {
    const timer = setInterval(act, ms);
    return () => clearInterval(timer);
  };
  const identity = {
    isTwin: false,
    origin: { dataId: "own" },
    readOwnUrl({ origin }: ClusterDirectory) {
      identity.isTwin = origin?.processId === "original";
    },
  };
  const warn = vi.fn();
  const member = new MemberReachability({ memberId: 1n }, {
    ...{ cluster, describeAt, identity, logger: { ...silentLogger, warn }, fail: expect.unreachable },
    clock: { monotonicMs: Date.now, every },
  } as never);
  member.start((url) => url === advertised);
  return { member, members, links, cluster, describeAt, identity, warn };
}

test.each<[string, PeerState]>([
  ["is down", withoutLink],
  ["is relayed", { ...linked, relay: 2n }],
  ["is only incoming", { ...linked, isUncallable: true }],
  ["is only outgoing", { ...linked, isCalled: undefined }],
])("a link to a running voter that %s delays readiness, but does not end it", async (_name, state) => {
  const { member, links } = setUp(state);
  expect(await member.unready()).toBe(waits);
  links.third = linked;
  expect(await member.unready()).toBeUndefined();
  links.third = state;
  expect(await member.unready()).toBeUndefined();
});

test.each<[string, (given: ReturnType<typeof setUp>) => unknown]>([
  ["after a minute", () => vi.advanceTimersByTimeAsync(60_000)],
  ["for a voter that nobody reaches", ({ links }) => links.brokenAtSecond.push(3n)],
  ["on the word of etcd", ({ links }) => Object.assign(links, { second: { ...linked, program: "etcd" } })],
  ["for a learner", ({ members }) => Object.assign(members[2]!, { isLearner: true })],
  ["as the leader", ({ cluster }) => Object.assign(cluster, { leader: 1n })],
])("a member does not wait %s", async (_name, change) => {
  const given = setUp(withoutLink);
  await change(given);
  expect(await given.member.unready()).toBeUndefined();
});

test("a probe before the first leader does not end the wait", async () => {
  const { member, links, cluster } = setUp(withoutLink);
  [cluster.isCutOff, links.brokenAtSecond] = [true, [3n]];
  await member.unready();
  [cluster.isCutOff, links.brokenAtSecond] = [false, []];
  expect(await member.unready()).toBe(waits);
});

test("a member that advertises another URL is not ready until it answers at the stored one", async () => {
  const { member, cluster, describeAt } = setUp(linked, "http://new");
  cluster.leader = 1n;
  describeAt.mockResolvedValue({ origin: { dataId: "other" } });
  await advanceAlone(90_000);
  expect(await member.unready()).toMatch(/stored peer URL http:\/\/u1, .*another member answers/);
  expect(member.hasOtherScheme, "a survivor on a new host needs the advice to force it").toBe(false);
  describeAt.mockResolvedValue({ origin: { dataId: "own" } });
  await advanceAlone(2_000);
  expect([await member.unready(), member.urlProblem, vi.getTimerCount()]).toEqual([undefined, undefined, 0]);
});

test.each([
  ["http://inside", "u1", true],
  ["http://inside", "inside", false],
  ["https://u1", "u1", false],
])(
  "a member that advertises %s and is called at %s is ready without calling itself: %s",
  async (url, dialled, isReady) => {
    const { member } = setUp(linked, url);
    member.noteCall(dialled);
    expect((await member.unready()) === undefined).toBe(isReady);
  },
);

test("the only member needs no peer URL", async () => {
  const { member, members } = setUp(withoutLink, "http://new");
  members.length = 1;
  expect(await member.unready()).toBeUndefined();
});

test("a process that took itself for moved learns that it is a copy, and then calls and reports no more", async () => {
  const { member, describeAt, identity } = setUp(linked, "http://new");
  await advanceAlone(2_000);
  expect(member.urlProblem).toContain("refused");
  describeAt.mockResolvedValue({ origin: { dataId: "own", processId: "original" } });
  await advanceAlone(4_000);
  expect([identity.isTwin, member.urlProblem, vi.getTimerCount()]).toEqual([true, undefined, 0]);
});

test("a copy that finds its original at the first call logs no problem with its URL", async () => {
  const { describeAt, warn } = setUp(linked, "http://new");
  describeAt.mockResolvedValue({ origin: { dataId: "own", processId: "original" } });
  await advanceAlone(2_000);
  expect(describeAt).toHaveBeenCalled();
  expect(warn).not.toHaveBeenCalled();
});
