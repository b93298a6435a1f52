/**
 * What a standby lacks of the store of the primary, when that one no longer has the next entry of its log. The leader of the standby
 * puts it into its log in parts: leases first, then the revisions in their order, and in the end all other records.
 */
import { copyBytes } from "../../base/bytes.js";
import type { StateRecords } from "../../base/state-records.js";
import type { StandbyTakeHead, TakenRecords, TakenRevisions } from "../../gen/quorate.js";
import type { AuthStore } from "../auth/auth-store.js";
import { decodeLease } from "../lease/lease.js";
import { type LeaseTable, leasePrefix } from "../lease/lease-table.js";
import type { MvccStore } from "../mvcc/store.js";
import { type Alarms, alarmPrefix } from "./alarms.js";
import { type UsageLimits, usageLimitsKey } from "./usage-limits.js";

/** The parts of the state that a standby has as the primary has them. */
export interface StandbyDeps {
  readonly records: StateRecords;
  readonly store: MvccStore;
  readonly leases: LeaseTable;
  readonly auth: AuthStore;
  readonly usage: UsageLimits;
  readonly alarms: Alarms;
}

/** The records of a store that a standby takes over: all but the members and what belongs to the log. */
export const takenPrefixes = [alarmPrefix, "auth/", leasePrefix, usageLimitsKey] as const;

export function copyRecords(
  { records, from, to, isExact }: TakenRecords,
  { leases, records: own }: Pick<StandbyDeps, "leases" | "records">,
): void {
  const wanted = new Set(records.map(({ key }) => key));
  for (const { key, value } of records) {
    if (key.startsWith(leasePrefix)) leases.copy(decodeLease(value));
    else own.setState(key, copyBytes(value));
  }
  if (!isExact) return;
  for (const prefix of takenPrefixes) {
    for (const [key, value] of own.listState(prefix)) {
      if (key < from || key > to || wanted.has(key)) continue;
      const lease = prefix === leasePrefix ? leases.find(decodeLease(value).id) : undefined;
      if (lease !== undefined) leases.remove(lease);
      else own.setState(key, undefined);
    }
  }
}

export function copyRevisions(
  { revisions, revision }: TakenRevisions,
  { store }: Pick<StandbyDeps, "store">,
): void {
  for (const { main, sub, tombstone, keyValue } of revisions)
    store.copy({ main: Number(main), sub, tombstone, keyValue });
  store.raise(Number(revision));
}

/** Everything is there. */
export function endTake(
  { revision, compactRevision }: StandbyTakeHead,
  { store, auth, usage, alarms }: StandbyDeps,
): void {
  store.raise(Number(revision));
  if (Number(compactRevision) > store.compactedRevision) store.compact(Number(compactRevision));
  auth.reload();
  usage.reload();
  alarms.reload();
}
