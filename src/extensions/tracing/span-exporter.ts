/**
 * Sends spans to a collector by OTLP over gRPC (opentelemetry-proto, trace/v1). Spans gather until a batch is full, or for some seconds.
 * While the collector is away they wait, and the oldest are lost and counted when there are too many: a member never waits for it.
 */

import { atMost } from "../../base/async/at-most.js";
import { backoffMs } from "../../base/backoff.js";
import { emptyBytes } from "../../base/bytes.js";
import type { Counter } from "../../base/etcd/metrics.js";
import { LoggedReasons } from "../../base/logged-reasons.js";
import type { Logger } from "../../base/logger.js";
import type { Clock } from "../../core/ports/clock.js";
import * as otlp from "../../gen/otlp.js";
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

interface ExporterOptions {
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

/** The request has one resource with one scope. */
function encodeSpans(spans: readonly Span[], { serviceName, instanceId }: ExporterOptions): Uint8Array {
  const attributes = otlpAttributes({
    "service.name": serviceName,
    ...(instanceId === "" ? {} : { "service.instance.id": instanceId }),
  });
  const scopeSpans = [{ scope: { name: "quorate" }, spans: spans.map(otlpSpan) }];
  return otlp.ExportTraceServiceRequest.encode({
    resourceSpans: [{ resource: { attributes }, scopeSpans }],
  }).finish();
}

function otlpSpan(span: Span): otlp.Span {
  return {
    traceId: span.traceId,
    spanId: span.spanId,
    parentSpanId: span.parentId ?? emptyBytes,
    name: span.name,
    kind: span.kind === "server" ? otlp.SpanKind.SERVER : otlp.SpanKind.INTERNAL,
    startTimeUnixNano: nanoseconds(span.startedMs),
    endTimeUnixNano: nanoseconds(span.endedMs),
    attributes: otlpAttributes(span.attributes),
    status: span.error === undefined ? undefined : { code: otlp.SpanStatusCode.ERROR, message: span.error },
  };
}

function otlpAttributes(values: Span["attributes"]): otlp.Attribute[] {
  return Object.entries(values).map(([key, value]) => ({
    key,
    value: {
      kind:
        typeof value === "string"
          ? { $case: "stringValue", value }
          : { $case: "intValue", value: BigInt(value) },
    },
  }));
}

function nanoseconds(ms: number): bigint {
  return BigInt(Math.round(ms * 1_000)) * 1_000n;
}
