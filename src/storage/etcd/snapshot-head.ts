/** What precedes the store in a snapshot that a leader sends: the size of its message in 8 bytes, and the message; etcd's. */
import { concatBytes, viewOf } from "../../base/bytes.js";
import { limits } from "../../base/limits.js";
import type { SnapshotMessage } from "../../core/raft/message.js";
import { decodeMessage, encodeMessage } from "../../core/raft/message-codec.js";
import { ByteSource } from "../chunks.js";
import { encodeUint64 } from "./etcd-schema.js";
import { SnapshotError } from "./snapshot-error.js";

const sizeBytes = 8;

export function encodeSnapshotHead(message: SnapshotMessage): Uint8Array {
  const encoded = encodeMessage(message);
  return concatBytes([encodeUint64(encoded.length), encoded]);
}

/** `store`: what follows the message. Errors: SnapshotError and ProtoError. */
export async function readSnapshotHead(
  body: AsyncIterable<Uint8Array>,
): Promise<{ readonly message: SnapshotMessage; readonly store: AsyncIterable<Uint8Array> }> {
  const source = new ByteSource(body, () => new SnapshotError("the snapshot ends before its message does"));
  const size = viewOf(await source.take(sizeBytes)).getBigUint64(0);
  if (size > limits.etcdSnapshotMessageBytesMax) {
    throw new SnapshotError(`the message of the snapshot has ${size} bytes`);
  }
  const message = decodeMessage(await source.take(Number(size)));
  if (message.type !== "MsgSnap") throw new SnapshotError(`a snapshot begins with ${message.type}`);
  return { message, store: source.rest() };
}
