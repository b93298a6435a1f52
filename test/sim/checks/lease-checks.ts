/**
 * Checks the guarantees about leases. The checks use the log, as the first member applies it, and the answers to clients.
 *
 * All times are true time. The clock of a member can run faster, by up to `rates.fastest`. So a lease of T seconds may end
 * T / fastest true seconds after a grant or keep-alive, but not earlier. The time starts when the client *sent* the
 * request, because the answer can take any time to arrive.
 *
 * - No leader ends a lease before that time. No keep-alive is confirmed for a lease that has ended, except within the renewal window
 *   after its client has revoked it.
 * - A leader appends its decisions about leases itself, in its own term. It never forwards them to another leader.
 * - A leader gives a lease at most the remaining time in the log plus one election timeout. It writes checkpoints of the
 *   remaining time often enough.
 * - A lease and all its keys are deleted in one revision.
 */

import type { Index, LeaseId, Revision } from "../../../src/base/brand.js";
import { bytesToLatin1 } from "../../../src/base/bytes.js";
import { StoreError } from "../../../src/base/etcd/errors.js";
import {
  decodeLeaseCheckpoints,
  decodeLeaseGrant,
  decodeLeaseId,
} from "../../../src/core/apply/lease-requests.js";
import { decodeRaftRequest, type RaftRequest, RequestField } from "../../../src/core/apply/raft-request.js";
import type { ApplyResult } from "../../../src/core/apply/result.js";
import type { LeaseTable } from "../../../src/core/lease/lease-table.js";
import type { ReplicatedState } from "../../../src/core/member/replicated-state.js";
import type { LeaseTimes } from "../../../src/core/ports/peer-rpcs.js";
import type { Message } from "../../../src/core/raft/message.js";
import { EntryType } from "../../../src/core/raft/types.js";
import { heartbeatMs } from "../machine/process.js";
import type { Coverage } from "./coverage.js";
import type { History } from "./history.js";
import { Violation } from "./violation.js";

/** One lease: its state in the log, and the time that was promised to its client. */
interface LeaseRecord {
  readonly id: LeaseId;
  readonly ttlSeconds: number;
  /** Remaining seconds in the log. 0 means the whole time to live. */
  remainingSeconds: number;
  /** No leader may end the lease before this time. True time, in µs. */
  promisedUntilUs: number;
  /** The time when its end was applied. Undefined while the lease exists. */
  endedUs: number | undefined;
  endedByLeader: boolean;
  /** For so long after its end, a deposed leader may still renew it. */
  windowUs: number;
}

export interface LeaseChecksDeps {
  readonly history: History;
  readonly coverage: Coverage;
  readonly nowUs: () => number;
  /** Slowest and fastest rate of the clocks, in local seconds per true second. */
  readonly rates: { readonly slowest: number; readonly fastest: number };
  /** Time that a new leader adds to each lease, in ms. */
  readonly extendMs: number;
  /** True while a leader may use its renewal window. */
  readonly isDistant: () => boolean;
}

export class LeaseChecks {
  private readonly records = new Map<LeaseId, LeaseRecord>();
  private readonly living = new Map<LeaseId, LeaseRecord>();
  /** The leases after each entry that changed them, in order. */
  private readonly states: { readonly index: Index; readonly text: string }[] = [];

  constructor(private readonly deps: LeaseChecksDeps) {}

  get livingCount(): number {
    return this.living.size;
  }

  /** A lease without keep-alives ends within this many true seconds after a leader started its countdown. */
  get longestSeconds(): number {
    return (ttlSecondsMax + this.deps.extendMs / 1_000) / this.deps.rates.slowest;
  }

  describe(): string {
    return [...this.living.values()].map(({ id, ttlSeconds }) => `${id} of ${ttlSeconds} s`).join(", ");
  }

  /** Call this when the first member has applied an entry. Throws Violation. */
  applied(
    index: Index,
    { id: requestId, field, body }: RaftRequest,
    outcome: ApplyResult | StoreError,
  ): void {
    if (outcome instanceof StoreError) return;
    if (field === RequestField.LeaseGrant) this.granted(decodeLeaseGrant(body));
    else if (field === RequestField.LeaseRevoke) this.ended(index, decodeLeaseId(body), requestId === 0n);
    else if (field === RequestField.LeaseCheckpoint) {
      for (const { id, remainingSeconds } of decodeLeaseCheckpoints(body))
        this.checkpointed(id, remainingSeconds);
    } else return;
    this.states.push({ index, text: stateText(this.living.values()) });
  }

  /** Call this when a member sends a message. Throws Violation if it forwards a leader's decision about leases. */
  sent(message: Message): void {
    if (message.type !== "MsgProp") return;
    for (const { type, data } of message.entries) {
      if (type !== EntryType.Normal || data.length === 0) continue;
      const { id, field } = decodeRaftRequest(data);
      if (id !== 0n || (field !== RequestField.LeaseRevoke && field !== RequestField.LeaseCheckpoint))
        continue;
      throw new Violation("deposed leader", `${message.from} forwards the revoke or checkpoint of a lease`);
    }
  }

  /** A client was promised `ttlSeconds` for its lease. It sent the request at `sentUs`. Throws Violation. */
  promised(id: LeaseId, ttlSeconds: number, sentUs: number): void {
    const record = this.records.get(id);
    if (record === undefined) throw new Violation("lease answers", `lease ${id} was never granted`);
    if (record.ttlSeconds !== ttlSeconds)
      throw new Violation(
        "lease answers",
        `lease ${id} has a TTL of ${record.ttlSeconds} s, the answer says ${ttlSeconds}`,
      );
    const untilUs = sentUs + (ttlSeconds * 1e6) / this.deps.rates.fastest;
    record.promisedUntilUs = Math.max(record.promisedUntilUs, untilUs);
    if (record.endedUs === undefined) return;
    if (record.endedUs + record.windowUs < sentUs) {
      const text = `lease ${id} was kept alive, but had ended ${since(record.endedUs, sentUs)} before the request`;
      throw new Violation("lease kept alive", text);
    }
    if (record.endedByLeader && record.endedUs < untilUs) {
      const text = `lease ${id} of ${ttlSeconds} s was kept alive, but ended ${since(record.endedUs, untilUs)} too early`;
      throw new Violation("lease ended early", text);
    }
  }

  /** A client revokes its lease, so earlier promises no longer count. */
  revokedByClient(id: LeaseId): void {
    const record = this.records.get(id);
    if (record !== undefined) record.promisedUntilUs = Number.NEGATIVE_INFINITY;
  }

  /** A client got the answer that a granted lease no longer exists. Throws Violation if it still exists. */
  answeredGone(id: LeaseId): void {
    const record = this.living.get(id);
    if (record !== undefined)
      throw new Violation("lease vanished", `the answer says that lease ${id} is gone, but it still exists`);
  }

  /** The lease must exist until this time, by the promises so far. True time, in µs. */
  promisedUntilUs(id: LeaseId): number {
    return this.records.get(id)?.promisedUntilUs ?? 0;
  }

  /** A client got the remaining time of a lease. `promisedUntilUs` is from the time of the request. Throws Violation. */
  answeredTimes(
    id: LeaseId,
    { remainingSeconds, grantedSeconds, keys }: LeaseTimes,
    promisedUntilUs: number,
  ): void {
    const record = this.records.get(id);
    const { rates, nowUs, extendMs, history } = this.deps;
    if (record === undefined || record.ttlSeconds !== grantedSeconds)
      throw new Violation(
        "lease answers",
        `the answer says that lease ${id} was granted for ${grantedSeconds} s`,
      );
    // Rounded down, and the countdown may have begun one heartbeat before.
    const leastSeconds = ((promisedUntilUs - nowUs()) / 1e6) * rates.slowest - 1 - heartbeatMs / 1_000;
    if (remainingSeconds < leastSeconds || remainingSeconds > grantedSeconds + extendMs / 1_000)
      throw new Violation(
        "lease answers",
        `the answer gives lease ${id} ${remainingSeconds} s, at least ${leastSeconds} s were promised`,
      );
    for (const key of keys.map((bytes) => bytesToLatin1(bytes))) {
      if (!history.wasEverOn(id, key))
        throw new Violation("lease answers", `${key} was never on lease ${id}`);
    }
  }

  /** A client got the list of leases. Throws Violation. */
  answeredList(ids: readonly LeaseId[]): void {
    const unknown = ids.find((id) => !this.records.has(id));
    if (unknown !== undefined)
      throw new Violation("lease answers", `lease ${unknown} is in the list, but was never granted`);
  }

  /** Compares the leases of a member with the log up to `index`, which the member has applied. Throws Violation. */
  checkLeaseTable(
    member: string,
    { leases: table, mvcc }: ReplicatedState,
    at: { readonly index: Index; readonly revision: Revision },
  ): void {
    const expected = this.states.findLast(({ index }) => index <= at.index)?.text ?? "";
    const found = stateText(table.all());
    if (found !== expected)
      throw new Violation(
        "leases",
        `at index ${at.index} ${member} has the leases ${found || "none"}, the log has ${expected || "none"}`,
      );
    for (const { id } of table.all()) {
      const keys = [...mvcc.keysOf(id)];
      const written = this.deps.history.keysOn(id, at.revision);
      if (written.join() !== keys.toSorted().join())
        throw new Violation(
          "leases",
          `${member} has the keys ${keys} on lease ${id}, the history has ${written}`,
        );
    }
  }

  /** Counts rare cases for the coverage when this member becomes the leader or loses leadership. */
  countChanges(table: LeaseTable): void {
    const { coverage } = this.deps;
    const { countdowns } = table;
    const promote = countdowns.promote.bind(countdowns);
    countdowns.promote = (leases, extendMs) => {
      if ([...table.all()].some(({ remainingSeconds }) => remainingSeconds > 0))
        coverage.hit("lease/taken over with a checkpoint");
      promote(leases, extendMs);
    };
    const demote = countdowns.demote.bind(countdowns);
    countdowns.demote = () => {
      if (countdowns.earliestExpired() !== undefined)
        coverage.hit("lease/ran out while its leader was deposed");
      demote();
    };
  }

  /** Compares the countdowns of a leader with the remaining times in the log. Throws Violation. */
  checkCountdowns(member: string, table: LeaseTable): void {
    const { countdowns } = table;
    if (!countdowns.leading) return;
    const { toCheckpoint } = countdowns as unknown as { readonly toCheckpoint: readonly unknown[] };
    for (const lease of table.all()) {
      const { countdown, remainingSeconds, ttlSeconds } = lease;
      const leftMs = countdowns.remainingMs(lease)!;
      if (countdown?.clearing !== undefined) continue;
      const knownMs = (remainingSeconds > 0 ? remainingSeconds : ttlSeconds) * 1_000;
      // The time of a tick is rounded down to whole milliseconds, hence the 1.
      if (leftMs > knownMs + this.deps.extendMs + 1)
        throw new Violation(
          "remaining time",
          `${member} gives lease ${lease.id} ${leftMs} ms, the log has ${knownMs} ms`,
        );
      if (countdown === undefined || countdown.freshMs > 0 || countdown.checkpointsOut > 0 || leftMs < 0)
        continue;
      const firstMs = countdown.wasRenewed
        ? (ttlSeconds * 1_000) / 3 + 1_500
        : Math.max(1_000, ttlSeconds * 200);
      const mostMs = firstMs + countdowns.delayMs + checkpointSlackMs;
      if (toCheckpoint.length === 0 && knownMs - leftMs > mostMs)
        throw new Violation(
          "checkpoints",
          `${member} gives lease ${lease.id} ${leftMs} ms, but the last checkpoint has ${knownMs} ms`,
        );
    }
  }

  private granted({ id, ttlSeconds }: { readonly id: LeaseId; readonly ttlSeconds: number }): void {
    const record = {
      id,
      ttlSeconds,
      remainingSeconds: 0,
      promisedUntilUs: 0,
      endedUs: undefined,
      endedByLeader: false,
      windowUs: 0,
    };
    this.records.set(id, record);
    this.living.set(id, record);
    this.deps.coverage.hit("lease/granted");
  }

  private checkpointed(id: LeaseId, remainingSeconds: number): void {
    const record = this.living.get(id);
    if (record === undefined) return;
    this.deps.coverage.hit(remainingSeconds > 0 ? "lease/checkpointed" : "lease/checkpoint taken back");
    record.remainingSeconds = Math.min(remainingSeconds, record.ttlSeconds);
  }

  private ended(index: Index, id: LeaseId, byLeader: boolean): void {
    const { coverage, nowUs } = this.deps;
    const record = this.living.get(id);
    if (record === undefined) throw new Violation("leases", `lease ${id} ended, although it did not exist`);
    if (byLeader && nowUs() < record.promisedUntilUs) {
      const text = `lease ${id} of ${record.ttlSeconds} s ended ${since(nowUs(), record.promisedUntilUs)} too early`;
      throw new Violation("lease ended early", text);
    }
    coverage.hit(byLeader ? "lease/expired" : "lease/revoked by its client");
    if (byLeader && record.remainingSeconds > 0) coverage.hit("lease/expired with a checkpoint");
    record.endedUs = nowUs();
    record.endedByLeader = byLeader;
    if (!byLeader && this.deps.isDistant()) record.windowUs = 1_000 * this.deps.extendMs;
    this.living.delete(id);
    this.checkKeysGone(index, id);
  }

  private checkKeysGone(index: Index, id: LeaseId): void {
    const { history, coverage } = this.deps;
    const last = history.revision;
    const wrote = history.indexOfRevision(last) === index;
    const keys = history.keysOn(id, wrote ? last - 1 : last);
    const gone = wrote
      ? history.changesAt(last).map(({ kind, key }) => (kind === "delete" ? key : `put ${key}`))
      : [];
    if (keys.length > 1) coverage.hit("lease/ended with several keys");
    if (gone.sort().join() === keys.join()) return;
    throw new Violation("keys of a lease", `lease ${id} had the keys ${keys}, but its end deleted ${gone}`);
  }
}

/** Longest time to live that clients request. */
export const ttlSecondsMax = 5;
/** Allows for rounding to seconds, and for two ticks. */
const checkpointSlackMs = 1_300;

function stateText(
  leases: Iterable<{ readonly id: LeaseId; readonly ttlSeconds: number; readonly remainingSeconds: number }>,
): string {
  return [...leases]
    .map(({ id, ttlSeconds, remainingSeconds }) => `${id}:${ttlSeconds}:${remainingSeconds}`)
    .sort()
    .join(" ");
}

function since(fromUs: number, toUs: number): string {
  return `${Math.round((toUs - fromUs) / 1_000)} ms`;
}
