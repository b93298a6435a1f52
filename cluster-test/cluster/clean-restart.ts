/** A stop that clients do not notice, if the machine lets the member end in time. */
import type { ProcessCluster } from "../../test/support/processes/process-cluster.js";

export interface CleanRestartOptions {
  /** Limit in ms for the time from the signal to the end of a process. */
  readonly exitMsMax: number;
  readonly log: (line: string) => void;
}

/** Stops a member with SIGTERM and starts it again. Resolves with the time in ms from the signal to the end of the process. */
export async function restartCleanly(
  cluster: ProcessCluster,
  at: number,
  { exitMsMax, log }: CleanRestartOptions,
): Promise<number> {
  const startedMs = performance.now();
  const { signal } = await cluster.stop(at);
  const tookMs = Math.round(performance.now() - startedMs);
  log(`${cluster.plan(at).name} ended after ${tookMs} ms`);
  if (signal !== "SIGTERM") throw new Error(`the member ended by ${signal}`);
  if (tookMs > exitMsMax) throw new Error(`the member took ${tookMs} ms to end`);
  cluster.restart(at);
  await cluster.healthy(at);
  return tookMs;
}
