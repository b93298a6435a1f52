/** Measures this process with V8's own profilers, and returns what they say in one form. */
import { type HeapProfiler, type Profiler, Session } from "node:inspector/promises";
import type { Frame, Profile, ProfileSample } from "./pprof-format.js";

/** Bytes between two samples of the heap, on average; as in Go. */
const heapSampleBytes = 512 * 1024;

export class ProcessProfiler {
  private readonly session = new Session();
  private isMeasuring = false;

  /** Starts heap sampling, which records where a sample of all objects was allocated. */
  async start(): Promise<void> {
    this.session.connect();
    await this.session.post("HeapProfiler.startSampling", { samplingInterval: heapSampleBytes });
  }

  stop(): void {
    this.session.disconnect();
  }

  /** Measures until `end` resolves. Undefined while another measurement is running. */
  async cpu(end: Promise<void>): Promise<Profile | undefined> {
    if (this.isMeasuring) return undefined;
    this.isMeasuring = true;
    const { session } = this;
    const takenMs = Date.now();
    try {
      await session.post("Profiler.enable");
      await session.post("Profiler.start");
      await end;
      const { profile } = await session.post("Profiler.stop");
      await session.post("Profiler.disable");
      const types = [
        ["samples", "count"],
        ["cpu", "nanoseconds"],
      ] as const;
      const durationMs = (profile.endTime - profile.startTime) / 1_000;
      return { types, samples: cpuSamples(profile), takenMs, durationMs };
    } finally {
      this.isMeasuring = false;
    }
  }

  /** Objects that are alive, by the place where they were made. */
  async heap(): Promise<Profile> {
    const { profile } = await this.session.post("HeapProfiler.getSamplingProfile");
    const types = [["inuse_space", "bytes"]] as const;
    return { types, samples: heapSamples(profile), takenMs: Date.now(), durationMs: 0 };
  }
}

/** The profile that stands in for goroutines: sockets, files, timers and other resources that Node.js waits for. */
export function activeResourcesProfile(): Profile {
  const counts = new Map<string, number>();
  for (const name of process.getActiveResourcesInfo()) counts.set(name, (counts.get(name) ?? 0) + 1);
  const samples = [...counts].map(([functionName, count]) => ({
    stack: [{ functionName, file: "node", line: 0 }],
    values: [count],
  }));
  return { types: [["goroutine", "count"]], samples, takenMs: Date.now(), durationMs: 0 };
}

function frameOf({ functionName, url, lineNumber }: Profiler.ProfileNode["callFrame"]): Frame {
  return { functionName: functionName || "(anonymous)", file: url, line: lineNumber + 1 };
}

function cpuSamples({ nodes, samples = [], timeDeltas = [] }: Profiler.Profile): readonly ProfileSample[] {
  const callers = new Map<number, Profiler.ProfileNode>();
  const byId = new Map(nodes.map((node) => [node.id, node]));
  for (const node of nodes) for (const child of node.children ?? []) callers.set(child, node);
  const spent = new Map<number, { count: number; micros: number }>();
  for (const [at, id] of samples.entries()) {
    const sum = spent.get(id) ?? { count: 0, micros: 0 };
    sum.count++;
    sum.micros += Math.max(0, timeDeltas[at] ?? 0);
    spent.set(id, sum);
  }
  return [...spent].flatMap(([id, { count, micros }]) => {
    const stack: Frame[] = [];
    for (let node = byId.get(id); node !== undefined && callers.has(node.id); node = callers.get(node.id))
      stack.push(frameOf(node.callFrame));
    // An idle CPU is not a part of the profile in Go.
    const isIdle = stack[0]?.functionName === "(idle)" || stack.length === 0;
    // Otherwise it would be most of what an idle member does.
    const isProfiler = stack.some(({ file }) => file === "node:inspector");
    return isIdle || isProfiler ? [] : [{ stack, values: [count, 1_000 * micros] }];
  });
}

function heapSamples({ head }: HeapProfiler.SamplingHeapProfile): readonly ProfileSample[] {
  const found: ProfileSample[] = [];
  const visit = (node: HeapProfiler.SamplingHeapProfileNode, callers: readonly Frame[]): void => {
    const stack = [frameOf(node.callFrame), ...callers];
    if (node.selfSize > 0) found.push({ stack, values: [node.selfSize] });
    for (const child of node.children) visit(child, stack);
  };
  for (const child of head.children) visit(child, []);
  return found;
}
