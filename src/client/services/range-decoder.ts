/**
 * Decodes the response to a range, which may have hundreds of thousands of pairs. The generated code makes two empty arrays for each pair
 * that it then drops, and `received` would visit each pair again.
 */
import { ProtoReader } from "../../base/protobuf/protowire.js";
import { ResponseHeader } from "../../gen/etcdserver.js";
import { asBuffer, type KeyValue, noBytes, type RangeResponse } from "../responses.js";

/** A tag is the field number × 8 + the wire type. */
const rangeTags = { header: 10, kvs: 18, more: 24, count: 32 } as const;
const pairTags = { key: 10, createRevision: 16, modRevision: 24, version: 32, value: 42, lease: 48 } as const;

/** Keys and values share memory with `bytes`. Errors: those of malformed bytes. */
export function decodeRangeResponse(bytes: Uint8Array): RangeResponse {
  const reader = new ProtoReader(asBuffer(bytes));
  let header: ResponseHeader | undefined;
  const kvs: KeyValue[] = [];
  let more = false;
  let count = 0n;
  while (reader.more) {
    const tag = reader.tag();
    if (tag === rangeTags.kvs) kvs.push(readPair(reader.message()));
    else if (tag === rangeTags.header) header = ResponseHeader.decode(reader.slice());
    else if (tag === rangeTags.more) more = reader.bool();
    else if (tag === rangeTags.count) count = reader.int64Big();
    else reader.skip(tag);
  }
  return { header: header!, kvs, more, count };
}

function readPair(reader: ProtoReader): KeyValue {
  const pair = { key: noBytes, createRevision: 0n, modRevision: 0n, version: 0n, value: noBytes, lease: 0n };
  while (reader.more) {
    const tag = reader.tag();
    if (tag === pairTags.key) pair.key = asBuffer(reader.slice());
    else if (tag === pairTags.createRevision) pair.createRevision = reader.int64Big();
    else if (tag === pairTags.modRevision) pair.modRevision = reader.int64Big();
    else if (tag === pairTags.version) pair.version = reader.int64Big();
    else if (tag === pairTags.value) pair.value = asBuffer(reader.slice());
    else if (tag === pairTags.lease) pair.lease = reader.int64Big();
    else reader.skip(tag);
  }
  return pair;
}
