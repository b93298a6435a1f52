/** A sampled call on its way through the member. */
import type { RequestId } from "../../base/brand.js";
import { StoreError } from "../../base/etcd/errors.js";
import { GrpcCode } from "../../base/grpc-code.js";
import { WallTime } from "../../base/wall-time.js";
import type { CallTrace } from "../../core/auth/caller.js";
import { RpcStatus } from "../../http2/rpc.js";
import type { SpanExporter } from "./span-exporter.js";
import { newSpanId, type SpanContext } from "./trace-context.js";
import type { TracedWrites } from "./traced-writes.js";

const wallTime = new WallTime(2);

/** The failures that are errors of a server (OpenTelemetry's conventions for gRPC). All others are answers, such as "not found". */
const serverErrors: ReadonlySet<number> = new Set([
  GrpcCode.Unknown,
  GrpcCode.DeadlineExceeded,
  GrpcCode.Unimplemented,
  GrpcCode.Internal,
  GrpcCode.Unavailable,
  GrpcCode.DataLoss,
]);

/** The gRPC status of a call: 0 after a success. */
export function statusOf(error: unknown): number {
  if (error === undefined) return 0;
  if (error instanceof StoreError) return GrpcCode[error.shown[0]];
  return error instanceof RpcStatus ? error.code : GrpcCode.Unknown;
}

/** The text of a server error; undefined for any other error. */
export function errorText(error: unknown): string | undefined {
  if (!serverErrors.has(statusOf(error))) return undefined;
  return error instanceof Error ? error.message : String(error);
}

export class TracedCall implements CallTrace, SpanContext {
  readonly spanId = newSpanId();
  /** The clock's origin, shared by all spans of the call, so that a correction of the clock does not move them apart. */
  private readonly originMs = wallTime.originMs();
  private readonly proposals: RequestId[] = [];

  constructor(
    readonly traceId: Uint8Array,
    private readonly deps: {
      readonly writes: TracedWrites;
      readonly exporter: Pick<SpanExporter, "add">;
    },
  ) {}

  proposed(id: RequestId): void {
    this.proposals.push(id);
    this.deps.writes.begin(id, (...part) => this.addPart(...part));
  }

  /** Both times are those of `performance.now`. */
  addPart(name: string, startedMs: number, endedMs: number, error: unknown): void {
    this.deps.exporter.add({
      ...{ traceId: this.traceId, spanId: newSpanId(), parentId: this.spanId, name, kind: "internal" },
      ...this.period(startedMs, endedMs),
      ...{ attributes: {}, error: errorText(error) },
    });
  }

  /** The times of a span, in milliseconds since 1970. */
  period(startedMs: number, endedMs: number): { readonly startedMs: number; readonly endedMs: number } {
    return { startedMs: this.originMs + startedMs, endedMs: this.originMs + endedMs };
  }

  /** The client gets its answer. */
  end(error: unknown): void {
    for (const id of this.proposals) this.deps.writes.end(id, error);
  }
}
