/**
 * A primary of c430cf51 does not continue above the loser of a split brain. But it starts a timeline above all revisions so far when it
 * resumes, so the loser demotes it and lets it resume. If the second call fails, repeating `standby follow` completes it.
 */
import type { QuorateClient } from "../../../client/client.js";
import type { StandbyStatusResponse } from "../../../gen/quorate.js";

/** `diverged`: the loser's last revision, if the primary with this status lacks it. That release reports no time. */
export function ignoresDiverged(
  { role, nowMs, header }: StandbyStatusResponse,
  diverged: bigint | undefined,
): boolean {
  return role === "active" && nowMs === 0n && diverged !== undefined && diverged >= (header?.revision ?? 0n);
}

/** `loser`: the client URLs of this cluster. */
export async function startTimelineByResume(
  primary: QuorateClient,
  loser: readonly string[],
  timeoutMs: number,
): Promise<void> {
  await primary.standby.handOver(loser, { timeoutMs });
  await primary.standby.handOver([], { force: true, timeoutMs });
}
