/** Runs disturbances against quorate and its two controls at the same time, so that a busy host slows all three alike. */
import { setTimeout as delay } from "node:timers/promises";
import type { ServerBinary } from "../../test/support/server-binary.js";
import type { Library } from "./client.js";
import { type Cluster, type Contender, type Login, restoreRoles, startCluster, user } from "./cluster.js";
import { type Disturbance, describeDisturbance } from "./disturbances.js";
import { JsonScript } from "./json-library.js";
import { judge, type Run, type Verdict } from "./judge.js";
import { clientPrograms, libraryIn } from "./libraries.js";
import { describeSuspects } from "./report.js";
import { Workload } from "./workload.js";

export interface Comparison {
  readonly binary: ServerBinary;
  readonly etcd: ServerBinary;
  readonly login: Login;
  /** In each direction between two members. */
  readonly linkDelayMs: number;
  /** For all members of all clusters. */
  readonly args: readonly string[];
  readonly log: (line: string) => void;
}

/** Calls start so long before a fault. */
const beforeMs = 1_000;
/** They continue so long after all members are healthy, because a proxy or a client may still avoid them. */
const afterMs = 2_000;
/** Only quorate gets this long to catch up. A control that is too slow hides a difference, but causes none. */
const settleMs = 20_000;
const controlSettleMs = 4_000;
/** Clients may fail to start on a busy host. */
const attemptsMax = 3;

/** Yields the verdict on each disturbance. */
export async function* compare(
  disturbances: readonly Disturbance[],
  comparison: Comparison,
): AsyncGenerator<Verdict & { readonly disturbance: Disturbance }> {
  const { binary, etcd, args, log } = comparison;
  const contenders: readonly Contender[] = [
    { name: "quorate", binary, args },
    { name: "no mitigation", binary, args: [...args, "--degraded-mitigation=false"] },
    { name: "etcd", binary: etcd, args },
  ];
  await using clusters = await startAll(contenders.map((one) => startCluster(one, comparison)));
  let runs = 0;
  for (const disturbance of disturbances) {
    const verdict = await judge(async (suspects) => {
      if (suspects.length > 0)
        log(`${describeDisturbance(disturbance)} again, for ${describeSuspects(suspects)}`);
      for (let attempt = 1; ; attempt++) {
        const run = await runOnce(clusters, disturbance, `${user}/${++runs}/`);
        if (!(run instanceof Error)) return run;
        if (attempt === attemptsMax) throw run;
        log(`the clients did not start: ${run.message}`);
      }
    });
    yield { ...verdict, disturbance };
  }
}

/** Each run has new clients and a new nginx, so that it inherits no loss. Returns the error if the clients did not start. */
async function runOnce(
  clusters: readonly Cluster[],
  disturbance: Disturbance,
  prefix: string,
): Promise<Run | Error> {
  await using programs = await startAll(
    Object.entries(clientPrograms).map(async ([name, start]) => {
      const program = await start();
      return { name, program, [Symbol.asyncDispose]: () => program.stop() };
    }),
  );
  const libraries = new Map<string, Library>(programs.map(({ name, program }) => [name, libraryIn(program)]));
  libraries.set("json", (access, signal) => new JsonScript(access, signal));
  await Promise.all(clusters.map(restoreRoles));
  await using workloads = await startAll(
    clusters.map((cluster) => Workload.create(cluster, libraries, prefix)),
  );
  try {
    await Promise.all(workloads.map((one) => one.connect()));
  } catch (error) {
    return error as Error;
  }
  for (const workload of workloads) workload.startCalls();
  if (disturbance.compacts) await Promise.all(workloads.map((one) => one.compact()));
  await delay(beforeMs);
  await Promise.all(workloads.map((one) => one.disturb(disturbance)));
  await delay(afterMs);
  const [ours, ...controls] = await Promise.all(
    workloads.map(
      async (one, at) => [one.cluster.name, await one.finish(at === 0 ? settleMs : controlSettleMs)] as const,
    ),
  );
  for (const { program } of programs) program.requireRunning();
  return { ours: ours![1], controls: new Map(controls) };
}

/** If one fails to start, the others are disposed of. */
async function startAll<Item extends AsyncDisposable>(
  starts: readonly Promise<Item>[],
): Promise<readonly Item[] & AsyncDisposable> {
  const results = await Promise.allSettled(starts);
  const items = results.flatMap((result) => (result.status === "fulfilled" ? [result.value] : []));
  const dispose = async (): Promise<void> =>
    void (await Promise.all(items.map((item) => item[Symbol.asyncDispose]())));
  const failure = results.find((result) => result.status === "rejected");
  if (failure === undefined) return Object.assign(items, { [Symbol.asyncDispose]: dispose });
  await dispose();
  throw failure.reason;
}
