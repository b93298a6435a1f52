/** Damaged data on disk must be detected and never returned to a client. */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { DamageError } from "../../../src/base/etcd/errors.js";
import { recordKinds } from "../../../src/storage/leveldb/keys.js";
import type { StoreOperation } from "../../../src/storage/leveldb/level/ordered-store.js";
import { MemoryOrderedStore } from "../../support/fakes/memory-ordered-store.js";
import { bytesOf, fill, openOn } from "../../support/store-fixture.js";
import { storedRecords } from "../../support/stored-records.js";
import { runs } from "../../support/vitest/runs.js";

async function filled(): Promise<MemoryOrderedStore> {
  const ordered = new MemoryOrderedStore();
  const store = await openOn(ordered);
  store.setState("raft/confState", bytesOf(1, 1, 30));
  store.setState("member/1", bytesOf(1, 2, 50));
  await fill(store, 2, 600);
  return ordered;
}

function flipBit(value: Uint8Array, bit: number): Uint8Array {
  const at = bit % (value.length * 8);
  value[at >>> 3]! ^= 1 << (at & 7);
  return value;
}

describe("a flipped bit", () => {
  it("in a block is detected when the block is read, and no data of the block is returned", async () => {
    const property = fc.property(fc.nat(), async (bit) => {
      const ordered = await filled();
      const store = await openOn(ordered, 0);
      ordered.damage(recordKinds.block, (value) => flipBit(value, bit));
      expect(() => store.read(2, 0)).toThrow(DamageError);
      expect(() => store.read(599, 0)).toThrow("Nothing was repaired or served from it");
      await expect(storedRecords(store)).rejects.toThrow(DamageError);
      await expect(store.compact(600, () => true)).rejects.toThrow(DamageError);
    });
    await fc.assert(property, { numRuns: runs(60) });
  });

  it("in a state record or in the mark stops the start", async () => {
    for (const kind of [recordKinds.state, recordKinds.mark]) {
      const property = fc.property(fc.nat(), async (bit) => {
        const ordered = await filled();
        ordered.damage(kind, (value) => flipBit(value, bit));
        await expect(openOn(ordered)).rejects.toThrow(DamageError);
      });
      await fc.assert(property, { numRuns: runs(40) });
    }
  });
});

describe("a missing record", () => {
  it("stops the start, whatever its kind", async () => {
    for (const kind of [recordKinds.block, recordKinds.state, recordKinds.mark]) {
      const count = (await filled()).count(kind);
      expect(count).toBeGreaterThan(0);
      for (let gone = 0; gone < count; gone++) {
        const ordered = await filled();
        let nth = 0;
        ordered.damage(kind, (value) => (nth++ === gone ? undefined : value));
        await expect(openOn(ordered)).rejects.toThrow(DamageError);
      }
    }
  });
});

describe("an older block in place of the newer one", () => {
  it("is detected", async () => {
    const ordered = await filled();
    const store = await openOn(ordered, 0);
    const older: Uint8Array[] = [];
    ordered.damage(recordKinds.block, (value) => {
      older.push(value);
      return value;
    });
    ordered.damage(recordKinds.block, () => older[1]);
    expect(() => store.read(2, 0)).toThrow(DamageError);
  });
});

// LevelDB skips a damaged batch in the middle of its own log without an error.
describe("a store that has lost batches", () => {
  /** The operations of twelve batches. Each sets a state record and appends a revision. */
  async function history(): Promise<readonly (readonly StoreOperation[])[]> {
    const ordered = new MemoryOrderedStore();
    const batches: (readonly StoreOperation[])[] = [];
    const { batch: write } = ordered;
    ordered.batch = (operations) => {
      batches.push(operations);
      return write.call(ordered, operations);
    };
    const store = await openOn(ordered);
    for (let batch = 1; batch <= 12; batch++) {
      store.append(batch + 1, 0, false, bytesOf(batch + 1, 0, 200));
      store.setState(`member/${batch % 3}`, bytesOf(batch, 0, 20));
      store.seal({ index: batch, term: 1 });
      await store.flush();
    }
    return batches;
  }

  // Known bug (durability): The applied index stored apart from its data: entries applied twice or skipped after a crash (3.5.3).
  it("has an earlier state or refuses to start", async () => {
    const batches = await history();
    let refused = 0;
    let opened = 0;
    for (let mask = 0; mask < 2 ** 8; mask++) {
      const ordered = new MemoryOrderedStore();
      for (const [at, operations] of batches.entries())
        if (at < 5 || (mask & (1 << (at - 5))) !== 0) await ordered.batch(operations);
      const found = await openOn(ordered).catch((error) => error);
      if (found instanceof DamageError) {
        refused++;
        continue;
      }
      opened++;
      const applied = found.durableApplied.index;
      const mains = Array.from({ length: applied }, (_, at) => at + 2);
      expect((await storedRecords(found)).map(({ main }) => main)).toEqual(mains);
      for (let key = 0; key < 3; key++) {
        const newest = Array.from({ length: applied }, (_, at) => at + 1).findLast(
          (batch) => batch % 3 === key,
        )!;
        expect(Buffer.from(found.getState(`member/${key}`))).toEqual(Buffer.from(bytesOf(newest, 0, 20)));
      }
    }
    // Losing only the newest batches leaves an earlier state, in nine cases. Some lost batches were completely
    // replaced later.
    expect(opened).toBeGreaterThanOrEqual(9);
    expect(refused).toBeGreaterThan(100);
  });
});
