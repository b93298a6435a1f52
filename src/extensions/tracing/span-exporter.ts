/**
 * Sends spans to a collector by OTLP over gRPC (opentelemetry-proto, trace/v1). Spans gather until a batch is full, or for some seconds.
 * While the collector is away they wait, and the oldest are lost and counted when there are too many: a member never waits for it.
 */

import { atMost } from "../../base/async/at-most.js";
import { backoffMs } from "../../base/backoff.js";
import { utf8Bytes } from "../../base/bytes.js";
import type { Counter } from "../../base/etcd/metrics.js";
import { LoggedReasons } from "../../base/logged-reasons.js";
import type { Logger } from "../../base/logger.js";
import { ProtoWriter } from "../../base/protobuf/protowire.js";
import type { Clock } from "../../core/ports/clock.js";
import { connectGrpc, type GrpcChannel } from "../../http2/client/client.js";
import { partialSuccess, type Retry, retryAfter } from "./collector-answer.js";
import type { SpanContext } from "./trace-context.js";

export interface Span extends SpanContext {
  readonly parentId: Uint8Array | undefined;
  readonly name: string;
  /** "server": a call of a client. "internal": a part of it. */
  readonly kind: "server" | "internal";
  readonly startedMs: number;
  readonly endedMs: number;
  readonly attributes: Readonly<Record<string, string | number>>;
  /** Undefined after a success. */
  readonly error: string | undefined;
}

export interface ExporterOptions {
  readonly host: string;
  readonly port: number;
  readonly serviceName: string;
  readonly instanceId: string;
}

const caller = "extras/tracing";
const path = "/opentelemetry.proto.collector.trace.v1.TraceService/Export";
const intervalMs = 5_000;
const sendMsMax = 10_000;
/** A member that stops waits so long for the collector. The whole stop has 1.4 s (process-life.ts). */
const lastSendMsMax = 300;
/** Spans of one request, as in OpenTelemetry's own exporters. */
const batchSpansMax = 512;
/** The most spans that wait for export: about 4 MB, or 15 s at a thousand spans a second. */
const spansWaitingMax = 16_384;
/** Doubled after each failure, and shortened or lengthened by up to a half, so that members do not come back all at once. */
const firstRetryMs = 1_000;
const retryMsMax = 30_000;

export class SpanExporter {
  private waiting: Span[] = [];
  private channel: GrpcChannel | undefined;
  private sending: Promise<void> = Promise.resolve();
  private isSending = false;
  private isFailing = false;
  private isClosed = false;
  private failures = 0;
  /** The collector's warnings about spans that it accepted. It may repeat them in each answer. */
  private readonly remarks = new LoggedReasons();
  /** The number of spans lost since the last log line about them. */
  private lostSpans = 0;
  /** Set while the exporter waits before it tries again. */
  private cancelRetry: (() => void) | undefined;
  private readonly stopTimer: () => void;

  constructor(
    private readonly options: ExporterOptions,
    private readonly deps: {
      readonly clock: Clock;
      readonly logger: Logger;
      /** Counts spans that no collector will get. */
      readonly lost: Pick<Counter, "add">;
    },
  ) {
    this.stopTimer = deps.clock.every(intervalMs, () => {
      this.reportLoss();
      if (this.cancelRetry === undefined) void this.flush();
    });
  }

  add(span: Span): void {
    this.waiting.push(span);
    if (this.waiting.length > spansWaitingMax) {
      this.waiting.shift();
      this.lose(1);
    }
    const isFull = this.waiting.length >= batchSpansMax;
    if (isFull && !this.isSending && this.cancelRetry === undefined) void this.flush();
  }

  /** Resolves when all spans so far are sent or refused, or when the collector has failed. Then they are sent again later. */
  flush(): Promise<void> {
    this.isSending = true;
    this.sending = this.sending.then(() => this.sendBatches());
    return this.sending;
  }

  async close(): Promise<void> {
    this.stopTimer();
    this.isClosed = true;
    const sent = this.flush().then(() => this.channel?.close());
    await atMost(lastSendMsMax, sent, this.deps.clock);
    if (this.waiting.length === 0) return;
    this.deps.logger.info(caller, "the member stops before all traces were sent", {
      spans: this.waiting.length,
    });
  }

  private async sendBatches(): Promise<void> {
    this.cancelRetry?.();
    this.cancelRetry = undefined;
    let left = this.waiting.length;
    while (left > 0) {
      const batch = this.waiting.splice(0, batchSpansMax);
      const retry = await this.send(batch);
      if (retry !== undefined) {
        this.keep(batch, retry.delayMs);
        break;
      }
      // New spans wait for a full batch, or for the next interval.
      left = Math.max(left - batch.length, this.waiting.length >= batchSpansMax ? batchSpansMax : 0);
    }
    this.isSending = false;
  }

  /** Returns when to send the spans again; undefined if that is over. */
  private async send(spans: readonly Span[]): Promise<Exclude<Retry, "never"> | undefined> {
    try {
      const channel = await this.connected();
      const message = encodeSpans(spans, this.options);
      const response = await channel.unary(path, message, { timeoutMs: sendMsMax, metadata: {} });
      this.isFailing = false;
      this.failures = 0;
      this.notePartialSuccess(response);
      return undefined;
    } catch (error) {
      // Once, until it works again.
      if (!this.isFailing)
        this.deps.logger.warn(caller, "traces could not be sent to the collector", {
          address: this.address,
          error: (error as Error).message,
        });
      this.isFailing = true;
      const retry = retryAfter(error);
      if (retry !== "never") return retry;
      this.lose(spans.length);
      return undefined;
    }
  }

  private async connected(): Promise<GrpcChannel> {
    const { host, port } = this.options;
    if (this.channel === undefined || this.channel.closed)
      this.channel = await connectGrpc({
        ...{ host, port, tls: undefined, receiveBytesMax: 1 << 20, connectTimeoutMs: sendMsMax },
        ...{ keepaliveIntervalMs: 60_000, keepaliveTimeoutMs: sendMsMax, pingsOnlyInCalls: true },
      });
    return this.channel;
  }

  private keep(spans: readonly Span[], delayMs: number | undefined): void {
    const all = [...spans, ...this.waiting];
    this.waiting = all.slice(-spansWaitingMax);
    this.lose(all.length - this.waiting.length);
    if (this.isClosed) return;
    const doubledMs = backoffMs({ firstMs: firstRetryMs, msMax: retryMsMax }, this.failures++);
    // A collector may say "at once", also by leaving out the time.
    const pauseMs = Math.max(delayMs ?? 0, doubledMs * (0.5 + Math.random()));
    this.cancelRetry = this.deps.clock.after(pauseMs, () => void this.flush());
  }

  private notePartialSuccess(response: Uint8Array): void {
    const partial = partialSuccess(response);
    if (partial === undefined) return;
    const { rejectedSpans, text } = partial;
    if (rejectedSpans === 0) {
      if (this.remarks.isNew(text))
        this.deps.logger.info(caller, "the collector took all traces, and says", {
          address: this.address,
          text,
        });
      return;
    }
    this.deps.lost.add(rejectedSpans);
    const fields = { address: this.address, "rejected-spans": rejectedSpans, error: text };
    this.deps.logger.warn(caller, "the collector did not take all traces", fields);
  }

  private lose(spans: number): void {
    this.lostSpans += spans;
    this.deps.lost.add(spans);
  }

  private reportLoss(): void {
    if (this.lostSpans === 0) return;
    const fields = { address: this.address, spans: this.lostSpans };
    this.lostSpans = 0;
    this.deps.logger.warn(
      caller,
      "traces were lost, because the collector is away, too slow, or refuses them",
      fields,
    );
  }

  private get address(): string {
    return `${this.options.host}:${this.options.port}`;
  }
}

function attributes(writer: ProtoWriter, field: number, values: Span["attributes"]): void {
  for (const [name, value] of Object.entries(values))
    writer.messageField(field, (pair) =>
      pair.bytesField(1, utf8Bytes(name)).messageField(2, (any) => {
        if (typeof value === "string") any.bytesFieldAlways(1, utf8Bytes(value));
        else any.varint(3 * 8).varint(value);
      }),
    );
}

/** ExportTraceServiceRequest: one resource with one scope. */
export function encodeSpans(
  spans: readonly Span[],
  { serviceName, instanceId }: Pick<ExporterOptions, "serviceName" | "instanceId">,
): Uint8Array {
  const resource = {
    "service.name": serviceName,
    ...(instanceId === "" ? {} : { "service.instance.id": instanceId }),
  };
  const writer = new ProtoWriter(256 * spans.length);
  writer.messageField(1, (ofResource) => {
    ofResource.messageField(1, (inner) => attributes(inner, 1, resource));
    ofResource.messageField(2, (ofScope) => {
      ofScope.messageField(1, (scope) => scope.bytesField(1, utf8Bytes("quorate")));
      for (const span of spans) ofScope.messageField(2, (inner) => encodeSpan(inner, span));
    });
  });
  return writer.finish();
}

function encodeSpan(writer: ProtoWriter, span: Span): void {
  writer.bytesField(1, span.traceId).bytesField(2, span.spanId);
  if (span.parentId !== undefined) writer.bytesField(4, span.parentId);
  writer.bytesField(5, utf8Bytes(span.name)).int64Field(6, span.kind === "server" ? 2 : 1);
  fixed64(writer, 7, span.startedMs);
  fixed64(writer, 8, span.endedMs);
  attributes(writer, 9, span.attributes);
  const { error } = span;
  if (error !== undefined)
    writer.messageField(15, (status) => status.bytesField(2, utf8Bytes(error)).int64Field(3, 2));
}

/** A time in nanoseconds since 1970. */
function fixed64(writer: ProtoWriter, field: number, ms: number): void {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64LE(BigInt(Math.round(ms * 1_000)) * 1_000n);
  writer.varint(field * 8 + 1).raw(bytes);
}
