import { cp, mkdir, readdir, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { DamageError, isStoreError } from "../../../src/base/etcd/errors.js";
import { limits } from "../../../src/base/limits.js";
import { recordKinds } from "../../../src/storage/leveldb/keys.js";
import type { LevelRevisionStore } from "../../../src/storage/leveldb/revision-store.js";
import { PartialSnapshots } from "../../../src/storage/snapshot/partial-snapshots.js";
import { receiveSnapshot } from "../../../src/storage/snapshot/receive-snapshot.js";
import { MemoryOrderedStore } from "../../support/fakes/memory-ordered-store.js";
import { testMemory } from "../../support/fakes/test-memory.js";
import { bytesOf, fill, openIn, openOn } from "../../support/store-fixture.js";
import { storedRecords } from "../../support/stored-records.js";
import { runs } from "../../support/vitest/runs.js";
import { storePath } from "../store-path.js";

async function imageOf(store: LevelRevisionStore): Promise<Buffer> {
  const snapshot = await store.openSnapshot();
  const parts = await Array.fromAsync(snapshot.chunks());
  await snapshot.close();
  const whole = Buffer.concat(parts);
  expect(snapshot.sizeBytes).toBe(whole.length);
  return whole;
}

async function* inChunks(bytes: Uint8Array, chunkBytes: number): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += chunkBytes) yield bytes.subarray(at, at + chunkBytes);
}

/** A store with the revisions up to `last` and two state records. */
async function sender(last: number, length = 300): Promise<LevelRevisionStore> {
  const store = await openOn(new MemoryOrderedStore());
  store.setState("member/1", bytesOf(1, 1, 40));
  store.setState("raft/confState", bytesOf(1, 2, 0));
  store.seal({ index: 1, term: 1 });
  await store.flush();
  await fill(store, 2, last, length);
  return store;
}

async function expectContent(store: LevelRevisionStore, last: number): Promise<void> {
  expect(store.durableApplied).toEqual({ index: last, term: 1 });
  const records = await storedRecords(store);
  expect(records.map(({ main }) => main)).toEqual(Array.from({ length: last - 1 }, (_, at) => at + 2));
  for (const { main, keyValue } of records) {
    expect(Buffer.compare(keyValue, bytesOf(main, 0, keyValue.length))).toBe(0);
  }
  expect([...store.listState("")].map(([key]) => key)).toEqual(["member/1", "raft/confState"]);
}

describe("a snapshot", () => {
  it("is received unchanged in chunks of any size, and replaces the old store", async () => {
    for (const chunkBytes of [7, 1_000, 100_000, 10_000_000]) {
      const directory = await storePath();
      const old = await openIn(directory);
      await fill(old, 2, 3);
      const received = await receiveSnapshot(
        directory,
        inChunks(await imageOf(await sender(700)), chunkBytes),
        testMemory.shares,
      );
      expect(received.applied).toEqual({ index: 700, term: 1 });
      expect(old.read(3, 0).length).toBe(300);
      await received.install();
      await old.close();
      const store = await openIn(directory);
      await expectContent(store, 700);
      await fill(store, 701, 702);
      await store.close();
      expect((await readdir(directory)).sort()).toEqual(["active", "db-2"]);
    }
  });

  it("is received with a value that spans many chunks", async () => {
    const directory = await storePath();
    const sent = await openOn(new MemoryOrderedStore());
    const value = bytesOf(2, 0, limits.proposalBytesMax / 4);
    sent.append(2, 0, false, value);
    sent.seal({ index: 2, term: 1 });
    await sent.flush();
    const snapshot = await sent.openSnapshot();
    const received = await receiveSnapshot(directory, snapshot.chunks(), testMemory.shares);
    await snapshot.close();
    await received.install();
    const store = await openIn(directory);
    expect(Buffer.compare(store.read(2, 0), value)).toBe(0);
    await store.close();
  });

  it("is received if it is larger than LevelDB's write buffer, or without a revision", async () => {
    for (const last of [1, 1_500]) {
      const directory = await storePath();
      const received = await receiveSnapshot(
        directory,
        (await (await sender(last, 20_000)).openSnapshot()).chunks(),
        testMemory.shares,
      );
      await received.install();
      const store = await openIn(directory);
      await expectContent(store, last);
      await store.close();
    }
  });

  it("has chunks of the size in the limits, and estimates its total size", async () => {
    const store = await sender(3_000);
    const snapshot = await store.openSnapshot();
    const estimate = snapshot.sizeBytes;
    const sizes = await Array.fromAsync(snapshot.chunks(), (chunk) => chunk.length);
    expect(Math.max(...sizes)).toBe(limits.snapshotChunkBytes);
    expect(Math.abs(snapshot.sizeBytes - estimate)).toBeLessThan(estimate / 50);
    await snapshot.close();
    await snapshot.close();
  });

  it("does not change when flushes and compactions run while it is read", async () => {
    const directory = await storePath();
    const store = await sender(900, 3_000);
    const snapshot = await store.openSnapshot();
    async function* meanwhile(): AsyncGenerator<Uint8Array> {
      for await (const chunk of snapshot.chunks()) {
        yield chunk;
        const next = store.durableApplied.index + 1;
        await fill(store, next, next, 3_000);
        await store.compact(next, ({ main }) => main > 500);
      }
    }
    const received = await receiveSnapshot(directory, meanwhile(), testMemory.shares);
    await received.install();
    const copy = await openIn(directory);
    await expectContent(copy, 900);
    await copy.close();
  });

  it("of a damaged store is never completed", async () => {
    for (const kind of [recordKinds.block, recordKinds.state]) {
      for (const harm of ["flip", "lose"]) {
        const ordered = new MemoryOrderedStore();
        const store = await openOn(ordered);
        store.setState("member/1", bytesOf(1, 1, 40));
        await fill(store, 2, 600);
        let nth = 0;
        ordered.damage(kind, (value) => {
          if (nth++ > 0) return value;
          value[value.length - 1]! ^= 1;
          return harm === "lose" ? undefined : value;
        });
        await expect(imageOf(store)).rejects.toThrow(DamageError);
      }
    }
  });
});

describe("an incomplete or altered stream", () => {
  async function expectRefused(directory: string, stream: AsyncIterable<Uint8Array>): Promise<void> {
    const before = await readdir(directory).catch(() => []);
    const refusal = await receiveSnapshot(directory, stream, testMemory.shares).catch(
      (error: unknown) => error,
    );
    expect(isStoreError(refusal, "Other")).toBe(true);
    expect((refusal as Error).message).toContain("snapshot refused");
    expect(await readdir(directory)).toEqual(before);
  }

  it("is refused wherever it is truncated", async () => {
    const bytes = await imageOf(await sender(300));
    const directory = await storePath();
    const cut = fc.oneof(
      fc.nat(bytes.length - 1),
      fc.nat(120),
      fc.integer({ min: bytes.length - 60, max: bytes.length - 1 }),
    );
    const property = fc.property(cut, (at) =>
      expectRefused(directory, inChunks(bytes.subarray(0, at), 4_096)),
    );
    await fc.assert(property, { numRuns: runs(40) });
  });

  it("is refused whichever bit is flipped", async () => {
    const bytes = await imageOf(await sender(300));
    const directory = await storePath();
    const location = fc.oneof(
      fc.nat(bytes.length - 1),
      fc.nat(150),
      fc.integer({ min: bytes.length - 60, max: bytes.length - 1 }),
    );
    const property = fc.property(location, fc.nat(7), (at, bit) => {
      const damaged = Buffer.from(bytes);
      damaged[at]! ^= 1 << bit;
      return expectRefused(directory, inChunks(damaged, 4_096));
    });
    await fc.assert(property, { numRuns: runs(60) });
  });

  it("is refused if a byte or a second image follows its end", async () => {
    const bytes = await imageOf(await sender(50));
    const directory = await storePath();
    await expectRefused(directory, inChunks(Buffer.concat([bytes, Buffer.of(0)]), 4_096));
    await expectRefused(directory, inChunks(Buffer.concat([bytes, bytes]), 4_096));
  });

  it("leaves no files if the sender fails, and passes its error on", async () => {
    const bytes = await imageOf(await sender(50));
    const directory = await storePath();
    async function* broken(): AsyncGenerator<Uint8Array> {
      yield bytes.subarray(0, 5_000);
      throw new Error("connection reset");
    }
    await expect(receiveSnapshot(directory, broken(), testMemory.shares)).rejects.toThrow("connection reset");
    expect(await readdir(directory)).toEqual([]);
  });

  it("ends the sender's stream when it is refused", async () => {
    const directory = await storePath();
    let ended = false;
    async function* endless(): AsyncGenerator<Uint8Array> {
      try {
        for (;;) yield new Uint8Array(1_000);
      } finally {
        ended = true;
      }
    }
    await expectRefused(directory, endless());
    expect(ended).toBe(true);
  });
});

describe("installing a snapshot", () => {
  /** Creates a directory with an old store at revision 3 and a received snapshot at revision 40. */
  async function prepared(directory: string) {
    const old = await openIn(directory);
    old.setState("member/1", bytesOf(1, 1, 40));
    old.setState("raft/confState", bytesOf(1, 1, 0));
    await fill(old, 2, 3);
    await old.close();
    return receiveSnapshot(directory, inChunks(await imageOf(await sender(40)), 4_096), testMemory.shares);
  }

  async function expectOpens(directory: string, last: number, name: string): Promise<void> {
    const store = await openIn(directory);
    await expectContent(store, last);
    await store.close();
    expect((await readdir(directory)).sort()).toEqual(["active", name]);
  }

  // Known bug (durability): A crash while a snapshot was applied.
  it("leaves the complete old store or the complete new one after a crash at any step, and no other files", async () => {
    const directory = await storePath();
    const received = await prepared(directory);
    const crashed = (step: number) => `${directory}-${step}`;
    for (let step = 0; step <= 3; step++) await cp(directory, crashed(step), { recursive: true });
    await received.install();
    await cp(directory, crashed(4), { recursive: true });

    await expectOpens(crashed(0), 3, "db-1");
    await rename(join(crashed(1), "incoming-2"), join(crashed(1), "db-2"));
    await expectOpens(crashed(1), 3, "db-1");
    await rename(join(crashed(2), "incoming-2"), join(crashed(2), "db-2"));
    await writeFile(join(crashed(2), "active.part"), "db-");
    await expectOpens(crashed(2), 3, "db-1");
    await rename(join(crashed(3), "incoming-2"), join(crashed(3), "db-2"));
    await writeFile(join(crashed(3), "active.part"), "db-2 00000000\n");
    await expectOpens(crashed(3), 3, "db-1");
    await expectOpens(crashed(4), 40, "db-2");
  });

  it("keeps the old store if the image was discarded", async () => {
    const directory = await storePath();
    const received = await prepared(directory);
    await received.discard();
    expect((await readdir(directory)).sort()).toEqual(["active", "db-1"]);
    await expectOpens(directory, 3, "db-1");
  });

  // Known bug (durability): A second snapshot that arrived while the first was applied.
  it("keeps the later one if two were received", async () => {
    const directory = await storePath();
    const first = await prepared(directory);
    const second = await receiveSnapshot(
      directory,
      inChunks(await imageOf(await sender(60)), 4_096),
      testMemory.shares,
    );
    await first.install();
    await second.install();
    await expectOpens(directory, 60, "db-3");
  });

  it("creates the store of a member that has none", async () => {
    const directory = await storePath();
    await mkdir(directory, { recursive: true });
    const received = await receiveSnapshot(
      directory,
      inChunks(await imageOf(await sender(60)), 4_096),
      testMemory.shares,
    );
    await received.install();
    await expectOpens(directory, 60, "db-1");
  });
});

describe("the next snapshot for a member", () => {
  const clock = { after: () => () => {} };
  const large = 100_000;

  async function sent(
    from: LevelRevisionStore,
    begun: PartialSnapshots,
    use: LevelRevisionStore,
    breakAt = Number.POSITIVE_INFINITY,
  ) {
    const snapshot = await from.openSnapshot();
    const count = { bytes: 0 };
    const held = await begun.held((target) => use.shareBlocks(target));
    async function* chunks(): AsyncGenerator<Uint8Array> {
      for await (const chunk of snapshot.chunks(held)) {
        count.bytes += chunk.length;
        if (count.bytes > breakAt) throw new Error("the connection broke");
        yield chunk;
      }
    }
    return { chunks: chunks(), count, close: () => snapshot.close() };
  }

  it("that broke off is dropped for free space, but not once a sender relies on its blocks", async () => {
    const directory = await storePath();
    const use = await openIn(directory);
    const begun = new PartialSnapshots(directory, clock, testMemory.shares);
    const names = await readdir(directory);
    await begun.held((target) => use.shareBlocks(target));
    begun.dropUnlisted();
    const listed = begun.take();
    expect(listed).toBeDefined();
    await begun.keep(listed!);
    begun.dropUnlisted();
    await expect.poll(() => readdir(directory)).toEqual(names);
    await use.close();
  });

  it("resumes where the last one broke off, although the store has changed meanwhile", async () => {
    const directory = await storePath();
    const use = await openIn(directory);
    const begun = new PartialSnapshots(directory, clock, testMemory.shares);
    const from = await sender(101, large);
    const first = await sent(from, begun, use, 9_500_000);
    await expect(receiveSnapshot(directory, first.chunks, testMemory.shares, begun)).rejects.toThrow("broke");
    await first.close();
    await from.compact(101, ({ main }) => main > 5);
    await fill(from, 102, 103, large);
    const second = await sent(from, begun, use);
    const received = await receiveSnapshot(directory, second.chunks, testMemory.shares, begun);
    await second.close();
    expect(second.count.bytes).toBeLessThan(3_000_000);
    await received.install();
    await use.close();
    const store = await openIn(directory);
    const records = await storedRecords(store);
    expect(records.map(({ main }) => main)).toEqual(Array.from({ length: 98 }, (_, at) => at + 6));
    for (const { main, keyValue } of records)
      expect(Buffer.compare(keyValue, bytesOf(main, 0, large))).toBe(0);
    expect(store.durableApplied).toEqual({ index: 103, term: 1 });
    await store.close();
  });

  it("replaces the blocks that the member has packed in another way, also after a break", async () => {
    const directory = await storePath();
    const length = 10_000;
    const use = await openIn(directory);
    for (let main = 2; main <= 61; main += 4) await fill(use, main, main + 3, length);
    const begun = new PartialSnapshots(directory, clock, testMemory.shares);
    const from = await sender(301, length);
    const first = await sent(from, begun, use, 1_500_000);
    await expect(receiveSnapshot(directory, first.chunks, testMemory.shares, begun)).rejects.toThrow("broke");
    await first.close();
    const second = await sent(from, begun, use);
    const received = await receiveSnapshot(directory, second.chunks, testMemory.shares, begun);
    await second.close();
    await received.install();
    await use.close();
    const store = await openIn(directory);
    await expectContent(store, 301);
    await store.close();
  });

  it("has only what is new, if the member had one before", async () => {
    const directory = await storePath();
    const from = await sender(51, large);
    const whole = await receiveSnapshot(directory, inChunks(await imageOf(from), 100_000), testMemory.shares);
    await whole.install();
    const use = await openIn(directory);
    await fill(from, 52, 53, large);
    const begun = new PartialSnapshots(directory, clock, testMemory.shares);
    const next = await sent(from, begun, use);
    const received = await receiveSnapshot(directory, next.chunks, testMemory.shares, begun);
    await next.close();
    expect(next.count.bytes).toBeLessThan(300_000);
    // The store in use continues until then, and changes nothing in the next one.
    await fill(use, 54, 55, large);
    await received.install();
    await use.close();
    const store = await openIn(directory);
    await expectContent(store, 53);
    await fill(store, 54, 54, large);
    await store.close();
    const again = await openIn(directory);
    await expectContent(again, 54);
    await again.close();
  });
});
