/**
 * One OpenTelemetry trace from this program into a member that runs with --enable-distributed-tracing. Both send their spans to a
 * collector at localhost:4317.
 *
 *     ETCDCTL_ENDPOINTS=127.0.0.1:2379 node examples/traced.ts
 */
import { tracingChannel } from "node:diagnostics_channel";
import { context, propagation, type Span, SpanKind, SpanStatusCode, trace } from "@opentelemetry/api";
import { AsyncLocalStorageContextManager } from "@opentelemetry/context-async-hooks";
import { W3CTraceContextPropagator } from "@opentelemetry/core";
import { OTLPTraceExporter } from "@opentelemetry/exporter-trace-otlp-grpc";
import { BatchSpanProcessor, TracerProvider } from "@opentelemetry/sdk-trace";
import { type CallMessage, connectFromEnv } from "quorate/client";

// A program that uses OpenTelemetry has such lines already.
const exporter = new OTLPTraceExporter();
const provider = new TracerProvider({ spanProcessors: [new BatchSpanProcessor({ exporter })] });
context.setGlobalContextManager(new AsyncLocalStorageContextManager().enable());
propagation.setGlobalPropagator(new W3CTraceContextPropagator());
const tracer = provider.getTracer("shop");

// Each call of each client becomes a span, and its header `traceparent` makes the member's spans children of it.
const spans = new WeakMap<CallMessage, Span>();
tracingChannel<CallMessage, CallMessage>("quorate.call").subscribe({
  start(call) {
    const span = tracer.startSpan(call.method, { kind: SpanKind.CLIENT });
    propagation.inject(trace.setSpan(context.active(), span), call.headers);
    spans.set(call, span);
  },
  error: (call) => spans.get(call)?.setStatus({ code: SpanStatusCode.ERROR, message: String(call.error) }),
  asyncEnd: (call) => spans.get(call)?.end(),
});

await using client = connectFromEnv();
await tracer.startActiveSpan("checkout", async (span) => {
  await client.kv.put("shop/orders/1", "paid");
  span.end();
});
await provider.shutdown();
