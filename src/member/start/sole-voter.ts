/**
 * An old volume can be from a time when its member was the only voter, as after `member force`. It then elects itself, and has no peer that
 * could object. So a member that starts as the only voter asks those in its flags, for as long as it stays the only one.
 */
import type { Clock } from "../../core/ports/clock.js";
import type { ClusterDirectory } from "../../core/ports/peer-rpcs.js";
import { RolledBackError } from "../../core/raft/follower-log.js";
import { formatId } from "../ids.js";
import type { RunningMember } from "../member.js";
import { pause } from "../pause.js";
import { type SurveyOptions, type SurveyPorts, survey, surveyIntervalMs } from "./survey.js";

/** Resolves when there are other voters, or can be none. Errors: RolledBackError; Stopped. */
export async function watchSoleVoter(
  member: RunningMember,
  options: SurveyOptions,
  ports: SurveyPorts & { readonly clock: Clock },
): Promise<void> {
  const isAlone = () =>
    member.cluster.members().every(({ id, isLearner }) => isLearner || id === member.memberId);
  while (options.initialMembers.length > 1 && isAlone()) {
    const heard = await survey(options, ports);
    // A learner may have applied its promotion before this member.
    await member.ready();
    if (!isAlone()) return;
    for (const answer of heard) if (answer.kind === "member") checkVoters(member, answer.directory);
    await pause(ports.clock, surveyIntervalMs);
  }
}

/** Every other voter of its log's past has been removed. So one that has not is of a future that this member has lost. */
export function checkVoters(
  { memberId, parts }: RunningMember,
  { origin, members, removed }: ClusterDirectory,
): void {
  const own = parts.identity.origin;
  if (origin?.dataIds[formatId(memberId)] !== own.dataId) return;
  const { membership } = parts.core.state;
  // Forced ids have no order. But the cluster that this member has left by force lacks the removals of that force.
  const isForcedLater =
    origin.forcedId !== "" && membership.removedIds().every((id) => removed?.includes(id));
  if (origin.forcedId !== own.forcedId && !isForcedLater) return;
  const later = members.find(
    ({ id, isLearner }) => !isLearner && id !== memberId && !membership.isRemoved(id),
  );
  if (later !== undefined)
    throw new RolledBackError(
      `this member is the only voter in its log, but ${later.name} has become one since`,
    );
}
