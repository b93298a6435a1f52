/** Puts and gets at a fixed rate, each with its time and outcome. */
import type { KvClient, KvRequest } from "../clients/kv-client.js";
import { atRate } from "../clients/open-loop.js";
import type { Timed } from "./workload.js";

export interface Sample extends Timed {
  readonly request: KvRequest["kind"];
  readonly failed: boolean;
}

export interface TimedLoad {
  /** Names the client in the samples. */
  readonly name: string;
  readonly prefix: string;
  readonly perSecond: number;
  readonly lastsMs: number;
}

const keyCount = 100;
const value = "v".repeat(1_000);

/** Alternates puts and linearizable gets. Resolves when all have been answered or have timed out. */
export async function timeRequests(
  client: KvClient,
  { name, prefix, perSecond, lastsMs }: TimedLoad,
): Promise<readonly Sample[]> {
  const send = async (request: KvRequest): Promise<Sample> => {
    const startedMs = performance.now();
    const failed = (await client.ask(request)).kind !== "done";
    return { client: name, request: request.kind, startedMs, endedMs: performance.now(), failed };
  };
  const samples: Promise<Sample>[] = [];
  await atRate(perSecond, (perSecond * lastsMs) / 1_000, (at) => {
    const key = `${prefix}${(at >> 1) % keyCount}`;
    const sample = send(
      at % 2 === 0 ? { kind: "put", key, value } : { kind: "range", key, prefix: false, serializable: false },
    );
    // The result reports the error.
    sample.catch(() => undefined);
    samples.push(sample);
  });
  return Promise.all(samples);
}
