/** The keys of the fleet in a store. A member uses its own store, and the client uses that of a cluster. */
import { pause } from "../base/timers.js";
import { rebootLimits } from "./limits.js";
import type { Change } from "./rules/change.js";
import type { Pair } from "./rules/semaphore.js";

export interface RebootStore {
  /** Reads the newest state of the keys with this prefix, at one revision. For `airlockPrefix`, it leaves out the records of instances. */
  read(prefix: string): Promise<readonly Pair[]>;
  /** Reads the first keys from `start` on and before `end`: at most `limit`, and at least one if there is any. All keys are in latin1. */
  page(start: string, end: string, limit: number): Promise<Page>;
  /** Returns false, and has written nothing, if a key of `change.unchanged` has changed. */
  commit(change: Change): Promise<boolean>;
}

export interface Page {
  readonly pairs: readonly Pair[];
  readonly more: boolean;
}

/** Others have changed the group during each attempt. */
export class ConflictError extends Error {
  override readonly name = "ConflictError";
}

/** Random pauses keep those who change the same group from meeting again and again. */
const pauseMsMax = 20;

/**
 * Reads, asks `plan` what to change, and writes that. If others have changed the same keys meanwhile, it begins again. Errors:
 * ConflictError, and those of `plan` and of the store.
 */
export async function changeStore<Plan extends { readonly change: Change | undefined }>(
  store: RebootStore,
  prefix: string,
  plan: (pairs: readonly Pair[]) => Plan | Promise<Plan>,
): Promise<Plan> {
  for (let attempt = 0; attempt < rebootLimits.attemptsMax; attempt++) {
    if (attempt > 0) await pause(Math.random() * pauseMsMax);
    const planned = await plan(await store.read(prefix));
    if (planned.change === undefined || (await store.commit(planned.change))) return planned;
  }
  throw new ConflictError("others change this reboot group all the time; ask again");
}
