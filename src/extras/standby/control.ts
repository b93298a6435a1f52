/** What operators ask a cluster with a second place: how far it is, to take the place of the other one, and to follow it. */
import type { Index, Revision } from "../../base/brand.js";
import { StoreError } from "../../base/etcd/errors.js";
import type { Random } from "../../base/prng.js";
import type { QuorateClient } from "../../client/client.js";
import { GrpcCode, isClientError, QuorateClientError } from "../../client/errors.js";
import { writesElsewhere } from "../../core/apply/elsewhere.js";
import type { Caller } from "../../core/auth/caller.js";
import type { Clock } from "../../core/ports/clock.js";
import type { LastKnown } from "../../core/timeline/first-revision.js";
import { commonPosition } from "../../core/timeline/history.js";
import {
  type StandbyBeginRequest,
  type StandbyBeginResponse,
  StandbyDefinition,
  type StandbyPromoteRequest,
  type StandbyPromoteResponse,
  type StandbyStatusResponse,
} from "../../gen/quorate.js";
import type { Member } from "../../member/contract.js";
import { pause } from "../../member/pause.js";
import { administration } from "../../net/api/call-row.js";
import { generatedHeader } from "../../net/api/header.js";
import { type ServiceMethod, unary } from "../../net/api/service.js";
import type { TroubleKind } from "../../net/api/troubles.js";
import type { FirstCluster } from "./first-cluster.js";
import type { Follower } from "./follower.js";
import { standbyLimits } from "./limits.js";
import { beginHistoryWithGap } from "./new-history.js";
import type { Opening } from "./opening.js";
import type { StandbyPorts } from "./ports.js";
import type { Rivals } from "./rivals.js";
import { ClusterSource, type Source } from "./source.js";
import { beginToFollow, clientUrlsOf, newId, refused, writePlace, writeStep } from "./steps.js";

const lookMs = 10;
const retryMs = 1_000;
/** For each question to the other cluster. */
const answerMsMax = 3_000;

export interface StandbyControlDeps extends Pick<StandbyPorts, "connect" | "findFile"> {
  readonly member: Member;
  readonly clock: Clock;
  readonly random: Random;
  readonly first: FirstCluster;
  readonly follower: Follower;
  readonly opening: Pick<Opening, "problem">;
  readonly rivals: Rivals;
  readonly source: Source;
}

export class StandbyControl {
  private isClosed = false;

  constructor(private readonly deps: StandbyControlDeps) {}

  get methods(): readonly ServiceMethod[] {
    const { member } = this.deps;
    return [
      unary(StandbyDefinition, "standbyStatus", {
        json: ["standby/status"],
        // The other cluster asks too, and may have no user here.
        needs: { voter: false, caller: "anyone" },
        logged: "refusals",
        handle: async (_request, { identity }) => {
          const status = this.status();
          const isStranger = member.access.auth.enabled && identity.kind === "anonymous";
          return isStranger ? withoutAddresses(status) : status;
        },
      }),
      unary(StandbyDefinition, "standbyPromote", {
        json: ["standby/promote"],
        ...administration,
        limited: false,
        handle: (request, caller) => this.promote(request, caller),
      }),
      unary(StandbyDefinition, "standbyBegin", {
        json: ["standby/begin"],
        ...administration,
        limited: false,
        handle: (request, caller) => this.begin(request, caller),
      }),
    ];
  }

  close(): void {
    this.isClosed = true;
  }

  /** How old the state is, and how many revisions it lacks, as far as this member knows. */
  lag(): { readonly ageMs: number; readonly behind: number } {
    const { member, clock, follower } = this.deps;
    const { role } = member.access.standby;
    if (role.kind !== "following" && role.kind !== "taking") return { ageMs: 0, behind: 0 };
    return {
      // Without any data, it is as old as the wait for them.
      ageMs: Math.max(0, clock.nowMs() - (role.place.timeMs || role.begunMs)),
      behind: Math.max(0, follower.firstRevision - member.header().revision),
    };
  }

  /** For the status of a member. */
  troubles(): readonly TroubleKind[] {
    const { role, others: endpoints, problem, timeMs, ageMs, givenUp } = this.status();
    const saved: TroubleKind[] =
      givenUp === undefined
        ? []
        : [{ $case: "saved", value: { file: givenUp.file, count: Number(givenUp.count) } }];
    if (role === "handed over") return [{ $case: "successor", value: { endpoints, state: "" } }, ...saved];
    if (role !== "standby") {
      const { first, rivals } = this.deps;
      const flag: TroubleKind[] = problem === "" ? [] : [{ $case: "flag", value: problem }];
      return [...rivals.troubles(), ...first.troubles(), ...saved, ...flag];
    }
    const age = timeMs === 0n ? "no data yet" : `${(Number(ageMs) / 1_000).toFixed(1)} s behind`;
    const state = problem === "" ? age : `${age}, ${problem}`;
    return [{ $case: "following", value: { endpoints, state } }, ...saved];
  }

  private status(): StandbyStatusResponse {
    const { member, first, follower, opening, rivals } = this.deps;
    const { standby } = member.access;
    const { follows, isHandedOver, histories, others, place, givenUp } = standby;
    const file = givenUp && this.deps.findFile(givenUp.file);
    return {
      header: generatedHeader(member),
      role: follows ? "standby" : isHandedOver ? "handed over" : "active",
      histories: [...histories],
      others: [...others],
      timeMs: BigInt(place.timeMs),
      firstRevision: BigInt(follower.firstRevision),
      problem: follower.problem || opening.problem,
      readers: first.standbys(),
      ageMs: BigInt(this.lag().ageMs),
      takenBytes: BigInt(follower.progress.takenBytes),
      wholeBytes: BigInt(follower.progress.wholeBytes),
      givenUp: file === undefined ? undefined : { ...givenUp!, file },
      rivals: [...rivals.urls],
    };
  }

  private async promote(
    { afterLastWrite, isPractice }: StandbyPromoteRequest,
    caller: Caller,
  ): Promise<StandbyPromoteResponse> {
    const { member, random } = this.deps;
    await member.requests.linearize(caller);
    const { role, histories } = member.access.standby;
    if (role.kind === "taking") throw refused("FailedPrecondition", "this standby has no whole store yet");
    if (role.kind !== "following") {
      // Somebody else has typed it too, or the answer was lost.
      if (wasPromoted(histories)) return this.promoted(true);
      throw refused(
        "FailedPrecondition",
        "this cluster follows no other one, so there is nothing to promote",
      );
    }
    if (isPractice) return this.practise(caller);
    const hasAll = afterLastWrite && (await this.takeLastWrite(caller));
    if (afterLastWrite && !hasAll) return this.promoted(true);
    if (hasAll || !(await beginHistoryWithGap(this.deps, this.lastKnown, caller))) {
      const value = { history: newId(random), firstRevision: 0n, isPractice: false };
      await writeStep(member, { $case: "promotion", value }, caller);
    }
    return this.promoted(false);
  }

  /** The first cluster goes on with its other standbys, and forgets this one. */
  private async practise(caller: Caller): Promise<StandbyPromoteResponse> {
    const { member, source, random } = this.deps;
    const { histories, place } = member.access.standby;
    const left = clientUrlsOf(member);
    const value = { history: newId(random), firstRevision: 0n, isPractice: true };
    // First, as long as the line is in use.
    await source.confirm?.({ history: histories.at(-1)?.id ?? "", revision: 0n, left }).catch(() => {});
    await writePlace(member, { $case: "promotion", value }, caller);
    const { header } = this.promoted(false);
    return { header, revision: header!.revision, timeMs: BigInt(place.timeMs), wasPromoted: false };
  }

  private get lastKnown(): LastKnown {
    const { member, follower } = this.deps;
    return {
      revision: Math.max(member.header().revision, follower.firstRevision),
      ageMs: this.lag().ageMs,
    };
  }

  private promoted(wasPromoted: boolean): StandbyPromoteResponse {
    const { member } = this.deps;
    const ended = member.access.standby.histories.at(-2);
    return {
      header: generatedHeader(member),
      revision: ended?.lastRevision ?? 0n,
      timeMs: ended?.endedMs ?? 0n,
      wasPromoted,
    };
  }

  /**
   * 1. The first cluster ends its writes for some seconds. 2. This one takes the last of them. 3. The first cluster ends its writes for good,
   * and only then this one begins. So never both take writes, and those of the first cluster come back by themselves if anything fails
   * before the third step. Returns false if another call has promoted this cluster meanwhile. Errors: FailedPrecondition.
   */
  private async takeLastWrite(caller: Caller): Promise<boolean> {
    const { member, source, random } = this.deps;
    if (!(source instanceof ClusterSource))
      throw refused("FailedPrecondition", "a cluster that is followed by its backups cannot end its writes");
    const successors = clientUrlsOf(member);
    const id = newId(random);
    const first = await source.openFirst().catch((error: Error) => {
      throw refused("FailedPrecondition", error.message);
    });
    try {
      await this.checkNear(first);
    } catch (error) {
      await first.close();
      // Nothing has changed yet.
      throw error instanceof StoreError ? error : refused("FailedPrecondition", (error as Error).message);
    }
    try {
      const timeoutMs = answerMsMax;
      const { index } = await first.standby.handOver(successors, { id, timeoutMs });
      await this.awaitEntry(Number(index), caller);
      await first.standby.handOver(successors, { id, isFinal: true, timeoutMs });
      return true;
    } catch (error) {
      if (!member.access.standby.follows) return false;
      await this.takeBack(first, id);
      const { message } = error as Error;
      const text =
        "the change was given up, and the first cluster takes writes again, at the latest when it can be reached";
      throw refused("FailedPrecondition", `${text}: ${message}`);
    } finally {
      await first.close();
    }
  }

  /** The first cluster must not wait long for this one. Any member can be asked, also one that does not follow itself. */
  private async checkNear(first: QuorateClient): Promise<void> {
    const { member, follower } = this.deps;
    const { header } = await first.standby.status({ timeoutMs: answerMsMax });
    const { ageMs } = this.lag();
    const behind = Math.max(0, Number(header?.revision ?? 0n) - member.header().revision);
    if (ageMs <= standbyLimits.nearMsMax && behind <= standbyLimits.nearRevisionsMax) return;
    const reason = follower.problem === "" ? "" : `: ${follower.problem}`;
    const text = `this standby is ${(ageMs / 1_000).toFixed(1)} s and ${behind} revisions behind, which is too much for a planned change`;
    throw refused("FailedPrecondition", `${text}; the first cluster still takes writes${reason}`);
  }

  private async awaitEntry(index: Index, { untilMs }: Caller): Promise<void> {
    const { member, clock } = this.deps;
    const limitMs = Math.min(untilMs, clock.monotonicMs() + answerMsMax);
    while (member.access.standby.place.index < index) {
      if (clock.monotonicMs() > limitMs) throw new Error("the last write did not arrive in time");
      await pause(clock, lookMs);
    }
  }

  /**
   * The first cluster takes writes again. This one has not been promoted, and never is for the same `id`. If the line is dead, a hand-over that
   * is not final ends by itself; the other kind ends when the line works again.
   */
  private async takeBack(first: QuorateClient, id: string): Promise<void> {
    const timeoutMs = answerMsMax;
    try {
      await first.standby.handOver([], { id, timeoutMs });
    } catch (error) {
      if (!isClientError(error, GrpcCode.FailedPrecondition)) void this.takeBackLater(id);
    }
  }

  private async takeBackLater(id: string): Promise<void> {
    const { member, clock, source } = this.deps;
    while (member.access.standby.follows && !this.isClosed) {
      await pause(clock, retryMs);
      try {
        const first = await (source as ClusterSource).openFirst();
        await first.standby.handOver([], { id, timeoutMs: answerMsMax }).finally(() => first.close());
        return;
      } catch (error) {
        if (isClientError(error, GrpcCode.FailedPrecondition)) return;
      }
    }
  }

  private async begin({ endpoints }: StandbyBeginRequest, caller: Caller): Promise<StandbyBeginResponse> {
    const { member, clock, connect } = this.deps;
    if (endpoints.length === 0)
      throw refused("InvalidArgument", "name the client URLs of a cluster to follow");
    await member.requests.linearize(caller);
    const other = connect(endpoints);
    try {
      const timeoutMs = answerMsMax;
      const { role, histories, others } = await other.standby.status({ timeoutMs });
      if (role === "standby") throw writesElsewhere({ others, follows: true });
      const { standby } = member.access;
      const isSame = !standby.isClosed && histories.at(-1)?.id === standby.histories.at(-1)?.id;
      if (isSame && histories.length > 0) throw refused("InvalidArgument", "a cluster cannot follow itself");
      const own = { timelines: standby.histories, revision: member.header().revision as Revision };
      if (own.revision > 1 && commonPosition(own, histories) === undefined)
        throw refused(
          "FailedPrecondition",
          "both clusters have data of their own; a standby of another cluster begins with empty data directories",
        );
      await beginToFollow({ member, clock }, { endpoints, theirs: histories }, caller);
      // It had handed over to this cluster, which is now its standby.
      const urls = clientUrlsOf(member);
      if (role === "handed over" && others.some((url) => urls.includes(url)))
        await other.standby.handOver([], { timeoutMs });
      return { header: generatedHeader(member) };
    } catch (error) {
      if (!(error instanceof QuorateClientError)) throw error;
      throw refused("FailedPrecondition", `the cluster at ${endpoints.join(",")}: ${error.message}`);
    } finally {
      await other.close();
    }
  }
}

/** For those who have no user here. */
function withoutAddresses(status: StandbyStatusResponse): StandbyStatusResponse {
  return { ...status, others: [], problem: "", readers: [], givenUp: undefined, rivals: [] };
}

/** A restored cluster has no time at the end of its earlier history. */
function wasPromoted(histories: readonly { readonly endedMs: bigint }[]): boolean {
  return (histories.at(-2)?.endedMs ?? 0n) !== 0n;
}
