/** If this fails, a member refuses all writes after one burst of small buffers, until it is restarted. */
import { expect, test } from "vitest";
import { Pressure } from "../../src/base/memory-gauge.js";
import { processMemory } from "../../src/base/process-memory.js";
import { clientMemory } from "../../src/http2/client-memory.js";
import { loadTrim, returnFreePages } from "../../src/server/process/free-pages.js";

/** Returns the few buffers that outlive the burst. Each keeps malloc from shrinking its heap. */
function burst(bytes: number): readonly Buffer[] {
  const buffers = Array.from({ length: bytes / 16_000 }, () => Buffer.alloc(16_000, 1));
  return buffers.filter((_, at) => at % 100 === 99);
}

// Other systems have another malloc.
test.skipIf(loadTrim() === undefined)("a container that a burst has filled is not full afterwards", () => {
  processMemory.returnFreePages = returnFreePages;
  const survivors = burst(320_000_000);
  processMemory.containerBytes = processMemory.residentBytes();
  clientMemory.gauge.measure();
  expect(clientMemory.gauge.pressure).toBe(Pressure.None);
  expect(survivors).toHaveLength(200);
});
