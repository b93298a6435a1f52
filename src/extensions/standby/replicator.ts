/**
 * Replicates the primary while this member leads the standby. What it receives goes into the standby's log, which decides what is new
 * (core/timelines/state.ts). So after a crash or a leader change, the next leader continues from what is applied.
 */

import type { Revision } from "../../base/brand.js";
import { emptyBytes } from "../../base/bytes.js";
import { StoreError } from "../../base/etcd/errors.js";
import { LoggedReasons } from "../../base/logged-reasons.js";
import type { Logger } from "../../base/logger.js";
import type { Random } from "../../base/prng.js";
import { AuthError, QuorateClientError, TlsError } from "../../client/errors.js";
import { RequestField } from "../../core/apply/raft-request.js";
import { ownServer } from "../../core/auth/caller.js";
import type { Clock } from "../../core/ports/clock.js";
import { EntryType } from "../../core/raft/types.js";
import { stepAddsData } from "../../core/timelines/adds-data.js";
import { openEndedHistory } from "../../core/timelines/precedence.js";
import type { ReplicationState } from "../../core/timelines/state.js";
import { storeEntryKind } from "../../core/timelines/store-entries.js";
import { commonPosition, type History, positionOf } from "../../core/timelines/timelines.js";
import { type FollowedEntry, StandbyEntry, type StandbyTakeHead } from "../../gen/quorate.js";
import { randomId } from "../../member/cluster/timelines.js";
import type { Member } from "../../member/contract.js";
import { diskFullRetryMs, isDiskFull } from "../../storage/write-with-reserve.js";
import { hasToken } from "../backups/entry-secrets.js";
import type { Conditions } from "./conditions.js";
import {
  divergedRevision,
  isUnchosenTimeline,
  objectionTo,
  objectionToRecords,
  WritesAtStake,
} from "./divergence.js";
import { FullResync, type Progress } from "./full-resync.js";
import { withRemedy } from "./other-site.js";
import type { StandbyPorts } from "./ports.js";
import { type FollowedBatch, LogGone, type Source } from "./source.js";
import { clientUrlsOf, type StandbyStep, writeRoleStep } from "./steps.js";
import { StoreReceiver } from "./store-receiver.js";
import { headOf, historyIn, recordsOf, type TakeResponses } from "./take-answers.js";

const caller = "extras/standby";
const retryMs = 500;
/** The pause before reconnecting after a stream has ended without an error. */
const reconnectMs = 50;

/** The disks of this standby have no space for more data. */
class NoSpaceError extends Error {}

interface ReplicatorDeps extends Pick<StandbyPorts, "openLog"> {
  readonly member: Member;
  readonly clock: Pick<Clock, "nowMs">;
  readonly conditions: Conditions;
  readonly random: Random;
  readonly logger: Logger;
  readonly source: Source;
}

export class Replicator {
  /** The primary's newest revision; 0 while it is not known, as on a member that does not lead. */
  primaryRevision: Revision = 0;
  /** Why replication makes no progress; "" if it does. */
  problem = "";
  /** The progress of a full resync. */
  readonly progress: Progress = { takenBytes: 0, wholeBytes: 0 };
  /** Codes and texts of failures since the last success. */
  private readonly failures = new LoggedReasons();
  /** The id of the next store. An attempt that failed gets the same id, so that its remains are replaced. */
  private nextId: string;
  /** True if this member could not replicate, and has transferred its leadership. */
  private hasPassedOn = false;
  /** The primary's timeline, from a `WritesAtStake` until its data may replace the store. */
  private refused: { readonly timeline: string; readonly objection: Error } | undefined;

  constructor(private readonly deps: ReplicatorDeps) {
    this.nextId = randomId(deps.random);
  }

  get waits(): boolean {
    return this.refused !== undefined;
  }

  /** `signal` aborts with this leadership, with a promotion, and with the member. Never rejects. */
  async run(signal: AbortSignal): Promise<void> {
    const { conditions, source } = this.deps;
    while (!signal.aborted) {
      try {
        await this.follow(signal);
        await conditions.sleep(reconnectMs, signal);
      } catch (error) {
        if (signal.aborted) break;
        source.leave?.();
        this.noteFailure(error);
        await this.pauseAfter(error, signal);
      }
    }
    this.primaryRevision = 0;
    this.problem = "";
    this.refused = undefined;
  }

  /** Pauses after an error, and for as long as there is no free space. Each request would cost the primary an entry, or a view of its store. */
  private async pauseAfter(error: unknown, signal: AbortSignal): Promise<void> {
    const { conditions, member } = this.deps;
    do await conditions.sleep(isDiskFull(error) ? diskFullRetryMs : retryMs, signal);
    while (error instanceof NoSpaceError && !signal.aborted && member.upkeep.diskShortage(0) !== undefined);
  }

  /** Not cached, because replacing the store replaces this object. */
  private get standby(): ReplicationState {
    return this.deps.member.access.standby;
  }

  private get endpoints(): readonly string[] {
    return clientUrlsOf(this.deps.member);
  }

  private async follow(signal: AbortSignal): Promise<void> {
    const { member, source } = this.deps;
    await member.requests.linearize(ownServer);
    if (signal.aborted) return;
    // The wait may last for days, and each request for the log costs the primary an entry. But one that was restored again needs a
    // request, which puts this standby on its list.
    if (this.refused !== undefined) {
      const theirs = openEndedHistory(await source.timelines(signal));
      const { timeline, objection } = this.refused;
      if (positionOf(theirs).timeline === timeline && isUnchosenTimeline(theirs, member))
        throw objectionTo(theirs, source.reached ?? [], member) ?? objection;
      this.refused = undefined;
    }
    if (this.standby.logPosition.index === 0) await this.take(signal);
    await this.rememberNames();
    const { logPosition, timelines } = this.standby;
    const history = timelines.at(-1)!.id;
    const { endpoints } = this;
    let { others } = this.standby;
    try {
      for await (const followed of source.follow({ ...logPosition, history, endpoints }, signal)) {
        if (signal.aborted) return;
        await this.apply(followed.entries);
        // `standby follow` has named another primary. The names of this stream must not replace it.
        if (this.standby.others.join() !== others.join()) return;
        await this.rememberNames();
        others = this.standby.others;
        this.noteSuccess(followed.revision);
        await this.confirm(followed);
        // The primary remembers these URLs, to ask later whether this cluster was promoted.
        if (this.endpoints.join() !== endpoints.join()) return;
      }
    } catch (error) {
      if (!(error instanceof LogGone)) throw error;
      await this.take(signal);
    }
  }

  /** Writes the primary's names to the store, for clients, the next leader and restarts. */
  private async rememberNames(): Promise<void> {
    const { names, hasUrls } = this.deps.source;
    const { others } = this.standby;
    if ((hasUrls || others.length === 0) && others.join() !== names.join())
      await this.write([{ $case: "followedCluster", value: { endpoints: [...names] } }]);
  }

  /** Gets what the store lacks. Errors: those of the source, and of `checkOffer`. */
  private async take(signal: AbortSignal): Promise<void> {
    const { member, source, logger, random } = this.deps;
    const own = member.timelines.history;
    const theirs = openEndedHistory(await source.timelines(signal));
    // Before the request, which makes the primary continue above the diverged writes.
    this.checkReplacement(theirs);
    const shared = commonPosition(own, theirs.timelines);
    logger.info(caller, "starting a resync of the store", { of: source.names, ...shared });
    const { timeline: history = "", revision = own.revision } = shared ?? {};
    const { endpoints } = this;
    const lastRevision = divergedRevision(theirs.timelines, member) ?? revision;
    const lacking = await headOf(source.take({ history, revision, lastRevision, endpoints }, signal));
    // Both have compacted since their timelines diverged. What this one has dropped, it needs as long as the primary has it.
    const isUsable = this.standby.compactedRevision <= Number(lacking.head.compactRevision);
    if (!isUsable) await lacking.rest[Symbol.asyncIterator]().return?.();
    const { head, rest } = isUsable
      ? lacking
      : await headOf(source.take({ history: "", revision: 0, endpoints }, signal));
    const answers = await this.checkOffer(historyIn(head), rest);
    if (Number(head.fromRevision) !== own.revision) return this.switchTo(head, answers, signal);
    await new StoreReceiver((steps) => this.write(steps), random).take(head, answers);
    this.noteStore();
  }

  /** Returns the same answers if they may replace the store, and ends them otherwise. Errors: the objection, and those of the source. */
  private async checkOffer(theirs: History, answers: TakeResponses): Promise<TakeResponses> {
    const { member, source } = this.deps;
    try {
      this.checkReplacement(theirs);
      if (!isUnchosenTimeline(theirs, member)) return answers;
      const { records, all } = await recordsOf(answers);
      this.heed(await objectionToRecords({ ...theirs, records }, source.reached ?? [], member), theirs);
      return all;
    } catch (error) {
      await answers[Symbol.asyncIterator]().return?.();
      throw error;
    }
  }

  /** Errors: those of `objectionTo`. */
  private checkReplacement(theirs: History): void {
    const { member, source } = this.deps;
    this.heed(objectionTo(theirs, source.reached ?? [], member), theirs);
  }

  private heed(objection: Error | undefined, theirs: History): void {
    const { timeline } = positionOf(theirs);
    this.refused = objection instanceof WritesAtStake ? { timeline, objection } : undefined;
    if (objection !== undefined) throw objection;
  }

  /** Errors: if the log has not accepted the store. */
  private noteStore(): void {
    const { member, logger } = this.deps;
    if (this.standby.logPosition.index === 0) throw new Error("the store has changed meanwhile");
    logger.info(caller, "completed the resync of the store", { revision: member.header().revision });
  }

  /** All members get the new store, and switch to it together. The old one serves until then. */
  private async switchTo(head: StandbyTakeHead, answers: TakeResponses, signal: AbortSignal): Promise<void> {
    const { member, source, conditions, random, openLog } = this.deps;
    const { stores, upkeep } = member;
    const id = this.nextId;
    const resync = new FullResync({
      ...{ source, openLog, endpoints: this.endpoints, progress: this.progress },
      openOld: () => upkeep.openStore(),
      pauseAfter: async (error) => {
        source.leave?.();
        this.noteFailure(error);
        await conditions.sleep(retryMs, signal);
      },
      noteArrival: () => {
        this.problem = "";
      },
    });
    try {
      await stores.make(id, (store) => resync.fill(store, head, answers, signal));
      // After a failure of the link, the rest may have come from a restored primary.
      this.checkReplacement(historyIn(resync.newest));
      await stores.offer(id);
      if (signal.aborted) return;
      this.nextId = randomId(random);
      if (!(await this.commitSwitch(id, resync.newest, signal))) return;
      resync.endProgress();
      this.noteStore();
      for await (const { entries } of resync.later()) {
        if (signal.aborted) return;
        await this.writeFollowed(entries);
      }
    } finally {
      await resync.close();
    }
  }

  /** Proposes the switch until it is applied; a second entry with the same id has no effect. Returns false if `signal` aborts first. */
  private async commitSwitch(id: string, head: StandbyTakeHead, signal: AbortSignal): Promise<boolean> {
    const { member, conditions } = this.deps;
    const isApplied = (): boolean => this.standby.switchedTo === id;
    while (!signal.aborted) {
      try {
        await writeRoleStep(member, { $case: "storeSwitched", value: { id, head } }, ownServer);
      } catch (error) {
        ignoreAnswer(error);
        // The switch to a large store may outlast the request timeout.
        const isSwitching = isApplied() || this.standby.replacement !== undefined;
        if (!isSwitching && !signal.aborted) this.noteFailure(error);
      }
      if (await conditions.until(isApplied, { signal, limitMs: retryMs })) return true;
    }
    return false;
  }

  /** Errors: if the log of the standby has gone on without them, after a change of leader. */
  private async apply(entries: readonly FollowedEntry[]): Promise<void> {
    for (const { index, data } of entries) {
      if (storeEntryKind({ type: EntryType.Normal, data }) !== "newer") continue;
      throw new Error(`entry ${index} is of a newer release; upgrade the standby first`);
    }
    await this.writeFollowed(entries);
    const last = entries.at(-1);
    if (last !== undefined && this.standby.logPosition.index < Number(last.index))
      throw new Error(`entry ${last.index} did not get into the log of the standby`);
  }

  /** A standby that lags leaves out the logins whose tokens may have expired at the primary. They do not change the store. */
  private writeFollowed(entries: readonly FollowedEntry[]): Promise<void> {
    const { clock, member } = this.deps;
    const isLate = clock.nowMs() - this.standby.logPosition.timeMs >= member.access.sessions.ttlMs;
    return this.write(
      entries.map((entry) => ({
        $case: "followed",
        value: isLate && hasToken(entry.data) ? { ...entry, data: emptyBytes } : entry,
      })),
    );
  }

  /** Resolves when all have an outcome. An error of the primary's log is one, too. Errors: NoSpaceError. */
  private async write(steps: readonly StandbyStep[]): Promise<void> {
    const { requests, upkeep } = this.deps.member;
    const outcomes: PromiseLike<unknown>[] = [];
    let shortage: string | undefined;
    for (const step of steps) {
      const body = StandbyEntry.encode({ step }).finish();
      shortage = upkeep.diskShortage(body.length);
      if (shortage !== undefined && stepAddsData(step)) break;
      outcomes.push(requests.propose(RequestField.Standby, body, ownServer));
    }
    for (const outcome of outcomes) {
      try {
        await outcome;
      } catch (error) {
        ignoreAnswer(error);
      }
    }
    if (outcomes.length < steps.length) throw new NoSpaceError(shortage);
  }

  /** Somebody at the primary waits until a revision is on the disks here. What is applied is on those of a majority. */
  private async confirm({ awaitedRevision }: FollowedBatch): Promise<void> {
    const { revision } = this.deps.member.header();
    if (awaitedRevision === 0 || revision < awaitedRevision) return;
    const history = this.standby.timelines.at(-1)!.id;
    const standby = { endpoints: [...this.endpoints] };
    await this.deps.source.confirm?.({ history, revision: BigInt(revision), left: [], standby });
  }

  /** Each attempt asks another member, and an outage may last for days. So the log has each kind of failure once. */
  private noteFailure(error: unknown): void {
    const { logger, source } = this.deps;
    this.primaryRevision = 0;
    this.problem = error instanceof Error ? withRemedy(error) : String(error);
    const kind = error instanceof QuorateClientError ? `${error.code}` : this.problem;
    if (this.failures.isNew(kind))
      logger.warn(caller, "cannot replicate the primary", { of: source.names, error: this.problem });
    if (
      !this.hasPassedOn &&
      (!source.isConfigured || error instanceof AuthError || error instanceof TlsError)
    )
      void this.passLeadOn();
  }

  /** Transfers the leadership, because this member lacks a flag, a user or a certificate that another one may have. */
  private async passLeadOn(): Promise<void> {
    const { member, logger } = this.deps;
    const { cluster, memberId } = member;
    const successor = cluster
      .members()
      .find(({ id, isLearner }) => id !== memberId && !isLearner && cluster.about(id).isActive);
    if (successor === undefined) return;
    this.hasPassedOn = true;
    const advice = "give all members of a standby the same --standby flags";
    logger.warn(caller, "transfers its leadership, because this member cannot replicate the primary", {
      to: successor.name,
      error: this.problem,
      advice,
    });
    await cluster.moveLeader(successor.id, ownServer).catch(() => {});
  }

  private noteSuccess(revision: Revision): void {
    this.primaryRevision = revision;
    this.hasPassedOn = false;
    if (this.problem === "") return;
    this.problem = "";
    this.failures.forget();
    this.deps.logger.info(caller, "replicates the primary again", { of: this.deps.source.names });
  }
}

/** Ignores a StoreError: the log's answer to an entry is an outcome, even if it came too late. */
function ignoreAnswer(error: unknown): void {
  if (!(error instanceof StoreError)) throw error;
}
