/** `npm run sim -- --spec DIR`: writes what the members of each seed did, for the checker of test/sim/README.md. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { optionsOf, type SimOverrides } from "../options.js";
import { type SimResult, simulate } from "../simulation.js";
import { type SpecEvent, SpecRecorder } from "./spec-trace.js";

/** The checker needs a second for some hundred events. */
const eventsMax = 1_500;

export interface SpecRun {
  readonly events: readonly SpecEvent[];
  /** Why the trace ends before the simulation; undefined if it does not. */
  readonly ended: string | undefined;
  readonly result: SimResult;
}

/** Few requests, so that a trace has much of everything else. */
export async function traceForSpec(seed: number, overrides: SimOverrides): Promise<SpecRun> {
  const recorder = new SpecRecorder(eventsMax);
  SpecRecorder.current = recorder;
  try {
    const quiet = { clients: 1, thinkMs: 200, watchers: 0, leaseClients: 0 };
    // Snapshots are rare then. They make the traces harder to read, not wrong.
    const wholeLog = { snapshotCount: 1e9, catchUpEntries: 1e9 };
    const options = optionsOf(seed, { durationMs: 6_000, members: 3, ...wholeLog, ...quiet, ...overrides });
    const result = await simulate(options);
    return { events: recorder.events, ended: recorder.ended, result };
  } finally {
    SpecRecorder.current = undefined;
  }
}

export async function writeSpecTraces(
  { from, to }: { readonly from: number; readonly to: number },
  overrides: SimOverrides,
  folder: string,
): Promise<void> {
  mkdirSync(folder, { recursive: true });
  for (let seed = from; seed <= to; seed++) {
    const { events, ended, result } = await traceForSpec(seed, overrides);
    const file = join(folder, `${seed}.ndjson`);
    writeFileSync(file, events.map((event) => `${JSON.stringify({ tag: "trace", event })}\n`).join(""));
    const violation = result.violations.map(({ message }) => `; ${message.slice(0, 300)}`).join("");
    console.log(`${file}: ${events.length} events; ended: ${ended ?? "with the simulation"}${violation}`);
  }
}
