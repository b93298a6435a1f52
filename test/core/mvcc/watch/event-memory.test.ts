/** If this fails, a replay allocates a buffer for each answer, or one watch gets bytes that another has overwritten. */
import { expect, test } from "vitest";
import { concatBytes } from "../../../../src/base/bytes.js";
import { EventBatch } from "../../../../src/core/mvcc/watch/event-batch.js";
import { BufferPool } from "../../../../src/memory/buffer-pool.js";

const writes = [...Array(20).fill(1_000), 50_000].map((bytes, at) => ({
  kind: "put" as const,
  key: "k",
  keyValue: new Uint8Array(bytes).fill(at),
  main: 2 + at,
}));

test("the events of a single watch lend their buffer with its last part, and are never handed out twice", () => {
  const pool = new BufferPool({ reusedBytesMax: 1_000_000 });
  pool.overwritesFree = true;
  const expected = concatBytes(new EventBatch(writes, new Map(), undefined).eventsFor(2, 0)!.parts);
  const batch = new EventBatch(writes, new Map(), pool);
  for (let round = 0; round < 2; round++) {
    const { parts } = batch.eventsFor(2, 0)!;
    expect(Buffer.compare(concatBytes(parts), expected)).toBe(0);
    expect(parts.map((part) => pool.lentWith(part) !== undefined)).toEqual([true, false]);
    pool.giveBack(parts[0]!);
  }
});
