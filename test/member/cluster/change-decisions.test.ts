/** How the leader decides changes of the members. If these fail, a change can cost the cluster its quorum, or be made twice. */

import { describe, expect, test } from "vitest";
import { isStoreError, storeError } from "../../../src/base/etcd/errors.js";
import { Alarms } from "../../../src/core/apply/alarms.js";
import type { MemberChange } from "../../../src/core/membership/change.js";
import {
  type ChangeContext,
  decodeChangeContext,
  type MemberRecord,
} from "../../../src/core/membership/member-record.js";
import { Membership } from "../../../src/core/membership/membership.js";
import type { ChangeDecision } from "../../../src/core/ports/peer-rpcs.js";
import { type PeerState, withoutLink } from "../../../src/core/ports/peer-transport.js";
import { type ConfChange, ConfChangeType } from "../../../src/core/raft/changes/conf-change.js";
import { AlarmRequest } from "../../../src/gen/etcdserver.js";
import { ChangeDecisions } from "../../../src/member/cluster/change-decisions.js";
import { ClusterControl } from "../../../src/member/cluster/cluster-control.js";
import { MemoryState } from "../../support/fakes/memory-state.js";
import { defaultTimers } from "../fakes.js";

const url = (id: number): string => `http://127.0.0.1:${id}`;
const add = (id: number, isLearner = false): MemberChange => ({
  kind: "add",
  peerUrls: [url(id)],
  isLearner,
  plan: undefined,
});

/** A leader with the id 1. It applies a change one turn after it was proposed. */
class Leader {
  readonly membership = new Membership({ records: new MemoryState() });
  readonly matched = new Map<bigint, number>();
  readonly unreachable = new Set<bigint>();
  /** What the leader knows of its links, and what the others report of theirs. */
  states: Readonly<Record<string, Partial<PeerState>>> = {};
  reports: Readonly<Record<string, readonly bigint[]>> = {};
  role: "leader" | "follower" = "leader";
  /** To whom it has handed over, or would have. */
  heirs: readonly bigint[] = [];
  /** Their links are a second old. */
  readonly newcomers = new Set<bigint>();
  /** Of the newest change: what members of etcd read in it. */
  context: ChangeContext | undefined;
  flushes = 0;
  readonly promotionsRefused: string[] = [];
  readonly alarms = new Alarms({ records: new MemoryState() });
  /** Reads that need a quorum end in a timeout. */
  isCutOff = false;
  hasStalledDisk = false;
  /** Raft does not take this many changes. */
  refusals = 0;
  private readonly changes: ChangeDecisions;

  constructor(members: readonly Partial<MemberRecord>[], options: { readonly strictChanges?: boolean } = {}) {
    for (const [at, member] of members.entries()) {
      const id = at + 1;
      const described = {
        id: BigInt(id),
        peerUrls: [url(id)],
        name: `m${id}`,
        clientUrls: [],
        isLearner: false,
      };
      this.membership.add({ ...described, ...member });
      this.matched.set(BigInt(id), 100);
    }
    const self = this;
    const core = {
      applied: 9,
      state: { membership: this.membership, alarms: this.alarms },
      raft: {
        state: {
          get role() {
            return self.role;
          },
          get tracker() {
            return { progress: self.progress() };
          },
        },
        takesConfChange: true,
      },
    };
    const deps = {
      core,
      cluster: {
        get isCutOff() {
          return self.isCutOff;
        },
        surveyLinks: (): unknown =>
          new ClusterControl({ ...own, ...defaultTimers, requestTimeoutMs: 1 }, deps as never).surveyLinks(),
        handOver: async (isFit: (id: bigint) => boolean) => {
          this.heirs = this.membership.members().flatMap(({ id }) => (id !== 1n && isFit(id) ? [id] : []));
          this.role = "follower";
        },
      },
      peers: {
        about: (id: bigint) =>
          this.unreachable.has(id)
            ? withoutLink
            : { isActive: true, activeMs: this.newcomers.has(id) ? 1_000 : 60_000, ...this.states[`${id}`] },
        ask: async (id: bigint) => ({ brokenLinks: this.reports[`${id}`] ?? [] }),
      },
      isPaused: () => false,
      leaveStalledDisk: async () => {
        if (this.hasStalledDisk) this.role = "follower";
      },
      keeper: {
        flushTo: async () => {
          this.flushes++;
        },
      },
      requests: {
        linearize: async () => {
          if (this.isCutOff) throw storeError("Timeout");
        },
        changeConfiguration: this.apply,
        propose: async (_field: number, body: Uint8Array) => {
          const { memberID } = AlarmRequest.decode(body);
          this.alarms.deactivate({ memberId: memberID, alarm: "CORRUPT" });
        },
      },
      clock: {
        monotonicMs: () => 0,
        nowMs: () => 1_700_000_000_000,
        after: (_ms: number, act: () => void) => setImmediate(act),
      },
      promotionRefused: (code: string) => this.promotionsRefused.push(code),
    };
    const own = { memberId: 1n, learnersMax: 1, strictChanges: true, ...options };
    this.changes = new ChangeDecisions(own, deps as never);
  }

  /** Returns the decision, or the name of the refusal. */
  async decide(
    change: MemberChange,
    isRepeated = false,
    steadyMembers: readonly bigint[] = [],
  ): Promise<ChangeDecision | string> {
    const decision = await this.changes.decide({ change, isRepeated, steadyMembers }, 1_000);
    return decision !== "notLeader" && decision.kind === "refused" ? decision.code : decision;
  }

  private progress() {
    const members = this.membership.members().map(({ id, isLearner }) => {
      return [id, { match: this.matched.get(id) ?? 0, isLearner }] as const;
    });
    return new Map(members);
  }

  private readonly apply = async (change: (id: bigint) => ConfChange): Promise<void> => {
    await new Promise((resolve) => setImmediate(resolve));
    if (this.refusals-- > 0) throw storeError("RequestTooManyRequests");
    const { type, nodeId, context } = change(1n);
    this.context = decodeChangeContext(context);
    const { peerUrls = [], isPromote } = this.context ?? {};
    if (type === ConfChangeType.RemoveNode) this.membership.remove(nodeId, "may return");
    else if (type === ConfChangeType.UpdateNode) this.membership.updatePeerUrls(nodeId, peerUrls);
    else if (isPromote === true) this.membership.promote(nodeId);
    else {
      const isLearner = type === ConfChangeType.AddLearnerNode;
      this.membership.add({ id: nodeId, peerUrls, isLearner, name: "", clientUrls: [] });
    }
  };
}

const learner = { isLearner: true, name: "" };

/** Until 3.5.30 and 3.6.11, members of etcd take over the whole context, and would count one voter more than the others. */
test("a learner with new peer URLs is still a learner in the log", async () => {
  const leader = new Leader([{}, learner]);
  await leader.decide({ kind: "update", id: 2n, peerUrls: [url(9)] });
  expect(leader.context).toMatchObject({ peerUrls: [url(9)], isLearner: true });
});

test.each<MemberChange>([
  { kind: "remove", id: 3n },
  { kind: "add", peerUrls: [url(9)], isLearner: false, plan: undefined },
])("a leader with a stalled disk leaves a change to its successor: $kind", async (change) => {
  const leader = new Leader([{}, {}, {}]);
  leader.hasStalledDisk = true;
  expect(await leader.decide(change)).toBe("notLeader");
  expect(leader.membership.members()).toHaveLength(3);
});

describe("a learner is promoted", () => {
  const promote: MemberChange = { kind: "promote", id: 2n };

  // Known bug (members): A learner promoted before it had caught up, or never started.
  test("only if it has nine tenths of the leader's log", async () => {
    const leader = new Leader([{}, learner]);
    leader.matched.set(2n, 89);
    expect(await leader.decide(promote)).toBe("LearnerNotReady");
    leader.matched.set(2n, 90);
    expect(await leader.decide(promote)).toMatchObject({ kind: "done", changed: { id: 2n } });
    expect(await leader.decide(promote)).toBe("MemberNotLearner");
    expect(await leader.decide({ kind: "promote", id: 7n })).toBe("MemberNotFound");
    expect(leader.promotionsRefused).toEqual(["LearnerNotReady", "MemberNotLearner", "MemberNotFound"]);
  });

  test("not while it is down, because its vote could be missing", async () => {
    const leader = new Leader([{}, learner]);
    leader.unreachable.add(2n);
    expect(await leader.decide(promote)).toBe("LearnerNotReady");
  });
});

/** Members of etcd end on such a URL, again at each start. An earlier release may have stored one. */
test("a URL that etcd cannot read is refused, also when a member is repaired that has it", async () => {
  const wrong = ["http://10.0.0.4 :2380"];
  const leader = new Leader([{}, {}, { peerUrls: wrong }]);
  expect(await leader.decide({ kind: "add", peerUrls: wrong, isLearner: true, plan: undefined })).toBe(
    "MemberBadURLs",
  );
  expect(await leader.decide({ kind: "update", id: 2n, peerUrls: wrong })).toBe("MemberBadURLs");
  expect(await leader.decide({ kind: "repair", id: 3n, peerUrls: wrong })).toBe("MemberBadURLs");
  expect(leader.membership.member(3n)).toBeDefined();
  expect(await leader.decide({ kind: "update", id: 3n, peerUrls: [url(3)] })).toMatchObject({ kind: "done" });
});

describe("changes that come together", () => {
  test("are decided one after the other: a lone member takes one voter, and the next only when that has started", async () => {
    const leader = new Leader([{}]);
    const outcomes = await Promise.all([leader.decide(add(2)), leader.decide(add(3))]);
    expect(outcomes).toMatchObject([{ kind: "done" }, "MemberNotEnoughStarted"]);
  });

  test("are made once if the first answer was lost", async () => {
    const leader = new Leader([{}, {}, {}]);
    const first = await leader.decide(add(4));
    expect(await leader.decide(add(4))).toBe("PeerURLExist");
    expect(await leader.decide(add(4), true)).toMatchObject(first as ChangeDecision);
    const remove: MemberChange = { kind: "remove", id: 3n };
    await leader.decide(remove);
    expect(await leader.decide(remove)).toBe("MemberNotFound");
    expect(await leader.decide(remove, true)).toMatchObject({ kind: "done", changed: { id: 3n } });
  });

  test("are tried again while raft takes none", async () => {
    const leader = new Leader([{}, {}, {}]);
    leader.refusals = 3;
    expect(await leader.decide(add(4))).toMatchObject({ kind: "done" });
  });
});

describe("without a quorum", () => {
  const unstarted = { name: "" };
  const cutOff = (members: readonly Partial<MemberRecord>[], options = {}): Leader => {
    const leader = new Leader(members, options);
    for (const { id } of leader.membership.members().slice(1)) leader.unreachable.add(id);
    leader.isCutOff = true;
    return leader;
  };
  const timeout = expect.toSatisfy((error) => isStoreError(error, "Timeout"));

  test("a change that the leader's own state forbids is refused at once, as in etcd", async () => {
    const leader = cutOff([{}, unstarted]);
    expect(await leader.decide(add(3))).toBe("MemberNotEnoughStarted");
    expect(await leader.decide(add(3, true))).toBe("Unhealthy");
    expect(await leader.decide({ kind: "remove", id: 1n })).toBe("MemberNotEnoughStarted");
    expect(await leader.decide({ kind: "remove", id: 7n })).toBe("MemberNotEnoughStarted");
    expect(await leader.decide({ kind: "promote", id: 7n })).toBe("MemberNotFound");
    const repair: MemberChange = { kind: "repair", id: 2n, peerUrls: [url(2)] };
    expect(await cutOff([{}, {}, {}], { strictChanges: false }).decide(repair)).toBe("Unhealthy");
  });

  test("any other change waits for a quorum", async () => {
    const leader = cutOff([{}, unstarted]);
    await expect(leader.decide({ kind: "remove", id: 2n })).rejects.toEqual(timeout);
    await expect(leader.decide({ kind: "update", id: 1n, peerUrls: [url(3)] })).rejects.toEqual(timeout);
    const careless = cutOff([{}, unstarted], { strictChanges: false });
    await expect(careless.decide(add(3))).rejects.toEqual(timeout);
  });

  test("a repeated change is not refused, because the first attempt may have made it", async () => {
    await expect(cutOff([{}, unstarted]).decide(add(2), true)).rejects.toEqual(timeout);
  });
});

describe("a member with wrong data is repaired", () => {
  const repair: MemberChange = { kind: "repair", id: 3n, peerUrls: [url(3)] };
  const ids = ({ membership }: Leader): readonly bigint[] => membership.members().map(({ id }) => id);

  test("under a new id, and the cluster takes writes again", async () => {
    const leader = new Leader([{}, {}, {}]);
    leader.alarms.activate({ memberId: 3n, alarm: "CORRUPT" });
    leader.unreachable.add(3n);
    const decision = (await leader.decide(repair)) as Extract<ChangeDecision, { kind: "done" }>;
    const successor = leader.membership.member(decision.changed.id)!;
    expect(successor).toMatchObject({ isLearner: true, peerUrls: [url(3)], name: "" });
    expect(successor.id).not.toBe(3n);
    expect(leader.membership.isRemoved(3n)).toBe(true);
    expect(leader.alarms.list()).toEqual([]);
    expect(await leader.decide(repair, true)).toMatchObject({ kind: "done", changed: { id: successor.id } });
  });

  test("only if the others have a quorum without it, whatever the flags say", async () => {
    const leader = new Leader([{}, {}, {}], { strictChanges: false });
    leader.unreachable.add(2n);
    expect(await leader.decide(repair)).toBe("Unhealthy");
    expect(ids(leader)).toEqual([1n, 2n, 3n]);
  });

  test("only if there is a place for a learner, because nobody would add it after the removal", async () => {
    const leader = new Leader([{}, {}, {}, learner]);
    expect(await leader.decide(repair)).toBe("TooManyLearners");
    expect(ids(leader)).toEqual([1n, 2n, 3n, 4n]);
  });
});

test("a leader that has just started accepts the steady links of the member that was asked, if it reaches those members", async () => {
  const leader = new Leader([{}, {}, {}, {}]);
  for (const id of [2n, 3n, 4n]) leader.newcomers.add(id);
  const removal = { kind: "remove", id: 3n } as const;
  expect(await leader.decide(removal)).toBe("Unhealthy");
  leader.unreachable.add(4n).add(2n);
  expect(await leader.decide(removal, false, [2n, 3n, 4n])).toBe("Unhealthy");
  leader.unreachable.clear();
  expect(await leader.decide(removal, false, [2n, 3n, 4n])).toMatchObject({ kind: "done" });
});

test("a leader that is removed hands over first, and leaves the removal to the next leader", async () => {
  const leader = new Leader([{}, {}, {}, {}]);
  leader.newcomers.add(4n);
  expect(await leader.decide({ kind: "remove", id: 1n })).toBe("notLeader");
  // The newcomer would refuse, because its links are young.
  expect(leader.heirs).toEqual([2n, 3n]);
  expect(leader.membership.members()).toHaveLength(4);
});

test("a removal is answered when it is durable, because the removed member ends then", async () => {
  const leader = new Leader([{}, {}]);
  await leader.decide({ kind: "remove", id: 2n });
  expect(leader.flushes).toBe(1);
});

test("learners are limited, whatever the other flags are", async () => {
  const leader = new Leader([{}, learner], { strictChanges: false });
  expect(await leader.decide(add(3, true))).toBe("TooManyLearners");
});

test("without --strict-reconfig-check a change may cost the quorum, but the last voter stays", async () => {
  const leader = new Leader([{}, {}, {}], { strictChanges: false });
  leader.unreachable.add(2n).add(3n);
  expect(await leader.decide(add(4))).toMatchObject({ kind: "done" });
  const lone = new Leader([{}], { strictChanges: false });
  expect(await lone.decide({ kind: "remove", id: 1n })).toBe("MemberNotEnoughStarted");
});

test("too many changes that wait are refused, so that memory is bounded", async () => {
  const leader = new Leader([{}, {}, {}]);
  const all = await Promise.allSettled(
    Array.from({ length: 80 }, (_, at) => leader.decide(add(10 + at, true))),
  );
  const refused = all.filter(
    (one) => one.status === "rejected" && isStoreError(one.reason, "RequestTooManyRequests"),
  );
  expect(refused).toHaveLength(16);
});

test("a learner that has paused replication gets no vote, although the others would be a quorum", async () => {
  const leader = new Leader([{}, {}, {}, learner]);
  leader.reports = { 4: [1n, 2n, 3n, 4n] };
  expect(await leader.decide({ kind: "promote", id: 4n })).toBe("LearnerNotReady");
  leader.reports = {};
  expect(await leader.decide({ kind: "promote", id: 4n })).toMatchObject({ kind: "done" });
});

test("a voter that has paused replication counts for no quorum, and may be removed", async () => {
  const leader = new Leader([{}, {}, {}]);
  const deps = {
    core: { state: { membership: leader.membership } },
    peers: { about: () => ({ isActive: true }) },
    isPaused: () => true,
  };
  const paused = new ClusterControl({ ...defaultTimers, memberId: 3n, requestTimeoutMs: 1 }, deps as never);
  leader.reports = { 3: paused.unusableLinks() };
  expect(await leader.decide({ kind: "remove", id: 2n })).toBe("Unhealthy");
  expect(await leader.decide({ kind: "remove", id: 3n })).toMatchObject({ kind: "done" });
});

describe("with a broken link", () => {
  test.each([
    ["an end of it", 2n, { states: { 3: { relay: 2n } } }],
    ["told of it", 1n, { reports: { 2: [3n] } }],
    ["the relay of members that report nothing", 1n, { states: { 2: { relayedTo: [3n] } } }],
  ])("a leader that is %s keeps the member in the middle, and lets an end go", async (_text, id, known) => {
    const leader: Leader = Object.assign(new Leader([{}, {}, {}]), known);
    expect(await leader.decide({ kind: "remove", id })).toBe("Unhealthy");
    expect(await leader.decide({ kind: "repair", id, peerUrls: [url(Number(id))] })).toBe("Unhealthy");
    expect(await leader.decide({ kind: "remove", id: 3n })).toMatchObject({ kind: "done" });
  });

  test("a learner that holds the voters together stays, and is the only one that may get a vote", async () => {
    const leader = new Leader([{}, {}, learner]);
    leader.states = { 2: { relay: 3n } };
    expect(await leader.decide({ kind: "remove", id: 3n })).toBe("Unhealthy");
    expect(await leader.decide(add(4))).toBe("Unhealthy");
    expect(await leader.decide({ kind: "promote", id: 3n })).toMatchObject({ kind: "done" });
  });
});
