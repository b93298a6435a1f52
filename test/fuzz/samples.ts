/** Values that several targets encode as their seeds. */
import { type DescMessage, toBinary } from "@bufbuild/protobuf";
import type { RevisionRecord } from "../../src/core/mvcc/contract.js";
import { encodeKeyValue, encodeTombstone } from "../../src/core/mvcc/key-value.js";
import { type ConfState, type Entry, EntryType, emptyConfState } from "../../src/core/raft/types.js";
import { sample } from "../net/api/json/sample.js";

export const confState: ConfState = { ...emptyConfState, voters: [1n, 2n, 2n ** 63n], learners: [4n] };

export function entry(index: number, term = 1, dataBytes = 9): Entry {
  return { index, term, type: EntryType.Normal, data: Buffer.alloc(dataBytes, index) };
}

const key = Buffer.from("key");

function put(main: number, sub: number, version: number): RevisionRecord {
  const pair = { key, value: Buffer.from("value"), createRevision: 2, modRevision: main, version, lease: 7n };
  return { main, sub, tombstone: false, keyValue: encodeKeyValue(pair) };
}

export const revisions: readonly RevisionRecord[] = [
  put(2, 0, 1),
  put(3, 0, 2),
  put(3, 1, 3),
  { main: 5, sub: 0, tombstone: true, keyValue: encodeTombstone(key) },
];

/** Encoded messages with a value in each field. Together they have each member of a oneof. */
export function sampleMessages(type: DescMessage): readonly Uint8Array[] {
  return [1, 2, 3, 4, 5].map((depth) => toBinary(type, sample(type, depth).message));
}
