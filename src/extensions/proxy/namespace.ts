/**
 * `--namespace`: clients see only the keys with a prefix, and do not see the prefix. It is put before the keys in their requests, and
 * removed from the keys in the answers. `keyFields` says where these are. What administrators set or see is that of the whole cluster:
 * users with their permissions, limits, the audit log, snapshots.
 */

import type { DescMessage } from "@bufbuild/protobuf";
import { emptyBytes } from "../../base/bytes.js";
import { KeyPrefix } from "../../base/key-prefix.js";
import { limits } from "../../base/limits.js";
import { ProtoReader, ProtoWriter, wireBytes } from "../../base/protobuf/protowire.js";
import type { MethodPath } from "../../gen/descriptors.js";
import type { GeneratedMessage } from "../../http2/grpc/generated-codec.js";
import { RpcStatus, StatusCode } from "../../http2/rpc.js";
import { messagesOf } from "../../net/api/json/messages.js";
import type { Translation } from "./forward.js";
import { type KeyFieldKind, keyFieldsOf } from "./key-fields.js";

/** Returns what a field has on the other side of the proxy. Undefined: it is left out. */
type FieldRewrite = (kind: KeyFieldKind, value: Uint8Array) => Uint8Array | undefined;

export class Namespace {
  private readonly prefix: KeyPrefix;

  /** `prefix` is a text in UTF-8, and not empty. */
  constructor(prefix: Uint8Array) {
    this.prefix = new KeyPrefix(prefix);
  }

  /** Errors: RpcStatus for bytes that are no such message. */
  translation(rpcPath: MethodPath): Translation {
    if (rpcPath === "/quorate.v1.Backups/BackupCheck")
      return { request: refuseBackups, response: refuseBackups };
    const { input, output } = messagesOf(rpcPath);
    return {
      request: (bytes) => readable(() => rewritten(input, bytes, this.inside, true)),
      response: (bytes) => readable(() => rewritten(output, bytes, this.outside, false)),
    };
  }

  private readonly inside: FieldRewrite = (kind, value) => {
    switch (kind) {
      case "key":
      case "other key":
        return this.prefix.key(value);
      case "first key":
        return this.prefix.firstKey(value);
      case "end":
        return this.prefix.rangeEnd(value);
      case "prefix":
      case "other prefix":
        return this.prefix.before(value);
      default:
        return value;
    }
  };

  /** The keys of a lease can lie outside of the namespace. */
  private readonly outside: FieldRewrite = (_place, value) => this.prefix.strip(value);
}

/** `quorate undo` would take the keys in the backups, which have their whole names, for those of the namespace. */
function refuseBackups(): never {
  throw new RpcStatus(
    StatusCode.FailedPrecondition,
    "a proxy with a namespace does not show the backups; call a member",
  );
}

/** The member's limit on nesting. Keys nested deeper would be left as they are. */
const messageDepthMax = 2 * (limits.txnDepthMax + 2);

/** `isRequest`: protobuf leaves out empty fields, and an empty one can stand for all keys. */
function rewritten(
  type: DescMessage,
  bytes: Uint8Array,
  change: FieldRewrite,
  isRequest: boolean,
  depth = 1,
): Uint8Array {
  const kinds = keyFieldsOf(type);
  if (kinds.size === 0) return bytes;
  if (depth > messageDepthMax)
    throw new RpcStatus(StatusCode.InvalidArgument, "etcdserver: too many operations in txn request");
  const reader = new ProtoReader(bytes);
  const writer = new ProtoWriter(bytes.length + 64);
  const seen = new Set<number>();
  while (reader.more) {
    const start = reader.position;
    const tag = reader.tag();
    const field = tag >>> 3;
    const kind = kinds.get(field);
    if (kind === undefined || (tag & 7) !== wireBytes) {
      reader.skip(tag);
      writer.raw(bytes.subarray(start, reader.position));
      continue;
    }
    seen.add(field);
    const value = reader.slice();
    const other =
      typeof kind === "string" ? change(kind, value) : rewritten(kind, value, change, isRequest, depth + 1);
    if (other !== undefined) writer.bytesFieldAlways(field, other);
  }
  for (const [field, kind] of isRequest ? kinds : [])
    if (typeof kind === "string" && !seen.has(field)) writer.bytesField(field, change(kind, emptyBytes)!);
  return writer.finish();
}

/** Errors: RpcStatus for bytes that are no such message. */
export function decodeMessage<Message>(
  codec: Pick<GeneratedMessage<Message>, "decode">,
  bytes: Uint8Array,
): Message {
  return readable(() => codec.decode(bytes));
}

function readable<Result>(read: () => Result): Result {
  try {
    return read();
  } catch (error) {
    if (error instanceof RpcStatus) throw error;
    const text = `grpc: error unmarshalling request: ${(error as Error).message}`;
    throw new RpcStatus(StatusCode.Internal, text);
  }
}
