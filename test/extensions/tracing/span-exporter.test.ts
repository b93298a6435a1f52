/** If these fail, a collector that is away fills the log, or delays the stop of each member. */
import { createServer, type Socket } from "node:net";
import { expect, test } from "vitest";
import { Counter } from "../../../src/base/etcd/metrics.js";
import { silentLogger } from "../../../src/base/logger.js";
import { ProtoWriter } from "../../../src/base/protobuf/protowire.js";
import type { Clock } from "../../../src/core/ports/clock.js";
import { type Span, SpanExporter } from "../../../src/extensions/tracing/span-exporter.js";
import { RpcStatus, StatusCode } from "../../../src/http2/rpc.js";
import { nodeClock } from "../../../src/server/process/node-clock.js";
import { listenOnLoopback } from "../../support/network/ports.js";
import { TraceCollector } from "../../support/network/trace-collector.js";

const span: Span = {
  traceId: new Uint8Array(16).fill(1),
  spanId: new Uint8Array(8).fill(2),
  parentId: undefined,
  name: "a call",
  kind: "server",
  ...{ startedMs: 1, endedMs: 2, attributes: {}, error: undefined },
};

function exporterTo(port: number) {
  const warnings: string[] = [];
  /** The pauses before another attempt, which ends them at once. */
  const pausesMs: number[] = [];
  const lost = new Counter();
  const remarks: string[] = [];
  const logger = {
    ...silentLogger,
    warn: (_: string, message: string) => void warnings.push(message),
    info: (_: string, _message: string, fields?: object) => void remarks.push(JSON.stringify(fields)),
  };
  const clock: Clock = {
    ...nodeClock,
    after: (delayMs, fire) => {
      if (delayMs > 400) pausesMs.push(delayMs);
      return nodeClock.after(delayMs > 400 ? 0 : delayMs, fire);
    },
  };
  const options = { host: "127.0.0.1", port, serviceName: "etcd", instanceId: "" };
  return { exporter: new SpanExporter(options, { clock, logger, lost }), warnings, remarks, pausesMs, lost };
}

/** google.rpc.Status with a RetryInfo of some seconds. 0: it has no time. */
function retryInfo(seconds: number): Uint8Array {
  return new ProtoWriter()
    .messageField(3, (any) =>
      any
        .bytesField(1, Buffer.from("type.googleapis.com/google.rpc.RetryInfo"))
        .messageField(2, (info) =>
          seconds === 0 ? info : info.messageField(1, (duration) => duration.int64Field(1, seconds)),
        ),
    )
    .finish();
}

test("a collector that is away is logged once", async () => {
  const { exporter, warnings } = exporterTo(1);
  for (let at = 0; at < 2; at++) {
    exporter.add(span);
    await exporter.flush();
  }
  expect(warnings).toEqual(["traces could not be sent to the collector"]);
  await exporter.close();
});

test("a collector that hangs does not hold up the stop of a member", async () => {
  const sockets: Socket[] = [];
  const hanging = createServer((socket) => sockets.push(socket.resume()));
  const port = await listenOnLoopback(hanging);
  const { exporter, warnings } = exporterTo(port);
  exporter.add(span);
  await exporter.close();
  // It did not wait until the collector was given up.
  expect(warnings).toEqual([]);
  for (const socket of sockets) socket.destroy();
  hanging.close();
});

test("spans that a collector refuses for now are sent again, when it says", async () => {
  const collector = await TraceCollector.start();
  const { exporter, pausesMs, lost } = exporterTo(collector.port);
  for (const details of [undefined, retryInfo(7), retryInfo(0)])
    collector.refusals.push(() => {
      throw new RpcStatus(StatusCode.Unavailable, "busy", details);
    });
  exporter.add(span);
  await exporter.flush();
  await expect.poll(() => collector.spans.length).toBe(1);
  expect(pausesMs[0]).toBeLessThan(2_000);
  expect(pausesMs[1]).toBe(7_000);
  // At least a half of the pause that doubles.
  expect(pausesMs[2]).toBeGreaterThanOrEqual(2_000);
  expect(lost.value).toBe(0);
  await exporter.close();
  await collector.close();
});

test("a remark of a collector that took all spans is no loss, and is logged once", async () => {
  const collector = await TraceCollector.start();
  const { exporter, warnings, remarks, lost } = exporterTo(collector.port);
  const answer = new ProtoWriter().messageField(1, (inner) => inner.bytesField(2, Buffer.from("old format")));
  const bytes = answer.finish();
  collector.refusals.push(
    () => bytes,
    () => bytes,
  );
  for (let at = 0; at < 2; at++) {
    exporter.add(span);
    await exporter.flush();
  }
  expect([warnings, lost.value]).toEqual([[], 0]);
  expect(remarks).toEqual([expect.stringContaining("old format")]);
  await exporter.close();
  await collector.close();
});

test("a full batch is sent at once, and what a collector does not take is counted", async () => {
  const collector = await TraceCollector.start();
  const { exporter, warnings, lost } = exporterTo(collector.port);
  for (let at = 0; at < 4_000; at++) exporter.add(span);
  await expect.poll(() => collector.spans.length).toBeGreaterThanOrEqual(3_584);
  await exporter.flush();
  expect(collector.spans).toHaveLength(4_000);
  const partial = new ProtoWriter().messageField(1, (inner) =>
    inner.int64Field(1, 3).bytesField(2, Buffer.from("too old")),
  );
  collector.refusals.push(() => partial.finish());
  exporter.add(span);
  await exporter.flush();
  expect(warnings).toEqual(["the collector did not take all traces"]);
  expect(lost.value).toBe(3);
  collector.refusals.push(() => {
    throw new RpcStatus(StatusCode.InvalidArgument, "no");
  });
  exporter.add(span);
  await exporter.flush();
  expect(lost.value).toBe(4);
  await exporter.close();
  await collector.close();
});
