/** What a collector says about the spans that it got (opentelemetry-proto, "OTLP/gRPC Response"). */
import { detailsOf } from "../../client/connection/status-details.js";
import { ExportTraceServiceResponse } from "../../gen/otlp.js";
import { RetryInfo } from "../../gen/rpc_status.js";
import { RpcStatus, StatusCode } from "../../http2/rpc.js";

interface PartialSuccess {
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
  const delayMs = retryDelayMs(error);
  const isTemporary =
    temporary.has(error.code) || (error.code === StatusCode.ResourceExhausted && delayMs !== undefined);
  return isTemporary ? { delayMs } : "never";
}

/** Undefined if the collector took all spans and has no warning. */
export function partialSuccess(response: Uint8Array): PartialSuccess | undefined {
  try {
    const { rejectedSpans = 0n, errorMessage = "" } =
      ExportTraceServiceResponse.decode(response).partialSuccess ?? {};
    if (rejectedSpans <= 0n && errorMessage === "") return undefined;
    return { rejectedSpans: Number(rejectedSpans), text: errorMessage };
  } catch {
    // The call has succeeded, so a malformed response must not make the exporter send the spans again.
    return undefined;
  }
}

function retryDelayMs(status: RpcStatus): number | undefined {
  const [info] = detailsOf(status, "type.googleapis.com/google.rpc.RetryInfo", RetryInfo);
  if (info === undefined) return undefined;
  const { seconds = 0n, nanos = 0 } = info.retryDelay ?? {};
  return Math.max(0, Number(seconds) * 1_000 + nanos / 1_000_000);
}
