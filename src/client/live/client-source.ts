/** Live copies of the gRPC client. */
import { latin1ToBytes } from "../../base/bytes.js";
import type { Kv } from "../services/kv.js";
import type { Maintenance } from "../services/maintenance.js";
import type { Timelines } from "../services/timelines.js";
import { checkOptions } from "../unknown-options.js";
import type { Watches } from "../watch/watch.js";
import type { Watcher } from "../watch/watcher.js";
import type { StoredPair } from "./key-store.js";
import { textOf } from "./key-text.js";
import { timelineSource } from "./known-timeline.js";
import type { LiveSource } from "./live-source.js";

/** Makes the values of a copy from what is stored. If it throws, the last good value stays. */
export type LiveDecoder<Value> =
  | { readonly decode: (text: string) => Value; readonly decodeBytes?: undefined }
  /** A decoder for binary values. */
  | { readonly decodeBytes: (bytes: Uint8Array) => Value; readonly decode?: undefined };

export function decoderOf<Value>({
  decode,
  decodeBytes,
}: Partial<LiveDecoder<Value>>): (pair: StoredPair) => Value {
  if (decodeBytes !== undefined) return ({ value }) => decodeBytes(latin1ToBytes(value));
  if (decode !== undefined) return ({ value }) => decode(textOf(value));
  // Then the type of the values is string.
  return ({ value }) => textOf(value) as Value;
}

export function clientSource(
  kv: Kv,
  watches: Watches,
  maintenance: Maintenance,
  timelines: Timelines,
): LiveSource {
  return {
    ...timelineSource(timelines),
    callMs: watches.callMs,
    get: (key, options) => kv.get(key, options),
    watch: ({ key, rangeEnd }, startRevision) => watches.watchOneServer(key, { rangeEnd, startRevision }),
    requestProgress: (watch) => watches.requestProgressOf(watch as Watcher),
    status: (options) => maintenance.status(options),
    checkOptions,
    warn: (error) => process.emitWarning(error),
  };
}
