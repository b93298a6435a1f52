/** Counts the calls of one method, with the names and labels of grpc-go's Prometheus interceptors. */
import { type Counter, type Histogram, MetricRegistry } from "../../base/etcd/metrics.js";
import { type RpcMethod, StatusCode } from "../rpc.js";

export interface CallRegistry {
  readonly registry: MetricRegistry;
  /** True: also export how long calls take. This makes a call slower by one or two reads of the clock. */
  readonly withDurations: boolean;
}

export interface CallMeter {
  readonly started: Counter;
  readonly received: Counter;
  readonly sent: Counter;
  /** Bytes of messages. All methods share these two counters. */
  readonly receivedBytes: Counter;
  readonly sentBytes: Counter;
  /** The counters of finished calls, by status code. */
  readonly handled: readonly Counter[];
  readonly seconds: Histogram | undefined;
}

const kinds: Readonly<Record<RpcMethod["kind"], string>> = {
  unary: "unary",
  serverStream: "server_stream",
  bidi: "bidi_stream",
};

/** The names of the status codes in grpc-go, in the order of the codes. */
const codeNames = Object.keys(StatusCode).map((name) => (name === "Ok" ? "OK" : name));

/** Returns the time in ms for `countEnd`, or 0 if nobody needs it. */
export function startTimeMs({ seconds }: CallMeter): number {
  return seconds === undefined ? 0 : performance.now();
}

export function countEnd({ handled, seconds }: CallMeter, code: StatusCode, startedMs: number): void {
  handled[code]?.add();
  seconds?.observe((performance.now() - startedMs) / 1_000);
}

/** Without a registry, calls are counted but not exported. */
export function callMeter(
  method: Pick<RpcMethod, "kind" | "path">,
  calls: CallRegistry | undefined,
): CallMeter {
  const { registry, withDurations } = calls ?? { registry: new MetricRegistry(), withDurations: false };
  const slash = method.path.lastIndexOf("/");
  const labels = [kinds[method.kind], method.path.slice(1, slash), method.path.slice(slash + 1)];
  return {
    started: registry.counter("grpc_server_started_total", ...labels),
    received: registry.counter("grpc_server_msg_received_total", ...labels),
    sent: registry.counter("grpc_server_msg_sent_total", ...labels),
    receivedBytes: registry.counter("etcd_network_client_grpc_received_bytes_total"),
    sentBytes: registry.counter("etcd_network_client_grpc_sent_bytes_total"),
    handled: codeNames.map((name) => registry.counter("grpc_server_handled_total", ...labels, name)),
    seconds: withDurations ? registry.histogram("grpc_server_handling_seconds", ...labels) : undefined,
  };
}
