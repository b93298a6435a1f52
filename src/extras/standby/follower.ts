/**
 * Follows the first cluster while this member leads the standby. What it gets goes into the log of the standby, which decides what is
 * new (core/apply/standby.ts). So after a crash or a change of leader, the next one goes on from what is applied.
 */
import type { Revision } from "../../base/brand.js";
import { StoreError } from "../../base/etcd/errors.js";
import { LoggedReasons } from "../../base/logged-reasons.js";
import type { Logger } from "../../base/logger.js";
import type { Random } from "../../base/prng.js";
import { AuthError, QuorateClientError, TlsError } from "../../client/errors.js";
import { RequestField } from "../../core/apply/raft-request.js";
import type { Standby } from "../../core/apply/standby.js";
import { storeEntryKind } from "../../core/apply/store-entries.js";
import { ownServer } from "../../core/auth/caller.js";
import type { Clock } from "../../core/ports/clock.js";
import { EntryType } from "../../core/raft/types.js";
import { commonPosition } from "../../core/timeline/history.js";
import {
  type FollowedEntry,
  StandbyEntry,
  type StandbyTakeHead,
  type StandbyTakeResponse,
} from "../../gen/quorate.js";
import type { Member } from "../../member/contract.js";
import { pause } from "../../member/pause.js";
import type { StandbyPorts } from "./ports.js";
import { type Followed, LogGone, type Source } from "./source.js";
import { clientUrlsOf, newId, type StandbyStep, writePlace } from "./steps.js";
import { StoreTaker } from "./store-taker.js";
import { type Progress, WholeStore } from "./whole-store.js";

const caller = "extras/standby";
const retryMs = 500;
/** A member that does not lead looks this often whether it does. */
const lookMs = 100;

export interface FollowerDeps extends Pick<StandbyPorts, "openLog" | "openLeftStore"> {
  readonly member: Member;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly source: Source;
}

export class Follower {
  /** The newest revision of the first cluster; 0 while it is not known, as where another member follows it. */
  firstRevision: Revision = 0;
  /** Why the standby does not get on; "" if it does. */
  problem = "";
  /** Of a whole store that is on its way. */
  readonly progress: Progress = { takenBytes: 0, wholeBytes: 0 };
  /** Codes and texts of failures since the last success. */
  private readonly failures = new LoggedReasons();
  /** Of the next store. An attempt that failed gets the same id, so that its remains are replaced. */
  private nextId: string;
  /** True once the log can say later that a promotion leaves revisions out. */
  private isPrepared = false;
  /** This member could not follow, and has passed the lead on. */
  private hasPassedOn = false;
  private readonly ended = new AbortController();

  constructor(private readonly deps: FollowerDeps) {
    this.nextId = newId(deps.random);
  }

  /** Never rejects. */
  async run(): Promise<void> {
    const { clock, source } = this.deps;
    while (!this.ended.signal.aborted) {
      if (!this.isOnDuty) {
        this.firstRevision = 0;
        this.problem = "";
        await pause(clock, lookMs);
        continue;
      }
      const duty = this.beginDuty();
      try {
        await this.follow(duty.signal);
      } catch (error) {
        if (this.ended.signal.aborted) return;
        source.leave?.();
        if (this.isOnDuty) this.noteFailure(error);
      } finally {
        duty.end();
      }
      await pause(clock, retryMs);
    }
  }

  close(): void {
    this.ended.abort();
  }

  /** Another object after the store was replaced. */
  private get standby(): Standby {
    return this.deps.member.access.standby;
  }

  private get isOnDuty(): boolean {
    const { cluster, memberId } = this.deps.member;
    return cluster.leader === memberId && this.standby.follows;
  }

  private get endpoints(): readonly string[] {
    return clientUrlsOf(this.deps.member);
  }

  /** The signal ends with this leadership, with a promotion, and with the member. */
  private beginDuty(): { readonly signal: AbortSignal; readonly end: () => void } {
    const over = new AbortController();
    const stop = this.deps.clock.every(lookMs, () => {
      if (!this.isOnDuty) over.abort();
    });
    return { signal: AbortSignal.any([over.signal, this.ended.signal]), end: stop };
  }

  private async follow(signal: AbortSignal): Promise<void> {
    const { member, source } = this.deps;
    await member.requests.linearize(ownServer);
    if (!this.isOnDuty) return;
    await this.takeLeftStore();
    if (this.standby.place.index === 0) await this.take(signal);
    await this.rememberNames();
    const { place, histories } = this.standby;
    const history = histories.at(-1)!.id;
    const { endpoints } = this;
    try {
      for await (const followed of source.follow({ ...place, history, endpoints }, signal)) {
        if (!this.isOnDuty) return;
        await this.apply(followed.entries);
        await this.rememberNames();
        this.noteSuccess(followed.revision);
        await this.confirm(followed);
        await this.prepare();
      }
    } catch (error) {
      if (!(error instanceof LogGone)) throw error;
      await this.take(signal);
    }
  }

  /**
   * A standby that was upgraded has a log of the last release. An empty entry of this one makes it sure that a promotion can leave revisions
   * out, also on a day on which a member is away.
   */
  private async prepare(): Promise<void> {
    if (this.isPrepared) return;
    try {
      await writePlace(this.deps.member, undefined, ownServer);
      this.isPrepared = true;
    } catch (error) {
      ignoreAnswer(error);
    }
  }

  /** In the store, for clients, for the next leader, and after a restart. */
  private async rememberNames(): Promise<void> {
    const { names, hasUrls } = this.deps.source;
    const { others } = this.standby;
    if ((hasUrls || others.length === 0) && others.join() !== names.join())
      await this.write([{ $case: "followedCluster", value: { endpoints: [...names] } }]);
  }

  /** The last release was upgraded while it filled its store. */
  private async takeLeftStore(): Promise<void> {
    const { member, random, logger, openLeftStore } = this.deps;
    const left = openLeftStore();
    if (left === undefined) return;
    if (this.standby.isPartial) {
      const { head, rest } = await headOf(left.answers());
      await this.write([{ $case: "storeCleared", value: {} }]);
      await new StoreTaker((steps) => this.write(steps), random).take(head, rest);
      logger.info(caller, "took over the store that the last release has left", {
        revision: member.header().revision,
      });
    }
    await left.remove();
  }

  /** Gets what the store lacks. Errors: those of the source, and if the two clusters are strangers. */
  private async take(signal: AbortSignal): Promise<void> {
    const { member, source, logger, random } = this.deps;
    const own = { timelines: this.standby.histories, revision: member.header().revision };
    const shared = commonPosition(own, await source.histories(signal));
    if (shared === undefined && own.revision > 1) throw strangers(own.timelines.length === 0);
    logger.info(caller, "taking over what is missing of the store", { of: source.names, ...shared });
    const { timeline: history = "", revision = own.revision } = shared ?? {};
    const { endpoints } = this;
    const lacking = await headOf(source.take({ history, revision, endpoints }, signal));
    // Both have compacted since their history parted. What this one has dropped, it needs as long as the first cluster has it.
    const isUsable = this.standby.compactedRevision <= Number(lacking.head.compactRevision);
    if (!isUsable) await lacking.rest[Symbol.asyncIterator]().return?.();
    const { head, rest } = isUsable
      ? lacking
      : await headOf(source.take({ history: "", revision: 0, endpoints }, signal));
    if (shared === undefined && own.timelines.length > 0) throw strangers(false);
    if (Number(head.fromRevision) === own.revision)
      await new StoreTaker((steps) => this.write(steps), random).take(head, rest);
    else await this.switchTo(head, rest, signal);
    if (this.standby.place.index === 0) throw new Error("the store has changed meanwhile");
    logger.info(caller, "took over the store", { revision: member.header().revision });
  }

  /** All members get the new store, and switch to it together. The old one serves until then. */
  private async switchTo(
    head: StandbyTakeHead,
    answers: AsyncIterable<StandbyTakeResponse>,
    signal: AbortSignal,
  ): Promise<void> {
    const { member, source, clock, random, openLog } = this.deps;
    const { stores, upkeep } = member;
    const id = this.nextId;
    const whole = new WholeStore({
      ...{ source, openLog, endpoints: this.endpoints, progress: this.progress },
      openOld: () => upkeep.openStore(),
      pauseAfter: async (error) => {
        source.leave?.();
        this.noteFailure(error);
        await pause(clock, retryMs);
      },
      noteArrival: () => {
        this.problem = "";
      },
    });
    try {
      await stores.make(id, (store) => whole.fill(store, head, answers, signal));
      await stores.offer(id);
      if (signal.aborted) return;
      await writePlace(
        member,
        { $case: "storeSwitched", value: { id, head: whole.newest } },
        ownServer,
      ).catch(ignoreAnswer);
      // The answer may come too late: a large store takes some seconds.
      while (this.standby.switchedTo !== id && !signal.aborted) await pause(clock, lookMs);
      this.nextId = newId(random);
      whole.endProgress();
      for await (const { entries } of whole.later()) {
        if (signal.aborted) return;
        await this.write(entries.map((value) => ({ $case: "followed", value })));
      }
    } finally {
      await whole.close();
    }
  }

  /** Errors: if the log of the standby has gone on without them, after a change of leader. */
  private async apply(entries: readonly FollowedEntry[]): Promise<void> {
    for (const { index, data } of entries) {
      if (storeEntryKind({ type: EntryType.Normal, data }) !== "newer") continue;
      throw new Error(`entry ${index} is of a newer release; upgrade the standby first`);
    }
    await this.write(entries.map((value) => ({ $case: "followed", value })));
    const last = entries.at(-1);
    if (last !== undefined && this.standby.place.index < Number(last.index))
      throw new Error(`entry ${last.index} did not get into the log of the standby`);
  }

  /** Resolves when all have an outcome. An error of the first cluster's log is one, too. */
  private async write(steps: readonly StandbyStep[]): Promise<void> {
    const { requests } = this.deps.member;
    const outcomes = steps.map((step) =>
      requests.propose(RequestField.Standby, StandbyEntry.encode({ step }).finish(), ownServer),
    );
    for (const outcome of outcomes) {
      try {
        await outcome;
      } catch (error) {
        ignoreAnswer(error);
      }
    }
  }

  /** Somebody at the first cluster waits until a revision is on the disks here. What is applied is on those of a majority. */
  private async confirm({ awaitedRevision }: Followed): Promise<void> {
    const { revision } = this.deps.member.header();
    if (awaitedRevision === 0 || revision < awaitedRevision) return;
    const history = this.standby.histories.at(-1)!.id;
    await this.deps.source.confirm?.({ history, revision: BigInt(revision), left: [] });
  }

  /** Each attempt asks another member, and an outage may last for days. So the log has each kind of failure once. */
  private noteFailure(error: unknown): void {
    const { logger, source } = this.deps;
    this.firstRevision = 0;
    this.problem = error instanceof Error ? error.message : String(error);
    const kind = error instanceof QuorateClientError ? `${error.code}` : this.problem;
    if (this.failures.isNew(kind))
      logger.warn(caller, "cannot follow the first cluster", { of: source.names, error: this.problem });
    if (
      !this.hasPassedOn &&
      (!source.isConfigured || error instanceof AuthError || error instanceof TlsError)
    )
      void this.passLeadOn();
  }

  /** This member lacks a flag, a user or a certificate that another one may have. */
  private async passLeadOn(): Promise<void> {
    const { member, logger } = this.deps;
    const { cluster, memberId } = member;
    const heir = cluster
      .members()
      .find(({ id, isLearner }) => id !== memberId && !isLearner && cluster.about(id).isActive);
    if (heir === undefined) return;
    this.hasPassedOn = true;
    const advice = "give all members of a standby the same --standby flags";
    logger.warn(caller, "passes the lead on, because this member cannot follow the first cluster", {
      to: heir.name,
      error: this.problem,
      advice,
    });
    await cluster.moveLeader(heir.id, ownServer).catch(() => {});
  }

  private noteSuccess(revision: Revision): void {
    this.firstRevision = revision;
    this.hasPassedOn = false;
    if (this.problem === "") return;
    this.problem = "";
    this.failures.forget();
    this.deps.logger.info(caller, "follows the first cluster again", { of: this.deps.source.names });
  }
}

/** What the log has answered to an entry is an outcome, also if it came too late. */
function ignoreAnswer(error: unknown): void {
  if (!(error instanceof StoreError)) throw error;
}

async function headOf(
  answers: AsyncIterable<StandbyTakeResponse>,
): Promise<{ readonly head: StandbyTakeHead; readonly rest: AsyncIterable<StandbyTakeResponse> }> {
  const iterator = answers[Symbol.asyncIterator]();
  const first = await iterator.next();
  const head = first.done === true ? undefined : first.value.head;
  if (head === undefined) throw new Error("the first cluster has sent no store");
  return { head, rest: { [Symbol.asyncIterator]: () => iterator } };
}

/**
 * A first cluster that was founded again, for example after it has lost its disks, must not empty its standby. One that was restored from
 * a backup still knows its histories.
 */
function strangers(isOwn: boolean): Error {
  const text = isOwn
    ? "this cluster has data of its own"
    : "the cluster there has other data than the one that this standby has followed, and the standby keeps its own";
  return new Error(`${text}; to follow it, start the standby with empty data directories`);
}
