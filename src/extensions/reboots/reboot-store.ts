/**
 * Changes of reboot groups in a store. A member uses its own store, and the commands and the dashboard use that of a cluster.
 */
import { pause } from "../../base/timers.js";
import { rebootLimits } from "./limits.js";
import type { Pair } from "./rules/group.js";
import type { Change } from "./rules/slots.js";

export interface RebootStore {
  /** Reads the newest state of all keys with this prefix. */
  read(prefix: string): Promise<readonly Pair[]>;
  /** Returns false, and has written nothing, if a key of `change.unchanged` has changed. */
  commit(change: Change): Promise<boolean>;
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
  plan: (pairs: readonly Pair[]) => Plan,
): Promise<Plan> {
  for (let attempt = 0; attempt < rebootLimits.attemptsMax; attempt++) {
    if (attempt > 0) await pause(Math.random() * pauseMsMax);
    const planned = plan(await store.read(prefix));
    if (planned.change === undefined || (await store.commit(planned.change))) return planned;
  }
  throw new ConflictError("others change this reboot group all the time; ask again");
}
