/** Decodes WatchRequest and encodes WatchResponse. */

import type { Revision } from "../../../base/brand.js";
import { allocateBytes, utf8Bytes } from "../../../base/bytes.js";
import { limits } from "../../../base/limits.js";
import { type Field, field, messageReader } from "../../../base/protobuf/message-reader.js";
import { ProtoReader, ProtoWriter, wireBytes } from "../../../base/protobuf/protowire.js";
import { headerBytes, type ResponseHeader } from "../encode.js";
import type { EncodedEvents } from "./event-batch.js";
import type { WatchCreate, WatchId } from "./watch.js";
import { WatchOption } from "./watch-options.js";

export type WatchRequest =
  | { readonly kind: "create"; readonly create: WatchCreate }
  | { readonly kind: "cancel"; readonly watchId: WatchId }
  | { readonly kind: "progress" }
  /** No request that this version knows. It is ignored, as in etcd. */
  | { readonly kind: "none" };

/** Ids of usual size are numbers, which need less memory. */
function readWatchId(reader: ProtoReader): WatchId {
  const id = reader.int64Big();
  const asNumber = Number(id);
  return Number.isSafeInteger(asNumber) ? asNumber : id;
}

const watchId = (number: number): Field<WatchId> => ({ absent: 0, readers: { [number * 8]: readWatchId } });

const option =
  (bit: number) =>
  (reader: ProtoReader, options: number): number =>
    reader.bool() ? options | bit : options & ~bit;

const readCreate = messageReader<WatchCreate>({
  key: field.bytes(1),
  rangeEnd: field.bytes(2),
  startRevision: field.int64(3),
  watchId: watchId(7),
  options: {
    absent: 0,
    readers: {
      [4 * 8]: option(WatchOption.ProgressNotify),
      [5 * 8]: (reader, options) => options | filterOption(reader.int64()),
      [5 * 8 + wireBytes]: (reader, before) => {
        let options = before;
        for (const packed = reader.message(); packed.more;) options |= filterOption(packed.int64());
        return options;
      },
      [6 * 8]: option(WatchOption.PrevKv),
      [8 * 8]: option(WatchOption.Fragment),
    },
  },
});

const readCancel = messageReader<{ readonly watchId: WatchId }>({ watchId: watchId(1) });

const readRequest = messageReader<{ readonly request: WatchRequest }>({
  request: {
    absent: { kind: "none" },
    readers: {
      [1 * 8 + wireBytes]: (reader) => ({ kind: "create", create: readCreate(reader.message()) }),
      [2 * 8 + wireBytes]: (reader) => ({ kind: "cancel", ...readCancel(reader.message()) }),
      [3 * 8 + wireBytes]: (reader) => {
        reader.slice();
        return { kind: "progress" };
      },
    },
  },
});

/** Errors: ProtoError. Keys share memory with `bytes`. */
export function decodeWatchRequest(bytes: Uint8Array): WatchRequest {
  return readRequest(new ProtoReader(bytes)).request;
}

/** The inverse of `decodeWatchRequest`. */
export function encodeWatchRequest(request: WatchRequest): Uint8Array {
  const inner = new ProtoWriter(64);
  const within = (number: number): Uint8Array =>
    new ProtoWriter(64).bytesFieldAlways(number, inner.finish()).finish();
  switch (request.kind) {
    case "create": {
      const { key, rangeEnd, startRevision, watchId, options } = request.create;
      const has = (bit: number): boolean => (options & bit) !== 0;
      const filters = [0, 1].filter((filter) => has(filterOption(filter)));
      inner
        .bytesField(1, key)
        .bytesField(2, rangeEnd)
        .int64Field(3, startRevision)
        .boolField(4, has(WatchOption.ProgressNotify))
        .bytesField(5, Uint8Array.from(filters))
        .boolField(6, has(WatchOption.PrevKv))
        .bigField(7, BigInt(watchId))
        .boolField(8, has(WatchOption.Fragment));
      return within(1);
    }
    case "cancel":
      inner.bigField(1, BigInt(request.watchId));
      return within(2);
    case "progress":
      return within(3);
    case "none":
      return inner.finish();
  }
}

/** WatchCreateRequest.FilterType. An unknown filter is ignored, as in etcd. */
function filterOption(filter: number): number {
  if (filter === 0) return WatchOption.NoPut;
  return filter === 1 ? WatchOption.NoDelete : 0;
}

/** A WatchResponse without events. Absent fields are false, 0 or empty. */
export interface WatchAnswer {
  readonly watchId: WatchId;
  readonly created?: boolean;
  readonly canceled?: boolean;
  readonly compactRevision?: Revision;
  readonly cancelReason?: string;
}

export function encodeWatchAnswer(header: ResponseHeader, answer: WatchAnswer): readonly Uint8Array[] {
  const writer = new ProtoWriter(96);
  writer.raw(headerBytes(header));
  writeWatchId(writer, answer.watchId);
  writer
    .boolField(3, answer.created ?? false)
    .boolField(4, answer.canceled ?? false)
    .int64Field(5, answer.compactRevision ?? 0)
    .bytesField(6, utf8Bytes(answer.cancelReason ?? ""));
  return [writer.finish()];
}

/**
 * Up to this size, events are copied into each watch's answer. Larger ones are shared: a slow client can have
 * answers of hundreds of watches waiting, and each copy would take memory.
 */
const copiedEventsBytesMax = 512;

/**
 * Heads of answers with shared events are cut from buffers of this size. It is small because one waiting head
 * keeps the whole buffer in memory.
 */
const headPoolBytes = 4096;
let heads = new ProtoWriter(headPoolBytes);

/** Holds a small answer until the next one. */
const small = new ProtoWriter(allocateBytes(copiedEventsBytesMax + limits.watchHeadBytesMax));

/**
 * Encodes header, watch id and events. `fragment`: more of the same answer follows. A small answer is valid
 * until the next call; the parts of a large one share the memory of `events`.
 */
export function encodeWatchEvents(
  responseHeader: ResponseHeader,
  watchId: WatchId,
  events: EncodedEvents,
  fragment: boolean,
): Uint8Array | readonly Uint8Array[] {
  const header = headerBytes(responseHeader);
  if (events.bytes > copiedEventsBytesMax) {
    if (heads.length > headPoolBytes - limits.watchHeadBytesMax) heads = new ProtoWriter(headPoolBytes);
    const from = heads.length;
    heads.raw(header);
    writeWatchId(heads, watchId);
    heads.boolField(7, fragment);
    return [heads.memory.subarray(from, heads.length), ...events.parts];
  }
  small.reset();
  small.raw(header);
  writeWatchId(small, watchId);
  return small.boolField(7, fragment).raw(events.parts[0]!).finish();
}

function writeWatchId(writer: ProtoWriter, watchId: WatchId): void {
  if (typeof watchId === "number") writer.int64Field(2, watchId);
  else writer.bigField(2, watchId);
}
