/**
 * Long range answers are encoded in reused memory. If one of these tests fails, a client gets pairs of
 * another answer, or no memory is reused and every page costs twice as much.
 */
import { describe, expect, test } from "vitest";
import { limits } from "../../../src/base/limits.js";
import { encodeRangeResponse, pairFields } from "../../../src/core/mvcc/codec.js";
import { RangeEncoder } from "../../../src/core/mvcc/range/range-encoder.js";
import { SortOrder, SortTarget } from "../../../src/core/mvcc/requests.js";
import type { MvccStore } from "../../../src/core/mvcc/store.js";
import { freshStore, put, range } from "../../support/fakes/mvcc.js";
import { testMemory } from "../../support/fakes/test-memory.js";

const header = { clusterId: 1n, memberId: 2n, revision: 3, raftTerm: 4 };

function filled(count: number, valueBytes: (number: number) => number): MvccStore {
  const { store } = freshStore();
  for (let number = 0; number < count; number++) {
    const fill = String.fromCharCode(65 + (number % 26));
    store.put(put(`k${String(number).padStart(5, "0")}`, fill.repeat(valueBytes(number))));
  }
  return store;
}

function encoded(store: MvccStore, request = range("k", "l")): readonly Uint8Array[] {
  const cursor = store.openRange(request);
  const encoder = new RangeEncoder(header, pairFields.range, testMemory.pool);
  while (!cursor.nextInto(encoder));
  return encoder.finish(cursor);
}

const piecesOf = (parts: readonly Uint8Array[]): Uint8Array[] =>
  parts.map((part) => testMemory.pool.lentWith(part)).filter((buffer) => buffer !== undefined);
const buffersOf = (buffers: readonly Uint8Array[]): ReadonlySet<ArrayBufferLike> =>
  new Set(buffers.map(({ buffer }) => buffer));

describe("a range answer encoded while it is read", () => {
  test("has the same bytes as one encoded at once, for values of any size", () => {
    const sizes = [0, 1, 100, 3_000, 4_090, 4_200, 70_000];
    const store = filled(1_500, (number) => sizes[number % sizes.length]!);
    const requests = [
      range("k", "l"),
      range("k", "l", { limit: 700 }),
      range("k", "l", { keysOnly: true }),
      range("k", "l", { sortOrder: SortOrder.Descend, sortTarget: SortTarget.Value, limit: 300 }),
      range("k", "l", { keysOnly: true, sortTarget: SortTarget.Value, limit: 300 }),
      range("k", "l", { countOnly: true }),
      range("m", "n"),
    ];
    for (const request of requests) {
      const whole = encodeRangeResponse(header, store.range(request));
      expect(Buffer.concat(encoded(store, request)).equals(Buffer.concat(whole))).toBe(true);
    }
  });

  test("is a single part without lent memory if it is small", () => {
    const parts = encoded(filled(10, () => 100));
    expect(parts).toHaveLength(1);
    expect(piecesOf(parts)).toEqual([]);
  });

  test("reuses memory only after it was given back", () => {
    const store = filled(1_000, () => 256);
    const first = encoded(store);
    const bytes = Buffer.concat(first);
    const lent = piecesOf(first);
    expect(lent).toHaveLength(Math.ceil(bytes.length / limits.answerBufferBytes));
    const second = encoded(store);
    expect(buffersOf([...lent, ...piecesOf(second)]).size).toBe(2 * lent.length);
    expect(Buffer.concat(first).equals(bytes)).toBe(true);
    for (const buffer of lent) testMemory.pool.giveBack(buffer);
    const third = piecesOf(encoded(store));
    expect(buffersOf([...lent, ...third]).size).toBe(lent.length);
    expect(Buffer.concat(second).equals(bytes)).toBe(true);
  });
});
