/** A snapshot of an etcd leader that is cut or wrong must leave the member as it was: it goes on with its old store. */
import { mkdir, readdir } from "node:fs/promises";
import { expect, test } from "vitest";
import { encodeKeyValue } from "../../../src/core/mvcc/key-value.js";
import type { Message } from "../../../src/core/raft/message.js";
import { encodeMessage } from "../../../src/core/raft/message-codec.js";
import { emptyConfState } from "../../../src/core/raft/types.js";
import { encodeUint64 } from "../../../src/storage/etcd/etcd-schema.js";
import { receiveEtcdSnapshot } from "../../../src/storage/etcd/receive-etcd-snapshot.js";
import { deps } from "../../support/store-fixture.js";
import { storePath } from "../store-path.js";
import { writeDatabase } from "./database-file.js";

const latin1 = (bytes: Uint8Array): string => Buffer.from(bytes).toString("latin1");
const pair = { key: Buffer.from("a"), createRevision: 2, modRevision: 2, version: 1, lease: 0n };
const revisionKey = `${"\0".repeat(7)}\x02_${"\0".repeat(8)}`;
const database = writeDatabase({
  key: [[revisionKey, latin1(encodeKeyValue({ ...pair, value: Buffer.alloc(9_000) }))]],
  members: [["1", '{"id":1,"peerURLs":["http://a:1"]}']],
  meta: [
    ["consistent_index", latin1(encodeUint64(9))],
    ["term", latin1(encodeUint64(2))],
  ],
});

function bodyOf(message: Message, pages: Uint8Array = database): Buffer {
  const encoded = encodeMessage(message);
  return Buffer.concat([encodeUint64(encoded.length), encoded, pages]);
}

function snapshotAt(index: number): Message {
  const metadata = { index, term: 2, confState: { ...emptyConfState, voters: [1n] } };
  return { type: "MsgSnap", from: 1n, to: 2n, term: 2, snapshot: { data: Buffer.alloc(0), metadata } };
}

/** Returns the error, or "taken". Throws if a refused snapshot leaves files. */
async function resultOf(body: Buffer, broken?: Error): Promise<string> {
  let result = "taken";
  const directory = await storePath();
  async function* chunks(): AsyncGenerator<Uint8Array> {
    for (let at = 0; at < body.length; at += 1_000) yield body.subarray(at, at + 1_000);
    if (broken !== undefined) throw broken;
  }
  await mkdir(directory);
  try {
    await (await receiveEtcdSnapshot(directory, chunks(), deps)).snapshot.discard();
  } catch (error) {
    result = (error as Error).message;
  }
  expect(await readdir(directory)).toEqual([]);
  return result;
}

test("a sound snapshot is taken", async () => {
  expect(await resultOf(bodyOf(snapshotAt(9)))).toBe("taken");
  // Entries without an effect on the file.
  expect(await resultOf(bodyOf(snapshotAt(12)))).toBe("taken");
});

test("a snapshot that is cut or whose connection breaks is refused", async () => {
  const whole = bodyOf(snapshotAt(9));
  for (const length of [0, 5, 20, whole.length - database.length, whole.length - 5_000, whole.length - 1])
    expect([length, await resultOf(whole.subarray(0, length))]).not.toEqual([length, "taken"]);
  expect(await resultOf(whole.subarray(0, 5_000), new Error("aborted"))).toBe("aborted");
});

test("entries are never applied twice: a file that is ahead of its message is refused", async () => {
  expect(await resultOf(bodyOf(snapshotAt(8)))).toBe("the snapshot of index 8 has a file of index 9");
});

test("another message, or the size of one that fits nowhere, is refused before anything is written", async () => {
  const heartbeat: Message = {
    type: "MsgHeartbeat",
    from: 1n,
    to: 2n,
    term: 2,
    commit: 1,
    context: Buffer.alloc(0),
  };
  expect(await resultOf(bodyOf(heartbeat))).toBe("a snapshot begins with MsgHeartbeat");
  expect(await resultOf(Buffer.alloc(100, 0xff))).toMatch(/^the message of the snapshot has \d+ bytes$/);
});
