/**
 * Judges how well the controllers keep their lead. A controller renews its Lease every 2 s. If that fails for 10 s it exits, and
 * its successor must wait until the Lease is 15 s old. These are the defaults of Kubernetes.
 */

export interface Renewal {
  /** Each process of a controller has another name. */
  readonly holder: string;
  readonly atMs: number;
}

export interface LeadHistory {
  /** Oldest first. The last one is from the end of the day. */
  readonly renewals: readonly Renewal[];
  /** How often the controller has ended by itself. */
  readonly exits: number;
}

export interface LeadFigures {
  /** How often the controller gave up its lead. */
  readonly losses: number;
  /** The longest time between two renewals. After a loss, it includes all the time without a leader. */
  readonly longestGapMs: number;
}

/**
 * A renewal that is under way when the store's leader dies gets no answer. The controller gives the request up after 5 s, and
 * tries again 2 s later. With either server, it is chance whether a day has such a renewal.
 */
export const gapToleranceMs = 5_000 + 2_000;

export function leadFigures({ renewals, exits }: LeadHistory): LeadFigures {
  if (renewals.length < 2) throw new Error("a controller has never renewed its Lease");
  const steps = renewals.slice(1).map((next, at) => ({
    gapMs: next.atMs - renewals[at]!.atMs,
    isTakeover: next.holder !== renewals[at]!.holder,
  }));
  return {
    losses: Math.max(exits, steps.filter(({ isTakeover }) => isTakeover).length),
    longestGapMs: Math.max(...steps.map(({ gapMs }) => gapMs)),
  };
}

/** Throws if `controller` gave up its lead more often than with etcd, or for longer. */
export function checkLead(controller: string, ours: LeadFigures, etcd: LeadFigures): void {
  if (ours.losses > etcd.losses)
    throw new Error(`${controller} gave up its lead more often: ${ours.losses}, with etcd ${etcd.losses}`);
  if (ours.longestGapMs > etcd.longestGapMs + gapToleranceMs)
    throw new Error(
      `${controller} did not renew its Lease for ${ours.longestGapMs} ms, with etcd for ${etcd.longestGapMs} ms`,
    );
}
