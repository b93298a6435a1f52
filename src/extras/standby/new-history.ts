/** A cluster that begins to take writes beside one that may have taken them too gives out no revision that clients have seen there. */
import { StoreError } from "../../base/etcd/errors.js";
import type { Random } from "../../base/prng.js";
import type { Caller } from "../../core/auth/caller.js";
import type { Clock } from "../../core/ports/clock.js";
import { firstUnusedRevision, type LastKnown } from "../../core/timeline/first-revision.js";
import type { Member } from "../../member/contract.js";
import { newId, writePlace } from "./steps.js";

/**
 * Begins a history far behind the last known revision. Returns false if a member of this cluster has the last release, which would not
 * understand it. On the day of a loss, that must not keep a standby from taking over.
 */
export async function beginHistoryWithGap(
  { member, clock, random }: { readonly member: Member; readonly clock: Clock; readonly random: Random },
  known: LastKnown,
  caller: Caller,
): Promise<boolean> {
  const firstRevision = BigInt(firstUnusedRevision(known, clock.nowMs()));
  const value = { history: newId(random), firstRevision, isPractice: false };
  try {
    await writePlace(member, { $case: "promotion", value }, caller);
    return true;
  } catch (error) {
    if (error instanceof StoreError && error.shown[0] === "FailedPrecondition") return false;
    throw error;
  }
}
