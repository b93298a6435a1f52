/** What a job of the wide table is, the clusters on which jobs run, and the sizes that a seed gives them. */
import { Dice } from "../../test/support/dice.js";
import type { Bench } from "../harness/measure.js";
import type { BenchCluster, Network } from "../harness/servers.js";

/** A new cluster of each server, which the jobs of the stage share. */
export interface Stage extends Network {
  readonly title: string;
  readonly members: number;
  /** The keys below `storePrefix`, each written by its own put. */
  readonly store: { readonly keys: number; readonly bytes: number };
  readonly password?: string;
  /** For jobs that take seconds. */
  readonly runsMax?: number;
}

export const storePrefix = "store/";
const someKeys = { keys: 1_000, bytes: 256 };

export const stages = {
  one: { title: "", members: 1, store: someKeys },
  small: { title: "", members: 1, store: someKeys },
  large: { title: "", members: 1, store: { keys: 100_000, bytes: 1_200 }, runsMax: 2 },
  three: { title: "three members with TLS", members: 3, security: "mutual-tls", store: someKeys },
  tls: { title: "with a client certificate", members: 1, security: "mutual-tls", store: someKeys },
  auth: { title: "with authentication", members: 1, store: someKeys, password: "benchmark" },
} as const satisfies Record<string, Stage>;
export type StageName = keyof typeof stages;

export interface Size {
  /** Repetitions, shared by the clients. */
  readonly count: number;
  readonly clients: number;
  /** Keys below the prefix, or in one request. */
  readonly keys: number;
  /** Of a value. */
  readonly bytes: number;
  readonly watches: number;
}

/** One run of a job on one cluster. */
export interface Run extends Size {
  readonly bench: Bench;
  readonly cluster: BenchCluster;
  readonly password: string | undefined;
  /** No other run has keys there. */
  readonly prefix: string;
  /** Empty, and removed after the run. */
  readonly directory: string;
  /** Returns the job's figure for `work`, in ms. CPU time is that of the members, or of the process `pid`. */
  timed(work: () => Promise<unknown>, pid?: number): Promise<number>;
}

export interface Job {
  readonly id: string;
  /** A name of `Size` in braces stands for its value. */
  readonly title: string;
  readonly stage: StageName;
  /** Before the seed changes them. `keys` and `bytes` default to those of the stage's store. */
  readonly size?: Partial<Size>;
  /** Default: the time that the job takes. Memory is not in the mean. */
  readonly figure?: "cpu" | "memory";
  /** The job shows what happens the first time, so it has one run. */
  readonly isOnce?: boolean;
  /** Its `count` requests are also shown as a rate. */
  readonly hasRate?: boolean;
  /** Returns the figure. Throws after a wrong or failed answer. */
  run(run: Run): Promise<number>;
  /** The same figure of a bare Node.js program. */
  readonly floor?: (run: Run) => Promise<number>;
}

/** A drawn size is at most this factor above or below the written one. So a transaction of about 100 puts stays within etcd's 128. */
const spread = 1.25;
const quickShare = 10;

export interface Draw {
  readonly seed: number;
  readonly quick: boolean;
}

/** Each job has its own random stream, so that `--only` does not change its sizes. A size of 1 stays 1. */
function drawn(name: string, written: Partial<Size>, { seed, quick }: Draw): Partial<Size> {
  const dice = Dice.of(seed, name);
  const shortened = (written.count ?? 1) > 1 ? "count" : "keys";
  return Object.fromEntries(
    Object.entries(written).map(([field, value]) => {
      const scaled =
        (value * spread ** dice.between(-1, 1)) / (quick && field === shortened ? quickShare : 1);
      return [field, Math.max(1, Math.round(scaled))];
    }),
  );
}

export function sizeOf({ id, stage, size = {} }: Pick<Job, "id" | "stage" | "size">, draw: Draw): Size {
  const store = drawn(`stage ${stage}`, stages[stage].store, draw);
  return { count: 1, clients: 1, keys: 1, bytes: 1, watches: 1, ...store, ...drawn(id, size, draw) };
}

export function titleOf({ title, stage, figure }: Job, size: Size): string {
  const text = Object.entries(size).reduce(
    (text, [field, value]) => text.replace(`{${field}}`, value.toLocaleString("en")),
    title,
  );
  return [text, stages[stage].title, figure === "cpu" ? "the members' CPU time" : ""]
    .filter(Boolean)
    .join(", ");
}

export function on(
  stage: StageName,
  id: string,
  title: string,
  run: Job["run"],
  size: Job["size"] = {},
): Job {
  return { id, stage, title, run, size };
}

/** A job on the small store, `count` times in each run, and the same job on the large store, once in each run. */
export function onBothStores(job: Omit<Job, "stage">, count: number): readonly Job[] {
  return [
    { ...job, id: `${job.id}-small`, stage: "small", size: { count }, title: `{count} × ${job.title}` },
    { ...job, id: `${job.id}-large`, stage: "large" },
  ];
}
