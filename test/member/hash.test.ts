/** The hashes that operators compare. If these fail, members with equal data look different, or the other way round. */
import { expect, test } from "vitest";
import { nextTurn } from "../../src/base/async/next-turn.js";
import { bytesToLatin1 } from "../../src/base/bytes.js";
import { limits } from "../../src/base/limits.js";
import { encodeNumber, finishedCompactionKey } from "../../src/core/member/replicated-state.js";
import { CompactionHash } from "../../src/core/mvcc/compaction-hash.js";
import { Hashes } from "../../src/member/corruption/hash.js";
import { MemoryState } from "../support/fakes/memory-state.js";
import { del, freshStore, type MemoryLog, put, sliceOf } from "../support/fakes/mvcc.js";
import type { StoreAtOnce } from "../support/fakes/store-at-once.js";
import type { Parts } from "./fakes.js";

interface HashedMember {
  readonly mvcc: StoreAtOnce;
  readonly log: MemoryLog;
  readonly records: MemoryState;
  /** Runs while a hash waits for the disk. */
  meanwhile: () => void;
  readonly hashes: Hashes;
  /** How many passes over the store have begun. */
  passes: number;
}

function memberWithKeys(...values: readonly string[]): HashedMember {
  const { store: mvcc, log } = freshStore();
  for (const value of values) mvcc.put(put("k", value));
  const records = new MemoryState();
  const keeper = {
    checkReadable: () => undefined,
    flushTo: async () => parts.meanwhile(),
    store: {
      allState: () => records.listState("").map(([key, value]) => [key, bytesToLatin1(value)] as const),
      async *heads() {
        parts.passes++;
        yield sliceOf(log.records);
      },
      nextStep: nextTurn,
    },
  };
  const core = { applied: 1, state: { mvcc, records } };
  const requests = { linearize: () => expect.unreachable() };
  const parts: HashedMember = {
    mvcc,
    log,
    records,
    meanwhile: () => {},
    hashes: new Hashes({ core, keeper, requests } as unknown as Parts),
    passes: 0,
  };
  return parts;
}

test("equal stores have the same hash, also while only one of them has freed the space of a compaction", async () => {
  const [one, other] = [memberWithKeys("1", "2"), memberWithKeys("1", "2")];
  for (const { mvcc, records } of [one, other]) {
    mvcc.compact(3);
    records.setState("lease/1", Uint8Array.of(1));
  }
  other.records.setState(finishedCompactionKey, encodeNumber(3));
  expect(await one.hashes.store()).toBe(await other.hashes.store());
  other.records.setState("lease/1", Uint8Array.of(2));
  expect(await one.hashes.store()).not.toBe(await other.hashes.store());
  other.records.setState("lease/1", Uint8Array.of(1));
  other.mvcc.put(put("k", "3"));
  expect(await one.hashes.store()).not.toBe(await other.hashes.store());
});

test.each([false, true])(
  "the hash for backups leaves out an empty record (no key is left: %s)",
  async (isEmptied) => {
    const [live, restored] = [memberWithKeys("1"), memberWithKeys("1")];
    live.mvcc.copy({ main: 3, sub: 0, tombstone: false, keyValue: new Uint8Array() });
    for (const { mvcc } of [live, restored]) {
      mvcc.raise(3);
      mvcc.put(put("k", "2"));
      mvcc.compact(4);
      if (isEmptied) mvcc.deleteRange(del("k"));
    }
    expect(await live.hashes.keysAt(0)).not.toEqual(await restored.hashes.keysAt(0));
    expect(await live.hashes.restoredKeys()).toEqual(await restored.hashes.keysAt(0));
  },
);

test("a hash of a store with many leases gives other requests a turn after each thousand", async () => {
  const member = memberWithKeys("1");
  const leases = 10 * limits.sliceKeysMax;
  for (let id = 0; id < leases; id++) member.records.setState(`lease/${id}`, Uint8Array.of(1));
  let isDone = false;
  const hashing = member.hashes.store().finally(() => {
    isDone = true;
  });
  let turns = 0;
  for (; !isDone; turns++) await nextTurn();
  await hashing;
  expect(turns).toBeGreaterThan(leases / limits.sliceKeysMax);
});

test("a hash of the current state begins again if a compaction overtakes it", async () => {
  const member = memberWithKeys("1", "2");
  const overtake = (): void => {
    member.meanwhile = () => {};
    member.mvcc.put(put("k", "later"));
    member.mvcc.compact(member.mvcc.revision);
  };
  member.meanwhile = overtake;
  expect(await member.hashes.keysAt(0)).toMatchObject({ hashRevision: 4, compactRevision: 4 });
  member.meanwhile = overtake;
  const hash = await member.hashes.store();
  expect(hash).toBe(await member.hashes.store());
});

/** Compacts as the member does. */
function compact({ mvcc, log }: HashedMember, revision: number): void {
  mvcc.compact(revision);
  while (mvcc.pruneSlice(revision));
  const hash = new CompactionHash({
    revision,
    compactedBefore: mvcc.compactedBefore!,
    isBeforeFinished: true,
  });
  log.compact((record) => {
    if (record.main > revision) return true;
    const isAlive = mvcc.isAlive(record, revision);
    hash.take(record, isAlive);
    return isAlive;
  });
  mvcc.compactionHashes.keep(hash.result()!);
}

// Members of the first releases keep no hash of such a compaction, and compare what they have before it.
test("a compaction after which no key is left raises no alarm, whichever release the others have", async () => {
  const [early, late] = [memberWithKeys("1"), memberWithKeys("1")];
  for (const member of [early, late]) {
    compact(member, 2);
    member.mvcc.deleteRange(del("k"));
  }
  const asked = await early.hashes.keysAt(0);
  compact(late, 3);
  const shown = await late.hashes.keysAt(3);
  expect(shown).toMatchObject({ compactRevision: asked.compactRevision });
  expect(shown.hash).not.toBe(asked.hash);
  const question = { revision: 3, compactRevision: asked.compactRevision };
  expect(await late.hashes.answer(question)).toMatchObject({ hash: undefined });
  compact(early, 3);
  const { hash } = await early.hashes.keysAt(0);
  expect(await late.hashes.answer({ revision: 3, compactRevision: 3 })).toMatchObject({ hash });
});

/** Somebody who waits for a hash until `leave`. */
class Client {
  private listener = (): void => {};

  onCancel(listener: () => void): void {
    this.listener = listener;
  }

  leave(): void {
    this.listener();
  }
}

test("a client that repeats a slow call costs one pass over the store, because those that it gave up end", async () => {
  const member = memberWithKeys("1", "2");
  const clients = [new Client(), new Client(), new Client()];
  const [first, second, third] = clients.map((client) => member.hashes.keysAt(3, client));
  clients[0]!.leave();
  clients[1]!.leave();
  await expect(first).rejects.toThrow("Canceled");
  await expect(second).rejects.toThrow("Canceled");
  expect(await third).toMatchObject({ hashRevision: 3 });
  expect(member.passes).toBe(1);
});
