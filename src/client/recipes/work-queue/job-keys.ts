/**
 * The keys of a work queue. Workers follow all keys below `state/`, which are small, and read a job only when they claim it.
 *
 *     mail/jobs/<id>            the job
 *     mail/state/open/<id>      exists with the job, and counts its failures. Its mod revision is the job's position in the queue
 *     mail/state/claims/<id>    on the lease of the worker that has the job. After a failure: on a lease that nobody renews
 *     mail/state/idle/<lease>   on the lease of a worker that waits for a job
 *
 * A worker has exactly one key, its idle key or a claim, and each of its transactions replaces that key if it is unchanged. So a
 * transaction can be sent again after a lost answer, and a late one does nothing.
 */

export type JobKeys = Readonly<Record<"jobs" | "state" | "open" | "claims" | "idle", string>>;

/** Returns the prefix of each kind of key. */
export function jobKeysOf(name: string): JobKeys {
  // As the server returns it: a lone surrogate has no UTF-8.
  const root = name.toWellFormed();
  const state = `${root}/state/`;
  return {
    jobs: `${root}/jobs/`,
    state,
    open: `${state}open/`,
    claims: `${state}claims/`,
    idle: `${state}idle/`,
  };
}

export function idleKeyOf(keys: JobKeys, { lease }: { readonly lease: bigint }): string {
  return keys.idle + lease.toString(16);
}
