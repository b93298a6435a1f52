/**
 * Compares the keys of the members by their hashes, as etcd does: before a member serves, and regularly while it leads.
 * A member whose keys differ from those of the majority gets the alarm CORRUPT, which is in the log. So the cluster takes
 * no more writes until an operator has replaced that member.
 *
 * In etcd the periodic check trusts the leader. Here the majority decides in every check, because the leader itself may be
 * the member that is wrong.
 */

import type { MemberId, Revision } from "../../base/brand.js";
import { DamageError, RefusalError, StoreError } from "../../base/etcd/errors.js";
import { formatDurationMs } from "../../base/go/values.js";
import { limits } from "../../base/limits.js";
import type { LogFields } from "../../base/logger.js";
import type { AlarmRecord } from "../../core/apply/alarms.js";
import { RequestField } from "../../core/apply/raft-request.js";
import { ownServer } from "../../core/auth/caller.js";
import type { HashResult } from "../../core/mvcc/compaction-hash.js";
import { askOthers } from "../cluster/ask-others.js";
import { formatId } from "../cluster/ids.js";
import type { PartContext } from "../context.js";
import type { MemberRequests } from "../requests/requests.js";
import { type Settings, scaledWaitMs, type Timers } from "../settings.js";
import { pause } from "../timers/pause.js";
import { repeat } from "../timers/repeat.js";
import { endAlarm, raiseAlarm } from "../upkeep/alarm-request.js";
import type { Hashes } from "./hash.js";

const caller = "member/corruption";
/** Time for the links to the other members to open before the check at start. */
const linksMsMax = 1_000;
const linksLookMs = 20;
/** Time between two looks at the alarms. */
const adviseMs = 1_000;
/** Gets the alarm when the members differ and no majority agrees. */
const nobodyKnows: MemberId = 0n;

export class CorruptionChecks {
  /** The newest compacted revision at which all members had the same hash. */
  private agreedRevision: Revision = 0;
  /** The newest one at which some member could not be compared; it is logged once. */
  private skippedRevision: Revision = 0;
  private advice: string | undefined;

  constructor(
    /** With an interval of 0, a check is never made. */
    private readonly options: Settings<"memberId" | "corruptCheckMs" | "compactHashCheckMs"> & Timers,
    private readonly deps: PartContext<"core" | "peers" | "clock" | "logger" | "fail"> & {
      readonly hashes: Hashes;
      readonly requests: MemberRequests;
    },
  ) {}

  /** Starts the checks that a leader repeats. Call the result to end them. */
  start(): () => void {
    const { logger } = this.deps;
    const { corruptCheckMs, compactHashCheckMs } = this.options;
    if (corruptCheckMs > 0) {
      const fields = { ...this.ownFields(), interval: formatDurationMs(corruptCheckMs) };
      logger.info(caller, "enabled corruption checking", fields);
    }
    const stops = [
      this.repeat(corruptCheckMs, () => this.compareStores()),
      this.repeat(compactHashCheckMs, () => this.compareCompactions()),
      repeat(adviseMs, () => this.advise(), this.deps).stop,
    ];
    return () => {
      for (const stop of stops) stop();
    };
  }

  /**
   * Compares this member with those that answer, before it serves anybody. Rejects with DamageError if its keys differ from
   * the majority's, and with RefusalError if keys differ and no majority agrees.
   */
  async checkAtStart(): Promise<void> {
    const { logger } = this.deps;
    logger.info(caller, "starting initial corruption check", this.ownFields());
    const own = await this.deps.hashes.keysAt(0);
    await this.untilLinked();
    const found = await this.askAll(own);
    for (const { member, hash } of found) {
      if (hash === undefined || hash === own.hash) continue;
      const fields = { "remote-peer-id": formatId(member), "remote-peer-hash": hash };
      logger.warn(caller, "found different hash values from remote peer", {
        ...this.ownFields(),
        "local-member-revision": own.hashRevision,
        "local-member-compact-revision": own.compactRevision,
        "local-member-hash": own.hash,
        ...fields,
      });
    }
    const { deviating, hasMajority } = judgeHashes(found);
    if (deviating.flat().some((one) => this.isOwn(one))) {
      const error = `${formatId(this.options.memberId)} found data inconsistency with peers`;
      logger.error(caller, "checkInitialHashKV failed", { error });
      if (hasMajority) throw new DamageError(error);
      // Damaged data are rebuilt and deleted, but these may be the right ones.
      throw new RefusalError(
        `${error}, and no majority agrees. Keep the data, and start again when the other members run. ` +
          'Use "etcdctl member repair" only for a member that is known to be wrong',
      );
    }
    logger.info(caller, "initial corruption checking passed; no corruption", this.ownFields());
  }

  /** `intervalMs` 0: never. */
  private repeat(intervalMs: number, check: () => Promise<void>): () => void {
    const { core, logger } = this.deps;
    if (intervalMs <= 0) return () => {};
    const look = async (isStopped: () => boolean): Promise<void> => {
      if (core.raft.state.role !== "leader") return;
      try {
        await check();
      } catch (error) {
        if (!(error instanceof StoreError)) throw error;
        if (!isStopped()) logger.warn(caller, "failed to check hash KV", { error: error.message });
      }
    };
    return repeat(intervalMs, look, this.deps).stop;
  }

  private async compareStores(): Promise<void> {
    const { logger } = this.deps;
    const own = await this.deps.hashes.keysAt(0);
    const found = await this.askAll(own);
    for (const { member, hash } of found) {
      if (hash === undefined || hash === own.hash) continue;
      logger.warn(caller, "same compact revision then hashes must match", {
        ...leaderFields(own),
        "follower-hash": hash,
        "follower-peer-id": formatId(member),
      });
    }
    await this.raiseAlarms(judgeHashes(found));
    const checked = found.filter(({ hash }) => hash !== undefined).length - 1;
    logger.info(caller, "finished peer corruption check", { "number-of-peers-checked": checked });
  }

  /** Compares the newest compaction that all members have a hash of, and that was not compared before. */
  private async compareCompactions(): Promise<void> {
    const { core, logger } = this.deps;
    const unchecked = core.state.mvcc.compactionHashes.newestFirst.filter(
      ({ hashRevision, isComparable }) => isComparable && hashRevision > this.agreedRevision,
    );
    const skippedBefore = this.skippedRevision;
    let count = 0;
    let isDecided = false;
    while (count < unchecked.length && !isDecided)
      isDecided = await this.compareCompaction(unchecked[count++]!);
    // A compaction that some member has no hash of is looked at again in each round, and logged once.
    if (isDecided || this.skippedRevision > skippedBefore)
      logger.info(caller, "finished compaction hash check", { "number-of-hashes-checked": count });
  }

  /** False if all agree, but some member could not be compared. */
  private async compareCompaction(own: HashResult): Promise<boolean> {
    const { logger } = this.deps;
    const found = await this.askAll(own);
    const verdict = judgeHashes(found);
    const { deviating, hasMajority } = verdict;
    for (const group of deviating) {
      logger.error(caller, "Detected compaction hash mismatch", {
        ...leaderFields(own),
        "leader-id": formatId(this.options.memberId),
        "peer-hash": group[0]!.hash,
        "peer-ids": group.map(({ member }) => formatId(member)).join(),
        "quorum-exist": hasMajority,
      });
    }
    if (deviating.length > 0) {
      await this.raiseAlarms(verdict);
      return true;
    }
    const skipped = found.filter(({ hash }) => hash === undefined);
    const fields = { revision: own.hashRevision, compactRevision: own.compactRevision };
    if (skipped.length === 0) {
      this.agreedRevision = own.hashRevision;
      logger.info(caller, "successfully checked hash on whole cluster", fields);
      return true;
    }
    if (own.hashRevision > this.skippedRevision) {
      this.skippedRevision = own.hashRevision;
      const text = "skipped revision in compaction hash check; was not able to check all peers";
      logger.warn(caller, text, { ...fields, skipped: skipped.map(({ member }) => formatId(member)).join() });
    }
    return false;
  }

  /** The hashes of all members that correspond to `own`. */
  private async askAll(own: HashResult): Promise<readonly MemberHash[]> {
    const { core, peers, logger } = this.deps;
    const { memberId } = this.options;
    const { hashRevision: revision, compactRevision } = own;
    const others = { memberId, members: core.state.membership.members(), peers };
    const heard = await askOthers("hash", { revision, compactRevision }, limits.peerHashMsMax, others);
    const found = heard.map((one): MemberHash => {
      if (one.answer !== "silent") {
        return { member: one.id, hash: one.answer.revision < revision ? "behind" : one.answer.hash };
      }
      logger.info(caller, "failed hash kv request", {
        ...this.ownFields(),
        "requested-revision": revision,
        "remote-peer-id": formatId(one.id),
        error: String(one.error),
      });
      return { member: one.id, hash: undefined };
    });
    return [{ member: memberId, hash: own.hash }, ...found];
  }

  /**
   * Raises the alarm for each member that deviates, or for member 0 if there is no majority. That one ends when a later check finds a
   * majority: a member that was slow to answer often decides a moment later.
   */
  private async raiseAlarms({ deviating, hasMajority }: Verdict): Promise<void> {
    // A new leader makes its own checks. An operator may have ended the alarm meanwhile.
    if (deviating.length === 0 || this.deps.core.raft.state.role !== "leader") return;
    const members = hasMajority ? deviating.flat().map(({ member }) => member) : [nobodyKnows];
    const isRaised = (memberId: MemberId): boolean =>
      this.deps.core.state.alarms.list("CORRUPT").some((one) => one.memberId === memberId);
    for (const memberId of members) {
      if (!isRaised(memberId)) await this.proposeAlarm(raiseAlarm, memberId);
    }
    if (hasMajority && isRaised(nobodyKnows)) await this.proposeAlarm(endAlarm, nobodyKnows);
  }

  private async proposeAlarm(encode: typeof raiseAlarm, memberId: MemberId): Promise<void> {
    const body = encode({ memberId, alarm: "CORRUPT" });
    await this.deps.requests.propose(RequestField.Alarm, body, ownServer);
  }

  /** Logs what to do when an alarm was raised, and after each start while it is active. */
  private advise(): void {
    const { core, logger } = this.deps;
    const advice = corruptionAdvice(core.state.alarms.list("CORRUPT"));
    if (advice !== undefined && advice !== this.advice) {
      logger.error(caller, `alarm CORRUPT: ${advice}`, this.ownFields());
    }
    this.advice = advice;
  }

  private async untilLinked(): Promise<void> {
    const { core, peers, clock } = this.deps;
    const members = core.state.membership.members();
    const untilMs = clock.monotonicMs() + scaledWaitMs(linksMsMax, this.options);
    while (clock.monotonicMs() < untilMs && !members.every(({ id }) => peers.about(id).isActive)) {
      await pause(clock, linksLookMs);
    }
  }

  private isOwn({ member }: MemberHash): boolean {
    return member === this.options.memberId;
  }

  private ownFields(): LogFields {
    return { "local-member-id": formatId(this.options.memberId) };
  }
}

function leaderFields({ hash, hashRevision, compactRevision }: HashResult): LogFields {
  return {
    "leader-revision": hashRevision,
    "leader-compact-revision": compactRevision,
    "leader-hash": hash,
  };
}

/** Finds out, from the hashes of all members, whose keys differ from those of the majority. */
interface MemberHash {
  readonly member: MemberId;
  /** "behind": the member lacks a committed revision. Undefined: the member could not be compared. */
  readonly hash: number | "behind" | undefined;
}

interface Verdict {
  /** Members with the same hash, without those of the majority. Empty if all members that were compared agree. */
  readonly deviating: readonly (readonly MemberHash[])[];
  /** False: nobody can tell which of the deviating members are right. */
  readonly hasMajority: boolean;
}

/** `found` has all members of the cluster. Those that could not be compared count for the size of a majority. */
function judgeHashes(found: readonly MemberHash[]): Verdict {
  const answered = found.filter(({ hash }) => hash !== undefined);
  const isMajority = (group: readonly MemberHash[]): boolean => 2 * group.length > found.length;
  const all = [...Map.groupBy(answered, ({ hash }) => hash).values()];
  const hasMajority = all.some(isMajority);
  return { deviating: all.length > 1 ? all.filter((group) => !isMajority(group)) : [], hasMajority };
}

/** Says what the operator should do about the alarm CORRUPT. Undefined if no member is reported as corrupt. */
export function corruptionAdvice(alarms: readonly AlarmRecord[]): string | undefined {
  const corrupt = alarms.filter(({ alarm }) => alarm === "CORRUPT").map(({ memberId }) => memberId);
  const known = corrupt.filter((id) => id !== nobodyKnows).map(formatId);
  if (known.length > 0) {
    const commands = known.map((id) => `"etcdctl member repair ${id}"`);
    return (
      `the data of member ${known.join(" and ")} differ from those of the majority: run ${commands.join(" and then ")}, ` +
      "which rebuilds it from the others"
    );
  }
  if (corrupt.length === 0) return undefined;
  return (
    'the data of the members differ, and no majority agrees: compare them with "etcdctl endpoint hashkv --cluster", keep ' +
    'a member whose data are right, run "etcdctl member repair" for the others, and then "etcdctl alarm disarm"'
  );
}
