/** Converts pairs and events of the API to the form that watch-checker.ts reads. */

import { createHash } from "node:crypto";
import { bytesToLatin1 } from "../../src/base/bytes.js";
import type { KeyValue } from "../../src/gen/kv.js";
import type { RecordedEvent, RecordedPair } from "./watch-checker.js";

/** Longer values are stored as a hash, because a run records millions of events. */
const valueBytesMax = 64;

export function recordedPair(pair: KeyValue, textOf = recordedValue): RecordedPair {
  return {
    key: bytesToLatin1(pair.key),
    value: textOf(pair.value),
    createRevision: Number(pair.createRevision),
    modRevision: Number(pair.modRevision),
    version: Number(pair.version),
  };
}

export function recordedValue(value: Uint8Array): string {
  if (value.length <= valueBytesMax) return bytesToLatin1(value);
  return `${value.length} bytes, ${createHash("sha1").update(value).digest("hex")}`;
}

export function recordedEvent(
  kind: RecordedEvent["kind"],
  pair: KeyValue,
  previous: KeyValue | undefined,
): RecordedEvent {
  return {
    kind,
    pair: recordedPair(pair),
    previous: previous === undefined ? undefined : recordedPair(previous),
  };
}
