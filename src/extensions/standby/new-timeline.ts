/** A cluster that accepts writes after another one starts a timeline above every revision that clients may have seen there. */
import type { Revision } from "../../base/brand.js";
import { StoreError } from "../../base/etcd/errors.js";
import type { Logger } from "../../base/logger.js";
import type { Random } from "../../base/prng.js";
import { type Caller, withoutCancel } from "../../core/auth/caller.js";
import type { Clock } from "../../core/ports/clock.js";
import { firstUnusedRevision, type LastKnownRevision } from "../../core/timelines/first-revision.js";
import { unpromotedId } from "../../core/timelines/precedence.js";
import type { TimelineStarted } from "../../gen/quorate.js";
import { randomId } from "../../member/cluster/timelines.js";
import type { Member } from "../../member/contract.js";
import { standbyLimits } from "./limits.js";
import { clientUrlsOf, refusalError, writeRoleStep, writeSite, writeStep } from "./steps.js";

export interface TimelineDeps {
  readonly member: Member;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

/** Makes a standby or a demoted cluster the primary, on the new timeline `history`, well above the last known revision. */
export async function promoteWithGap(
  { member, clock }: TimelineDeps,
  history: string,
  known: LastKnownRevision,
  caller: Caller,
): Promise<void> {
  const firstRevision = BigInt(firstUnusedRevision(known, clock.nowMs()));
  const value = { history, firstRevision, isPractice: false };
  await writeRoleStep(member, { $case: "promotion", value }, caller);
}

/**
 * Records a promotion at a cluster that may accept writes, and then continues to. Errors: those of a promotion, and FailedPrecondition if it has
 * become a standby.
 */
export async function promoteByForce(
  deps: TimelineDeps,
  history: string,
  known: LastKnownRevision,
  caller: Caller,
): Promise<void> {
  const { member, clock } = deps;
  const isRecorded = (): boolean => member.access.standby.timelines.some(({ id }) => id === history);
  const firstRevision = BigInt(firstUnusedRevision(known, clock.nowMs()));
  const value = { history, firstRevision, divergedRevision: BigInt(Number.MAX_SAFE_INTEGER) };
  if (!member.access.standby.isReadOnly) await startTimeline(member, value, caller);
  // The fence may have demoted it just before that entry.
  if (!isRecorded() && member.access.standby.isDemoted) await promoteWithGap(deps, history, known, caller);
  if (!isRecorded())
    throw refusalError(
      "FailedPrecondition",
      "the role of this cluster has changed meanwhile; repeat the command",
    );
}

/**
 * The other side of a split brain discards its diverged writes, up to `revision`. Its clients come here, and must not see revisions fall.
 * So this primary continues above them, unless it is there already. Errors: InvalidArgument, and those of `Requests.propose`.
 */
export async function continueAbove(deps: TimelineDeps, revision: Revision, caller: Caller): Promise<void> {
  const { member, clock, random, logger } = deps;
  if (revision > standbyLimits.reportedRevisionMax)
    throw refusalError("InvalidArgument", `revision ${revision} is too large`);
  await member.requests.linearize(caller);
  if (member.access.standby.isReadOnly || member.header().revision > revision) return;
  const firstRevision = BigInt(firstUnusedRevision({ revision, ageMs: 0 }, clock.nowMs()));
  const history = unpromotedId(randomId(random));
  const value = { history, firstRevision, divergedRevision: BigInt(revision) };
  await startTimeline(member, value, caller);
  logger.warn("extras/standby", "started a new timeline above the diverged writes of the other cluster", {
    "diverged-revision": revision,
    revision: member.header().revision,
  });
}

async function startTimeline(member: Member, value: TimelineStarted, caller: Caller): Promise<void> {
  try {
    await writeSite(member, { $case: "timelineStarted", value }, caller);
  } catch (error) {
    if (!(error instanceof StoreError) || error.shown[0] !== "FailedPrecondition") throw error;
    await startTimelineByPause(member, value, caller);
  }
}

/**
 * The first entry of feature version 4 is rejected while a member is down, because its release is unknown. Two older entries have the same
 * effect: a pause as in a switchover, and a promotion. Writes are rejected between both, and the pause ends by itself if the second fails.
 */
async function startTimelineByPause(
  member: Member,
  { history, firstRevision }: TimelineStarted,
  caller: Caller,
): Promise<void> {
  const { timelines, relatedSites } = member.access.standby;
  const successors = relatedSites.at(-1)?.endpoints ?? clientUrlsOf(member);
  const pause = { successors, id: history, isFinal: false, atMs: 0n, ofHistory: timelines.at(-1)?.id ?? "" };
  await writeStep(member, { $case: "handOver", value: pause }, caller);
  await writeRoleStep(
    member,
    { $case: "promotion", value: { history, firstRevision, isPractice: false } },
    withoutCancel(caller),
  );
}
