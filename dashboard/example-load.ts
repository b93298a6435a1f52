/** An hour of samples as a member sends them, for pictures. */
import type { Sample } from "./src/overview/load-sample.js";

const samples = 360;
const intervalMs = 10_000;

export interface ExampleOptions {
  /** That of the member in the cluster: the first one has the most clients. */
  readonly place: number;
  readonly leader: string;
  /** At the end of the hour. */
  readonly storeBytes: number;
}

export function exampleLoad({ place, leader, storeBytes }: ExampleOptions): readonly Sample[] {
  const nowMs = Date.now();
  /** Goes up and down around 1, in its own way for each value. */
  const wave = (at: number, kind: number): number =>
    1 +
    0.25 * Math.sin(at / 31 + kind) +
    0.12 * Math.sin(at / 7 + kind * place) +
    0.05 * noise(at * 7 + kind * 13 + place);
  const share = [1, 0.6, 0.35][place] ?? 0.2;
  return Array.from({ length: samples }, (_, at) => {
    const times = (perSecond: number, ms: number, kind: number) => ({
      perSecond: share * perSecond * wave(at, kind),
      p50Ms: ms * wave(at, kind + 1),
      p99Ms: 3.4 * ms * wave(at, kind + 2) + (at % 97 === 60 + place ? 6 * ms : 0),
    });
    return {
      atMs: nowMs - (samples - 1 - at) * intervalMs,
      reads: times(1_900, 0.3, 2),
      writes: times(420, 1.3, 1),
      syncs: times(300, 0.6, 3),
      processorPercent: 20 + 25 * share * wave(at, 4),
      memoryBytes: 180 * 2 ** 20 * wave(at / 4, 5),
      storeBytes: storeBytes * (1 - (samples - 1 - at) / 2_000),
      diskFreeBytes: (41 - at / 2_000) * 2 ** 30,
      backupAgeSeconds: (at * 10 + 1_500) % 3_600,
      leader,
      unreachable: [],
      alarms: [],
    };
  });
}

/** Between -1 and 1; the same at each run. */
function noise(seed: number): number {
  const value = 10_000 * Math.sin(seed);
  return 2 * (value - Math.floor(value)) - 1;
}
