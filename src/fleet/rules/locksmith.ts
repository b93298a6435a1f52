/** The groups of Flatcar's locksmith. It has only a semaphore, and the machines follow no other rules. */

import type { Change } from "./change.js";
import {
  groupOfKey,
  locksmithKey,
  locksmithValue,
  type Pair,
  parseLocksmith,
  type Semaphore,
} from "./semaphore.js";

interface LocksmithGroup {
  /** "" for machines without a group. */
  readonly name: string;
  readonly semaphore: Semaphore;
  /** The revision of the last change; 0 if there is no semaphore yet. */
  readonly modRevision: number;
}

/** One slot, as locksmith creates it. */
const firstSemaphore: Semaphore = { slots: 1, holders: [] };

/** Errors: RebootDataError. */
export function readLocksmith(name: string, pairs: readonly Pair[]): LocksmithGroup {
  const pair = pairs.find(({ key }) => key === locksmithKey(name));
  if (pair === undefined) return { name, semaphore: firstSemaphore, modRevision: 0 };
  return { name, semaphore: parseLocksmith(pair.key, pair.value), modRevision: pair.modRevision };
}

/** Names of the groups in the store. */
export function locksmithGroups(pairs: readonly Pair[]): readonly string[] {
  return pairs
    .map(({ key }) => groupOfKey(key))
    .flatMap((known) => (known?.kind === "locksmith" ? [known.group] : []));
}

export function changeLocksmith({ name, modRevision }: LocksmithGroup, semaphore: Semaphore): Change {
  const key = locksmithKey(name);
  return { unchanged: [{ key, modRevision }], writes: [{ key, value: locksmithValue(semaphore) }] };
}
