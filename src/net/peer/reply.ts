/** The messages `Reply` and `Chunk` of proto/peer.proto, whose long parts are not copied. */
import { partsBytes } from "../../base/bytes.js";
import { ProtoError, ProtoReader, ProtoWriter, wireBytes } from "../../base/protobuf/protowire.js";
import type { MessageParts } from "../../core/raft/message-codec.js";

/** A tag of one byte, and a length. */
const headBytesMax = 11;

function fieldParts(field: number, content: MessageParts): MessageParts {
  const head = new ProtoWriter(headBytesMax).varint(field * 8 + wireBytes).varint(partsBytes(content));
  return [head.finish(), ...content];
}

/** The one field of a message, whose bytes are shared. Throws ProtoError. */
function readField(bytes: Uint8Array): { readonly field: number; readonly content: Uint8Array } {
  const reader = new ProtoReader(bytes);
  const tag = reader.more ? reader.tag() : 0;
  if (tag % 8 !== wireBytes) throw new ProtoError("a message without content");
  return { field: tag >>> 3, content: reader.slice() };
}

export const replyParts = {
  message: (message: MessageParts) => fieldParts(2, message),
};

/** Undefined for a reply of another kind. */
export function messageInReply(bytes: Uint8Array): Uint8Array | undefined {
  const { field, content } = readField(bytes);
  return field === 2 ? content : undefined;
}

export const chunkParts = {
  message: (message: MessageParts) => fieldParts(1, message),
  snapshot: (chunk: Uint8Array) => fieldParts(2, [chunk]),
};

export function readChunk(bytes: Uint8Array): {
  readonly message?: Uint8Array;
  readonly snapshot?: Uint8Array;
} {
  const { field, content } = readField(bytes);
  if (field === 1) return { message: content };
  return field === 2 ? { snapshot: content } : {};
}
