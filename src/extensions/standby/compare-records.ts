/**
 * A change of users, roles or limits takes no revision, so timelines do not show whether a restore has lost it. Log positions would not
 * either: they also advance in an idle cluster. So a standby compares the records.
 *
 * Leases do not count. One with a key has a revision, and the loss of one without is its expiry.
 */
import { bytesToLatin1 } from "../../base/bytes.js";
import { usageLimitsKey } from "../../core/apply/usage-limits.js";
import { decodeRevision } from "../../core/auth/auth-store.js";
import { authRecords } from "../../core/auth/records.js";
import { commonPosition, endOf, type History } from "../../core/timelines/timelines.js";
import type { StoreRecord } from "../../gen/quorate.js";

export interface StoreState extends History {
  readonly records: readonly StoreRecord[];
}

const { enabled, users, roles } = authRecords;

/** True if `theirs` may lack changes of the related store `own`. Also true if they differ, and nothing shows which one is newer. */
export function mayLackChanges(theirs: StoreState, own: StoreState): boolean {
  const lacks = (prefix: string): boolean => hasOthers(own, theirs, prefix);
  // The own store may have deleted what only they have.
  const differs = (prefix: string): boolean => lacks(prefix) || hasOthers(theirs, own, prefix);
  const lead = authRevisionOf(theirs) - authRevisionOf(own);
  if (lead < 0 || (lead === 0 && (lacks(enabled) || differs(users) || differs(roles)))) return true;
  // One more revision on the shared timeline shows that they have all of it that the own store has.
  const common = commonPosition(own, theirs.timelines)!;
  const shared = theirs.timelines.find(({ id }) => id === common.timeline)!;
  return (
    endOf(shared) === common.revision && ([enabled, users, roles].some(lacks) || differs(usageLimitsKey))
  );
}

/** True if `one` has a value under `prefix` that `other` lacks. */
function hasOthers(one: StoreState, other: StoreState, prefix: string): boolean {
  const values = new Set(valuesOf(other, prefix));
  return valuesOf(one, prefix).some((value) => !values.has(value));
}

/** The values of the records under `prefix`. Their keys are left out, because a restore changes them. */
function valuesOf({ records }: StoreState, prefix: string): string[] {
  return records.filter(({ key }) => key.startsWith(prefix)).map(({ value }) => bytesToLatin1(value));
}

function authRevisionOf({ records }: StoreState): number {
  return decodeRevision(records.find(({ key }) => key === authRecords.revision)?.value);
}
