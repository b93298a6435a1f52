/** If two owners had the same buffer, the value of one client would change into that of another. */

import { expect, test } from "vitest";
import { BufferPool } from "../../src/memory/buffer-pool.js";
import { testMemory } from "../support/fakes/test-memory.js";

const kib = 1024;

test("memory that was given back serves the next request of about the same size, and only one", () => {
  const memory = new BufferPool(testMemory.shares);
  const piece = memory.take(100_000);
  expect(piece.length).toBe(112 * kib);
  const other = memory.take(100_000);
  memory.giveBack(piece.subarray(0, 100_000));
  expect(memory.take(99_000).buffer).toBe(piece.buffer);
  const third = memory.take(99_000);
  expect(third.buffer).not.toBe(piece.buffer);
  expect(third.buffer).not.toBe(other.buffer);
});

test("a buffer that is given back twice stops the process", () => {
  const memory = new BufferPool(testMemory.shares);
  const piece = memory.take(100_000);
  memory.giveBack(piece);
  expect(() => memory.giveBack(piece)).toThrow("each owner gives a piece back once");
});

test("after a burst, free memory is bounded, and goes back when nobody needs it", () => {
  const memory = new BufferPool(testMemory.shares);
  const count = (2 * testMemory.shares.reusedBytesMax) / (256 * kib);
  const burst = Array.from({ length: count }, () => memory.take(256 * kib));
  for (const piece of burst) memory.giveBack(piece);
  const buffers = new Set(burst.map(({ buffer }) => buffer));
  const isReused = (): boolean => buffers.has(memory.take(256 * kib).buffer);
  const reused = Array.from({ length: count }, isReused).filter((known) => known).length;
  expect(reused).toBe(count / 2);

  for (const piece of burst.slice(0, 4)) memory.giveBack(piece);
  memory.dropUnused();
  memory.giveBack(memory.take(256 * kib));
  memory.dropUnused();
  expect([isReused(), isReused()]).toEqual([true, false]);
});
