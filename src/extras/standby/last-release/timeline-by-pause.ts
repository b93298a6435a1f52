/**
 * Members of c430cf51 lack the entry by which a running primary starts a timeline. Two entries that they know have the same effect: a
 * pause as in a switchover, and a promotion. Writes are rejected between both, and the pause ends by itself if the second one fails.
 */
import type { Caller } from "../../../core/auth/caller.js";
import type { TimelineStarted } from "../../../gen/quorate.js";
import type { Member } from "../../../member/contract.js";
import { clientUrlsOf, writePlace, writeStep } from "../steps.js";

export async function startTimelineByPause(
  member: Member,
  { history, firstRevision }: TimelineStarted,
  caller: Caller,
): Promise<void> {
  const { histories, relatives } = member.access.standby;
  const successors = relatives.at(-1)?.endpoints ?? clientUrlsOf(member);
  const pause = { successors, id: history, isFinal: false, atMs: 0n, ofHistory: histories.at(-1)?.id ?? "" };
  await writeStep(member, { $case: "handOver", value: pause }, caller);
  await writePlace(
    member,
    { $case: "promotion", value: { history, firstRevision, isPractice: false } },
    caller,
  );
}
