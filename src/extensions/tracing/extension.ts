/**
 * `--enable-distributed-tracing`: a span for each call that is sampled, with the parent that the client sent. Its parts show where the time
 * went: a read waits until a quorum has confirmed the leader, a write goes through the log (traced-writes.ts).
 */

import { type Later, runWithEndListener } from "../../base/async/later.js";
import { counter, fromMilliseconds, histogram } from "../../base/etcd/metric-catalogue.js";
import type { MetricRegistry } from "../../base/etcd/metrics.js";
import type { Requests } from "../../member/contract.js";
import { withRequestListener } from "../../net/api/hear.js";
import type { ServiceMethod } from "../../net/api/service.js";
import type { Extension } from "../../server/extension.js";
import { ConfigError } from "../../server/flags/config-error.js";
import { SpanExporter } from "./span-exporter.js";
import { newTraceId, readParent } from "./trace-context.js";
import { errorText, statusOf, TracedCall } from "./traced-call.js";
import { TracedWrites } from "./traced-writes.js";

/** --distributed-tracing-sampling-rate is a number of calls in so many. */
const callsPerRate = 1_000_000;

const tracingMetrics = {
  quorate_traced_call_seconds: histogram(
    "Duration of the traced calls. As OpenMetrics, each bucket names a trace.",
    fromMilliseconds,
    ["grpc_method"],
  ),
  quorate_lost_spans_total: counter(
    "Spans that the collector did not take, or that did not fit into the queue for it",
  ),
};

export const tracing: Extension = {
  metrics: tracingMetrics,
  configure: (values) => {
    if (!values.bool("enable-distributed-tracing")) return () => ({});
    const address = values.text("distributed-tracing-address");
    const [, host, port] = /^\[?([^/]+?)\]?:(\d+)$/.exec(address) ?? [];
    if (host === undefined)
      throw new ConfigError(`--distributed-tracing-address needs host:port, not ${address}`);
    const rate = values.number("distributed-tracing-sampling-rate");
    if (rate < 0 || rate > callsPerRate)
      throw new ConfigError(`--distributed-tracing-sampling-rate must be from 0 to ${callsPerRate}`);
    const serviceName = values.text("distributed-tracing-service-name");
    const instanceId = values.text("distributed-tracing-instance-id");
    return (context) => {
      const lost = context.registry.with(tracingMetrics).counter("quorate_lost_spans_total");
      const options = { host, port: Number(port), serviceName, instanceId };
      const exporter = new SpanExporter(options, { clock: context.clock, logger: context.logger, lost });
      context.registry.hasExemplars = true;
      const tracer = new Tracer(rate / callsPerRate, exporter, context.registry.with(tracingMetrics));
      return {
        wrapRequests: tracedReads,
        wrapMethod: (method) => tracer.method(method),
        turned: (effects, state) => tracer.writes.turned(effects, state()),
        applied: ({ id }, tookMs) => tracer.writes.applied(id, tookMs),
        close: () => exporter.close(),
      };
    };
  },
};

class Tracer {
  readonly writes = new TracedWrites(() => performance.now());

  constructor(
    private readonly share: number,
    readonly exporter: Pick<SpanExporter, "add">,
    private readonly registry: MetricRegistry<typeof tracingMetrics>,
  ) {}

  /** Adds tracing to a method. As in etcd, a client that sends a trace context decides on sampling, and `share` decides for all other calls. */
  method(method: ServiceMethod): ServiceMethod {
    const path = method.path.slice(1);
    const [service = "", name = ""] = path.split("/");
    return withRequestListener(method, (_request, caller, call) => {
      const parent = readParent(call.metadata("traceparent"));
      const isSampled = parent === undefined ? Math.random() < this.share : parent.isSampled;
      if (!isSampled) return undefined;
      const trace = new TracedCall(parent?.traceId ?? newTraceId(), this);
      const startedMs = performance.now();
      const attributes = {
        "rpc.system": "grpc",
        "rpc.service": service,
        "rpc.method": name,
        "client.address": call.peer,
      };
      return {
        ...caller,
        trace,
        ended: (error) => {
          trace.end(error);
          const endedMs = performance.now();
          this.exporter.add({
            ...{ traceId: trace.traceId, spanId: trace.spanId, parentId: parent?.spanId },
            ...{ name: path, kind: "server", error: errorText(error) },
            attributes: { ...attributes, "rpc.grpc.status_code": statusOf(error) },
            ...trace.period(startedMs, endedMs),
          });
          const durations = this.registry.histogram("quorate_traced_call_seconds", name);
          durations.observe((endedMs - startedMs) / 1_000, Buffer.from(trace.traceId).toString("hex"));
        },
      };
    });
  }
}

/** Writes are followed by their ids. */
function tracedReads(requests: Requests): Requests {
  return {
    propose: (field, body, caller) => requests.propose(field, body, caller),
    linearize: (caller) => {
      const answer = requests.linearize(caller);
      const { trace } = caller;
      if (!(trace instanceof TracedCall)) return answer;
      const startedMs = performance.now();
      const ended = (error: unknown): void =>
        trace.addPart("wait for the leader", startedMs, performance.now(), error);
      const heard: Later<void> = runWithEndListener(() => answer, ended);
      return Object.assign(heard, { startedMs: answer.startedMs });
    },
  };
}
