/**
 * If these fail, an idle member keeps the garbage of a busy time in memory, or a busy member pauses its clients to collect
 * garbage.
 */
import "../../support/vitest/own-modules.js";
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import v8 from "node:v8";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { startIdleCollector } from "../../../src/server/process/idle-collector.js";
import { repositoryRoot } from "../../support/processes/server-binary.js";

const mib = 1024 * 1024;

describe("the idle collector", () => {
  let cpuMs = 0;
  let bytes = 0;
  /** The part of `bytes` that is garbage of the young generation. */
  let youngBytes = 0;
  let cachedBytes = 0;
  let collections = 0;
  let stop: () => void;

  beforeEach(() => {
    cpuMs = 0;
    bytes = 30 * mib;
    youngBytes = 0;
    cachedBytes = 0;
    collections = 0;
    vi.useFakeTimers();
    vi.spyOn(process, "cpuUsage").mockImplementation((before) => ({
      user: cpuMs * 1_000 - (before?.user ?? 0),
      system: 0,
    }));
    vi.spyOn(v8, "getHeapStatistics").mockImplementation(
      () => ({ used_heap_size: bytes, external_memory: 0 }) as v8.HeapInfo,
    );
    stop = startIdleCollector(
      {
        collectYoung() {
          bytes -= youngBytes;
          youngBytes = 0;
        },
        collectAll() {
          collections++;
          bytes = 20 * mib + cachedBytes;
        },
      },
      () => cachedBytes,
    );
  });

  afterEach(() => {
    stop();
    vi.useRealTimers();
    vi.restoreAllMocks();
  });

  function pass(seconds: number, cpuShare: number): void {
    for (let half = 0; half < 2 * seconds; half++) {
      cpuMs += 500 * cpuShare;
      vi.advanceTimersByTime(500);
    }
  }

  it("does not collect while the member is busy, collects when it is idle, and once more when it was idle for long", () => {
    pass(10, 0.5);
    expect(collections).toBe(0);
    pass(2, 0.01);
    expect(collections).toBe(1);
    pass(60, 0.01);
    expect(collections).toBe(2);
  });

  it("leaves the old generation alone under a light load, until that has grown", () => {
    pass(60, 0.01);
    const serve = (seconds: number, survivingBytes: number): void => {
      for (let second = 0; second < seconds; second++) {
        const garbageBytes = 7 * mib - youngBytes;
        youngBytes += garbageBytes;
        bytes += garbageBytes + survivingBytes;
        pass(1, 0.04);
      }
    };
    serve(60, mib / 40);
    expect(collections).toBe(2);
    serve(40, mib / 5);
    expect(collections).toBe(3);
  });

  it("collects again after much new garbage, or after less if the member was idle for long", () => {
    pass(60, 0.01);
    bytes += 1 * mib;
    pass(60, 0.01);
    expect(collections).toBe(2);
    bytes += 3 * mib;
    pass(5, 0.5);
    pass(5, 0.01);
    expect(collections).toBe(2);
    pass(3, 0.01);
    expect(collections).toBe(3);
    bytes += 10 * mib;
    pass(1, 0.5);
    pass(2, 0.01);
    expect(collections).toBe(4);
  });

  it("collects what a cache has dropped, although V8 reports no new memory", () => {
    pass(10, 0.5);
    cachedBytes = 200 * mib;
    bytes += 200 * mib;
    pass(60, 0.01);
    expect(collections).toBe(2);
    cachedBytes = 0;
    pass(1, 0.01);
    expect(collections).toBe(3);
    expect(bytes).toBe(20 * mib);
  });

  it("does not collect a large heap, because the pause would be long", () => {
    bytes = 600 * mib;
    pass(10, 0.01);
    expect(collections).toBe(0);
  });
});

const collectorModule = JSON.stringify(join(repositoryRoot, "dist/base/runtime/garbage-collector.js"));

describe("a collection", () => {
  it("frees what a cache has dropped, although memory has not grown since the last collection", () => {
    const script = `
      import { runInNewContext } from "node:vm";
      import { garbageCollector } from ${collectorModule};
      const { collectAll } = garbageCollector();
      let cache = Array.from({ length: 100 }, () => Buffer.allocUnsafeSlow(1024 * 1024));
      globalThis.registry = new FinalizationRegistry(() => {
        console.log("freed");
        process.exit();
      });
      registry.register(cache[0], undefined);
      runInNewContext("gc")();
      // In a later turn, the stack no longer refers to the buffers.
      setImmediate(() => {
        cache = undefined;
        setImmediate(collectAll);
      });
      setTimeout(() => console.log("still in memory"), 5_000);`;
    const options = ["--no-memory-reducer", "--input-type=module", "-e", script];
    expect(execFileSync(process.execPath, options, { encoding: "utf8" })).toBe("freed\n");
  });

  it("marks the heap once, in steps", () => {
    const script = `
      import { collectInSteps } from ${collectorModule};
      const running = setInterval(() => {}, 10);
      await new Promise(collectInSteps);
      clearInterval(running);`;
    const options = ["--no-memory-reducer", "--trace-gc", "--input-type=module", "-e", script];
    const trace = execFileSync(process.execPath, options, { encoding: "utf8" });
    expect(trace).toContain("finalize incremental marking");
    expect(trace).not.toContain("forced finalization");
  });

  it("reports its end, also if it was under way when it was asked for", () => {
    const script = `
      import { collectInSteps, garbageCollector } from ${collectorModule};
      globalThis.kept = Array.from({ length: 200_000 }, (_, index) => ({ index }));
      const collected = () => new Promise(collectInSteps);
      const running = setInterval(() => {}, 10);
      setTimeout(() => process.exit(), 60_000).unref();
      await collected();
      garbageCollector().collectAll();
      await collected();
      clearInterval(running);
      console.log("ended");`;
    const options = ["--no-memory-reducer", "--input-type=module", "-e", script];
    expect(execFileSync(process.execPath, options, { encoding: "utf8" })).toBe("ended\n");
  });
});
