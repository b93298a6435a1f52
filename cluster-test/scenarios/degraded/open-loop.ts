/** Load in an open loop: each request starts on schedule, however long the earlier ones take. A closed loop would hide an outage. */
import { setTimeout as delay } from "node:timers/promises";
import type { KvClient, KvRequest } from "../../clients/kv-client.js";
import type { Timed } from "../../workloads/workload.js";

export interface Sample extends Timed {
  readonly request: KvRequest["kind"];
  readonly failed: boolean;
}

export interface OpenLoop {
  /** Names the client in the samples. */
  readonly name: string;
  readonly prefix: string;
  readonly perSecond: number;
  readonly lastsMs: number;
}

const keyCount = 100;
const value = "v".repeat(1_000);

/** Alternates puts and linearizable gets. Resolves when all have been answered or have timed out. */
export async function runOpenLoop(
  client: KvClient,
  { name, prefix, perSecond, lastsMs }: OpenLoop,
): Promise<readonly Sample[]> {
  const send = async (request: KvRequest): Promise<Sample> => {
    const startedMs = performance.now();
    const failed = (await client.ask(request)).kind !== "done";
    return { client: name, request: request.kind, startedMs, endedMs: performance.now(), failed };
  };
  const beganMs = performance.now();
  const samples: Promise<Sample>[] = [];
  for (let at = 0; at < (perSecond * lastsMs) / 1_000; at++) {
    const earlyMs = beganMs + (1_000 * at) / perSecond - performance.now();
    if (earlyMs > 0) await delay(earlyMs);
    const key = `${prefix}${(at >> 1) % keyCount}`;
    const sample = send(
      at % 2 === 0 ? { kind: "put", key, value } : { kind: "range", key, prefix: false, serializable: false },
    );
    // The result reports the error.
    sample.catch(() => undefined);
    samples.push(sample);
  }
  return Promise.all(samples);
}
