/** The options of one flood. */
import type { CpuCosts } from "../machine/cpu.js";
import type { SimOverrides } from "../options.js";

export interface OverloadOptions {
  readonly seed: number;
  /** The rate of the flood, as a multiple of the measured capacity. */
  readonly times: number;
  readonly floodSeconds: number;
  /** The light clients go on for so long after the flood. */
  readonly afterSeconds: number;
  readonly at: "all" | "follower" | "leader";
  readonly connections: number;
  readonly valueBytes: number;
  /** Of the flood's calls. */
  readonly deadlineMs: number | undefined;
  readonly patientWriters: number;
  readonly leaseHolders: number;
  /** Between members, in each direction. */
  readonly linkDelayMs: number;
  /** Of the links to each member. Absent: no limit. */
  readonly linkBytesPerSecond?: number;
  readonly syncMs: number;
  /** As of `simulateScaled`. */
  readonly scale: number;
  readonly cluster: SimOverrides;
}

export const usualFlood: OverloadOptions = {
  seed: 1,
  times: 2,
  floodSeconds: 15,
  afterSeconds: 10,
  at: "all",
  connections: 12,
  valueBytes: 400,
  deadlineMs: 2_000,
  patientWriters: 50,
  leaseHolders: 6,
  linkDelayMs: 0.2,
  syncMs: 1,
  scale: 4,
  cluster: {},
};

/**
 * Chosen, not measured: three members get a quarter of the capacity that they have with a quarter of a core each and values of 4 kB. A byte
 * here stands for ten, because a run keeps all data in memory.
 */
export const slowCpu: CpuCosts = { requestUs: 240, messageUs: 400, byteUs: 1.2, entryUs: 1_200 };
