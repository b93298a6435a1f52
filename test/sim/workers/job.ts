/** What a worker gets for each run. */
import type { Fault, Overrides } from "../options.js";

export interface Job {
  readonly seed: number;
  readonly overrides: Overrides;
  /** Run the seed twice and compare the traces. */
  readonly twice: boolean;
}

/** A job as it is sent. The faults are a list, because a Set cannot be sent to another process. */
export type SentJob = Omit<Job, "overrides"> & {
  readonly overrides: Omit<Overrides, "faults"> & { readonly faults?: readonly Fault[] | undefined };
};

export function sentJob({ overrides, ...job }: Job): SentJob {
  const { faults, ...others } = overrides;
  return { ...job, overrides: faults === undefined ? others : { ...others, faults: [...faults] } };
}

export function receivedJob({ overrides, ...job }: SentJob): Job {
  const { faults, ...others } = overrides;
  return { ...job, overrides: faults === undefined ? others : { ...others, faults: new Set(faults) } };
}
