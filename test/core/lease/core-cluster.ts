/**
 * Several member cores in one thread, with a clock that only the test moves. Writes are durable at once, and messages
 * arrive in order. A test can pause members or cut them off.
 */

import { latin1ToBytes } from "../../../src/base/bytes.js";
import type { StoreError } from "../../../src/base/etcd/errors.js";
import { MetricRegistry } from "../../../src/base/etcd/metrics.js";
import { seededRandom } from "../../../src/base/prng.js";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import { encodeLeaseGrant, encodeLeaseId } from "../../../src/core/apply/lease-requests.js";
import { encodeRaftRequest, RequestField } from "../../../src/core/apply/raft-request.js";
import type { ApplyResult } from "../../../src/core/apply/result.js";
import { AuthStore } from "../../../src/core/auth/auth-store.js";
import { anonymous } from "../../../src/core/auth/caller.js";
import { SessionTable } from "../../../src/core/auth/sessions.js";
import { leaseMetrics } from "../../../src/core/lease/lease-metrics.js";
import { LeaseTable } from "../../../src/core/lease/lease-table.js";
import type { RenewalOutcome } from "../../../src/core/lease/renewal.js";
import { MemberCore } from "../../../src/core/member/core.js";
import type { Effects } from "../../../src/core/member/events.js";
import { ReplicatedState, type StateStore } from "../../../src/core/member/replicated-state.js";
import type { AppliedPosition } from "../../../src/core/ports/revision-store.js";
import { MemoryLog } from "../../../src/core/raft/log-store.js";
import type { Message } from "../../../src/core/raft/message.js";
import { RaftNode } from "../../../src/core/raft/node.js";
import { PutRequest } from "../../../src/gen/etcdserver.js";
import { ApplyPause } from "../../../src/member/failpoints.js";
import { foundingLog } from "../../../src/member/start/bootstrap.js";
import { laneOf } from "../../../src/net/peer/grpc-link.js";
import { MemoryState } from "../../support/fakes/memory-state.js";
import { MemoryLog as Revisions } from "../../support/fakes/mvcc.js";
import { StoreAtOnce } from "../../support/fakes/store-at-once.js";
import { testMemory } from "../../support/fakes/test-memory.js";

export const tickMs = 100;
const electionTicks = 10;
export const electionTimeoutMs = electionTicks * tickMs;
export const renewalTimeoutMs = 4 * electionTimeoutMs;

/** State records in a map. After a restart, the member reads them again. */
export class MemoryRecords extends MemoryState implements StateStore {
  readonly durableApplied: AppliedPosition = { index: 0, term: 0 };
  readonly pendingBytes = 0;

  seal(): void {}
}

export class TestMember {
  readonly core: MemberCore;
  readonly leases: LeaseTable;
  readonly mvcc: StoreAtOnce;
  readonly registry = new MetricRegistry();
  readonly outcomes = new Map<bigint, ApplyResult | StoreError>();
  /** By ticket. */
  readonly renewals = new Map<number, RenewalOutcome>();
  readonly applyPause = new ApplyPause();
  /** Called after each turn. */
  observe = (_effects: Effects): void => {};
  readonly reads = new Set<number>();
  readonly inbox: Message[] = [];
  /** A paused member handles no message and takes no turn, while the clock continues. */
  paused = false;
  /** Messages from and to it are lost. */
  cutOff = false;
  /** False: its messages with entries are lost, and it knows that. */
  carriesEntries = true;
  givenUp = (_ids: readonly bigint[]): readonly bigint[] => [];

  constructor(
    readonly id: bigint,
    ids: readonly bigint[],
    leaseCheckpoints: boolean,
  ) {
    const records = new MemoryRecords();
    this.leases = new LeaseTable({ records, metrics: leaseMetrics(this.registry) });
    this.mvcc = new StoreAtOnce({ log: new Revisions(), leases: this.leases });
    const { leases, mvcc } = this;
    const sessions = new SessionTable({ ttlMs: 1_000, nowMs: 0 });
    const auth = new AuthStore({ records, sessions, shares: testMemory.shares });
    const state = new ReplicatedState(
      { learnersMax: 1, leaseTtlSecondsMin: 2, hashPassword: String },
      { records, mvcc, leases, auth },
    );
    const log = new MemoryLog(testMemory.pool);
    const founding = foundingLog(ids.map((of) => ({ id: of, name: `m${of}`, peerUrls: [`http://m${of}`] })));
    log.setHardState(founding.hardState!);
    log.append(founding.entries);
    const raft = new RaftNode({
      id,
      mayCommit: (entry) => this.core.mayCommit(entry),
      electionTicks,
      log,
      applied: 0,
      preVote: true,
      checkQuorum: true,
      stepDownOnRemoval: true,
      appendMessageBytesMax: 1 << 20,
      committedBytesMax: 1 << 20,
      shares: testMemory.shares,
      inflightMessagesMax: 256,
      bindForwardedProposals: true,
      quietNotices: true,
      earlyCommit: true,
      random: seededRandom(id),
      trace: undefined,
    });
    this.core = new MemberCore(
      {
        incarnation: 1,
        readRetryTicks: 5,
        electionTimeoutMs,
        snapshotCount: 1 << 30,
        catchUpEntries: 100,
        leaseCheckpoints,
        shares: testMemory.shares,
      },
      {
        raft,
        log,
        state,
        applyObserver: { begin() {}, applied() {} },
        mayApply: this.applyPause.mayApply,
        admitAppend: (message) => message,
        awaited: () => true,
        carriesEntries: (peer) => peer === id || this.carriesEntries,
        givenUp: (ids) => this.givenUp(ids),
      },
    );
  }

  get leads(): boolean {
    return this.core.raft.state.role === "leader";
  }

  /** Runs one turn, and returns the messages for other members. */
  turn(): readonly Message[] {
    for (const message of this.inbox.splice(0)) this.core.step({ type: "message", message });
    const effects = this.core.turn();
    const sent = [...effects.messages, ...effects.notices];
    for (const { responses } of effects.appends) {
      const own = responses.filter(({ to }) => to === this.id);
      this.core.step({ type: "persisted", responses: own });
      sent.push(...responses.filter(({ to }) => to !== this.id));
    }
    for (const { id, outcome } of effects.applied) this.outcomes.set(id, outcome);
    for (const { ticket, outcome } of effects.renewals) this.renewals.set(ticket, outcome);
    for (const ticket of effects.reads) this.reads.add(ticket);
    this.observe(effects);
    return this.carriesEntries ? sent : sent.filter((message) => laneOf(message) === "short");
  }
}

const roundsMax = 200;

export class CoreCluster {
  readonly members: readonly TestMember[];
  nowMs = 1_000_000;
  private nextId = 1n;
  private nextTicket = 1;

  constructor(count: number, { leaseCheckpoints = true } = {}) {
    const ids = Array.from({ length: count }, (_, at) => BigInt(at + 1));
    this.members = ids.map((id) => new TestMember(id, ids, leaseCheckpoints));
    this.settle();
  }

  /** The member that leads in the highest term. */
  get leader(): TestMember {
    const leading = this.members.filter((member) => member.leads);
    const term = ({ core }: TestMember): number => core.raft.state.term;
    const found = leading.sort((a, b) => term(b) - term(a))[0];
    if (found === undefined) throw new Error("no member leads");
    return found;
  }

  get followers(): readonly TestMember[] {
    const { leader } = this;
    return this.members.filter((member) => member !== leader);
  }

  /** Makes `member` the first leader. */
  elect(member: TestMember): void {
    member.core.raft.campaign();
    this.settle();
    if (!member.leads) throw new Error(`member ${member.id} was not elected`);
  }

  /** Pauses the leader and cuts it off, until `heal`. Returns it when another member leads. */
  loseLeader(): TestMember {
    const lost = this.leader;
    lost.cutOff = true;
    lost.paused = true;
    for (let waits = 0; waits < 10; waits++) {
      this.pass(electionTimeoutMs);
      if (this.members.some((member) => member !== lost && member.leads)) return lost;
    }
    throw new Error("no other member became leader");
  }

  heal(): void {
    for (const member of this.members) {
      member.cutOff = false;
      member.paused = false;
    }
  }

  /** Moves the clock tick by tick, and settles after each tick. */
  pass(ms: number): void {
    for (let passed = 0; passed < ms; passed += tickMs) {
      this.nowMs += tickMs;
      for (const { paused, core } of this.members)
        if (!paused) core.step({ type: "tick", nowMs: this.nowMs });
      this.settle();
    }
  }

  /** Runs turns and delivers messages until none are left. */
  settle(): void {
    for (let round = 0; round < roundsMax; round++) {
      let moved = false;
      for (const member of this.members) {
        if (member.paused) continue;
        moved = member.inbox.length > 0 || moved;
        for (const message of member.turn()) {
          moved = true;
          this.carry(member, message);
        }
      }
      if (!moved && round > 2) return;
    }
    throw new Error("the cluster does not come to rest");
  }

  /** Proposes a request at member `at`. The returned function gives its outcome there; undefined: none yet. */
  submit(at: TestMember, field: number, body: Uint8Array): () => ApplyResult | StoreError | undefined {
    const id = this.nextId++;
    at.core.step({ type: "propose", id, data: encodeRaftRequest({ id, identity: anonymous, field, body }) });
    return () => at.outcomes.get(id);
  }

  run(at: TestMember, field: number, body: Uint8Array): ApplyResult | StoreError {
    const outcome = this.submit(at, field, body);
    this.settle();
    const done = outcome();
    if (done === undefined) throw new Error("the request was not applied");
    return done;
  }

  grant(id: bigint, ttlSeconds: number): ApplyResult | StoreError {
    return this.run(this.leader, RequestField.LeaseGrant, encodeLeaseGrant({ id, ttlSeconds }));
  }

  revoke(id: bigint): ApplyResult | StoreError {
    return this.run(this.leader, RequestField.LeaseRevoke, encodeLeaseId(id));
  }

  put(key: string, lease: bigint): ApplyResult | StoreError {
    const body = PutRequest.encode(newMessage(PutRequest, { key: latin1ToBytes(key), lease })).finish();
    return this.run(this.leader, RequestField.Put, body);
  }

  /** Sends a keep-alive to member `at`. The returned function gives its outcome; undefined: none yet. */
  startRenewal(at: TestMember, lease: bigint): () => RenewalOutcome | undefined {
    const ticket = this.nextTicket++;
    at.core.step({
      type: "renewLease",
      ticket,
      lease,
      arrivedMs: this.nowMs,
      untilMs: this.nowMs + renewalTimeoutMs,
    });
    return () => at.renewals.get(ticket);
  }

  renew(lease: bigint, at = this.leader): RenewalOutcome | undefined {
    const answer = this.startRenewal(at, lease);
    this.settle();
    return answer();
  }

  /** The time left of a lease at the leader, in whole seconds. */
  leftSeconds(id: bigint): number | undefined {
    const lease = this.leader.leases.find(id);
    if (lease === undefined) return undefined;
    return Math.floor(this.leader.leases.countdowns.remainingMs(lease)! / 1_000);
  }

  private carry(from: TestMember, message: Message): void {
    const to = this.members.find(({ id }) => id === message.to);
    if (to === undefined || to.cutOff || from.cutOff) return;
    to.inbox.push(message);
  }
}

/** A cluster whose first member leads. */
export function electedCluster(count: number): CoreCluster {
  const cluster = new CoreCluster(count);
  cluster.elect(cluster.members[0]!);
  return cluster;
}
