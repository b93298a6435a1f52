/** A cluster that accepts writes after another one starts a timeline above every revision that clients may have seen there. */
import type { Revision } from "../../base/brand.js";
import { refusalError } from "../../base/etcd/errors.js";
import type { Logger } from "../../base/logger.js";
import type { Random } from "../../base/prng.js";
import type { Caller } from "../../core/auth/caller.js";
import type { Clock } from "../../core/ports/clock.js";
import {
  firstUnusedRevision,
  firstUnusedTerm,
  type LastKnownRevision,
} from "../../core/timelines/first-revision.js";
import { unpromotedId } from "../../core/timelines/precedence.js";
import type { TimelineStarted } from "../../gen/quorate.js";
import { randomId } from "../../member/cluster/timelines.js";
import type { Member } from "../../member/contract.js";
import { standbyLimits } from "./limits.js";
import { writeRoleStep, writeSite } from "./steps.js";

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
  await member.cluster.raiseTerm(firstUnusedTerm(clock.nowMs()));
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
  if (!member.access.standby.isReadOnly) await startTimeline(deps, value, caller);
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
  await startTimeline(deps, value, caller);
  logger.warn("extras/standby", "started a new timeline above the diverged writes of the other cluster", {
    "diverged-revision": revision,
    revision: member.header().revision,
  });
}

async function startTimeline(
  { member, clock }: TimelineDeps,
  value: TimelineStarted,
  caller: Caller,
): Promise<void> {
  await member.cluster.raiseTerm(firstUnusedTerm(clock.nowMs()));
  await writeSite(member, { $case: "timelineStarted", value }, caller);
}
