/** Ways to degrade a running member, whichever program it runs. Each returns the function that heals it. */
import { spawnSync } from "node:child_process";
import { setTimeout as delay } from "node:timers/promises";
import { TestProcess } from "../../test/support/processes/child-process.js";
import type { ProcessCluster } from "../../test/support/processes/process-cluster.js";
import type { Links, Route } from "./network/links.js";

export type Heal = () => Promise<void> | void;

/** Longer than any fault lasts. */
export const stalledSyncMs = 600_000;

/** Why `delaySyncs` cannot work on this machine; undefined if it can. */
export function straceRefusal(): string | undefined {
  // Attaching needs more privileges than tracing a child does.
  const script = "sleep 1 & strace -qq -e trace=none -p $!";
  const works = spawnSync("sh", ["-c", script]).status === 0;
  return works ? undefined : "disk faults need strace, and the permission to attach it to a process";
}

/**
 * Delays each `fsync` and `fdatasync` of a member. Unlike a preloaded library, strace also works for programs in Go. Our log meets the
 * delay up to a tick or 15 appends later than etcd's, and always from then on if it is above 10 ms (src/storage/wal/wal.ts).
 */
export async function delaySyncs(cluster: ProcessCluster, at: number, delayMs: number): Promise<Heal> {
  const syncs = "fsync,fdatasync";
  const tracer = new TestProcess("strace", [
    ...["--follow-forks", "--output=/dev/null", `--attach=${cluster.process(at).pid}`],
    ...[`--trace=${syncs}`, `--inject=${syncs}:delay_enter=${1_000 * delayMs}`],
  ]);
  await tracer.stderr.waitFor("that it has attached", (line) => line.includes("attached"));
  // The kernel resumes the delayed calls when the tracer is gone.
  return async () => void (await tracer.kill());
}

export function freeze(cluster: ProcessCluster, at: number): Heal {
  cluster.signal(at, "SIGSTOP");
  return () => cluster.signal(at, "SIGCONT");
}

/** Lets a member run for 10 ms in every 100 ms, like a container that has used up a CPU limit of a tenth of a core. */
export function starve(cluster: ProcessCluster, at: number): Heal {
  return intermittently(() => freeze(cluster, at), { onMs: 90, offMs: 10 });
}

/** Both directions between a member and each of its peers. */
export function routesOf(cluster: ProcessCluster, at: number): readonly Route[] {
  return cluster.others(at).flatMap((other): Route[] => [
    [at, other],
    [other, at],
  ]);
}

/** Delays all data between the members, in each direction. */
export function delayLinks(cluster: ProcessCluster, links: Links, delayMs: number): () => void {
  const routes = cluster.endpoints.flatMap((_, at) => routesOf(cluster, at));
  return links.impose({ routes, cut: false, delayMs, jitterMs: 0, lossRate: 0 });
}

export interface Rhythm {
  readonly onMs: number;
  readonly offMs: number;
}

/** Starts and heals a fault again and again. */
export function intermittently(begin: () => Promise<Heal> | Heal, { onMs, offMs }: Rhythm): Heal {
  const over = new AbortController();
  const wait = (ms: number) => delay(ms, undefined, { signal: over.signal }).catch(() => undefined);
  const loop = (async () => {
    while (!over.signal.aborted) {
      const heal = await begin();
      await wait(onMs);
      await heal();
      await wait(offMs);
    }
  })();
  // Healing reports the error.
  loop.catch(() => undefined);
  return () => {
    over.abort();
    return loop;
  };
}
