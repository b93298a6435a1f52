/** Rows of stores that are larger than the memory of their member. Only `--only` chooses them: each store is written first. */

import type { Target } from "../report/metrics.js";
import type { RowBase } from "./row.js";

export interface LargeRow extends RowBase {
  readonly kind: "large";
  readonly gigabytes: number;
  readonly valueBytes: number;
  /** A restart until the first read; the hash of all keys; `snapshot save`; a learner, until it has all keys. */
  readonly task: "restart" | "hash" | "save" | "join";
}

const tasks = {
  restart: "restart until the first read",
  hash: "hash of all keys",
  save: "snapshot save",
  join: "new learner until it has all keys",
} as const;
const values = [
  { name: "1 MB", bytes: 1_000_000 },
  { name: "10 KB", bytes: 10_000 },
] as const;
const noSlower: readonly Target[] = [{ metric: "duration", bound: 1 }];

export const largeRows: readonly LargeRow[] = [1, 4, 16, 40].flatMap((gigabytes) =>
  values.flatMap(({ name, bytes }) =>
    (Object.keys(tasks) as (keyof typeof tasks)[]).map((task) => ({
      ...({ kind: "large", gigabytes, valueBytes: bytes, task, targets: noSlower } as const),
      id: `large-${gigabytes}g-${name.replace(" ", "").toLowerCase()}-${task}`,
      title: `${tasks[task]}, ${gigabytes} GB of ${name}`,
    })),
  ),
);

/** What happens to the store of a very large Kubernetes cluster, whose pods have 10 KB, while pods change and three API servers watch them. */
export interface PhaseRow extends RowBase {
  readonly kind: "phase";
  readonly pods: number;
  readonly phase: keyof typeof phases;
}

const phases = {
  steady: "steady load",
  list: "list in pages of 10,000",
  unpaged: "three unpaged lists at once",
  compact: "compaction",
  save: "snapshot save",
} as const;

/** A gRPC message has at most 2 GiB. */
const unpagedPodsMax = 200_000;

function phasesOf(pods: number): readonly PhaseRow["phase"][] {
  const all = Object.keys(phases) as PhaseRow["phase"][];
  return all.filter((phase) => phase !== "unpaged" || pods <= unpagedPodsMax);
}

export const phaseRows: readonly PhaseRow[] = [30_000, 150_000, 1_500_000].flatMap((pods) =>
  phasesOf(pods).map((phase) => ({
    ...({ kind: "phase", pods, phase } as const),
    id: `pods-${pods / 1_000}k-${phase}`,
    title: `${phases[phase]}, ${pods.toLocaleString("en")} pods of 10 KB`,
    targets: [
      { metric: phase === "steady" ? "serverCpu" : "duration", bound: 1 },
      { metric: "p99", bound: 1 },
    ],
  })),
);
