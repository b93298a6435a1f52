/** What a collector says about the spans that it got (opentelemetry-proto, "OTLP/gRPC Response"). */
import { utf8Text } from "../../base/bytes.js";
import { ProtoError, ProtoReader, wireBytes, wireVarint } from "../../base/protobuf/protowire.js";
import { RpcStatus, StatusCode } from "../../http2/rpc.js";

export interface PartialSuccess {
  readonly rejectedSpans: number;
  /** A warning if no span was rejected. */
  readonly text: string;
}

/** `delayMs`: at least; undefined if the collector does not say when. */
export type Retry = "never" | { readonly delayMs: number | undefined };

const temporary: ReadonlySet<StatusCode> = new Set([
  StatusCode.Canceled,
  StatusCode.DeadlineExceeded,
  StatusCode.Aborted,
  StatusCode.OutOfRange,
  StatusCode.Unavailable,
  StatusCode.DataLoss,
]);

/** When the same spans may be sent again after a failure. */
export function retryAfter(error: unknown): Retry {
  // There was no connection.
  if (!(error instanceof RpcStatus)) return { delayMs: undefined };
  const delayMs = error.details === undefined ? undefined : retryDelayMs(error.details);
  const isTemporary =
    temporary.has(error.code) || (error.code === StatusCode.ResourceExhausted && delayMs !== undefined);
  return isTemporary ? { delayMs } : "never";
}

/** ExportTraceServiceResponse. Undefined if the collector took all spans and has no warning. */
export function partialSuccess(response: Uint8Array): PartialSuccess | undefined {
  for (const part of bytesOf(response, 1)) {
    const [rejectedSpans = 0] = numbersOf(part, 1);
    const text = bytesOf(part, 2).map(utf8Text).join("");
    if (rejectedSpans > 0 || text !== "") return { rejectedSpans, text };
  }
  return undefined;
}

/** google.rpc.Status with a google.rpc.RetryInfo among its details. */
function retryDelayMs(status: Uint8Array): number | undefined {
  for (const detail of bytesOf(status, 3)) {
    const type = bytesOf(detail, 1).map(utf8Text).join("");
    if (!type.endsWith("/google.rpc.RetryInfo")) continue;
    const [info = new Uint8Array()] = bytesOf(detail, 2);
    const [duration = new Uint8Array()] = bytesOf(info, 1);
    const [[seconds = 0], [nanoseconds = 0]] = [numbersOf(duration, 1), numbersOf(duration, 2)];
    return Math.max(0, seconds * 1_000 + nanoseconds / 1_000_000);
  }
  return undefined;
}

function bytesOf(message: Uint8Array, field: number): readonly Uint8Array[] {
  return fieldsOf(message, field * 8 + wireBytes, (reader) => reader.slice());
}

function numbersOf(message: Uint8Array, field: number): readonly number[] {
  return fieldsOf(message, field * 8 + wireVarint, (reader) => Number(reader.int64Big()));
}

/** Fields of a broken message count as absent. */
function fieldsOf<Value>(
  message: Uint8Array,
  wanted: number,
  read: (reader: ProtoReader) => Value,
): readonly Value[] {
  const found: Value[] = [];
  const reader = new ProtoReader(message);
  try {
    while (reader.more) {
      const tag = reader.tag();
      if (tag === wanted) found.push(read(reader));
      else reader.skip(tag);
    }
  } catch (error) {
    if (!(error instanceof ProtoError)) throw error;
  }
  return found;
}
