/** If these fail, a trace through a program and its store ends at the store. */

import { Metadata } from "@grpc/grpc-js";
import { expect, test } from "vitest";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import { startCluster, startServer as startMember } from "../../../src/embedded/testing.js";
import { PutRequest, RangeRequest } from "../../../src/gen/etcdserver.js";
import { GrpcJsClient } from "../../http2/grpc-js-client.js";
import { type SeenSpan, TraceCollector } from "../../support/network/trace-collector.js";
import { forEachTest } from "../../support/vitest/fixtures.js";

const trace = "4bf92f3577b34da6a3ce929d0e0e4736";
const span = "00f067aa0ba902b7";

const partsOfWrite = ["apply", "sync the log", "wait for a quorum", "wait for the leader"];

const collector = forEachTest(() => TraceCollector.start(), "close");

/** Names of the parts of a call, sorted. */
const partsOf = (call: SeenSpan): readonly string[] =>
  collector
    .below(call)
    .map(({ name }) => name)
    .sort();

test("a call has the client's trace as its parent, and shows where its time went", async () => {
  const member = await startMember({
    enableDistributedTracing: true,
    distributedTracingAddress: collector.address,
  });
  const client = new GrpcJsClient(Number(new URL(member.endpoint).port));
  const metadata = new Metadata();
  metadata.set("traceparent", `00-${trace}-${span}-01`);
  const key = Buffer.from("a");
  await client.unary(
    "/etcdserverpb.KV/Put",
    PutRequest.encode(newMessage(PutRequest, { key })).finish(),
    {},
    metadata,
  );
  const range = RangeRequest.encode(newMessage(RangeRequest, { key })).finish();
  await client.unary("/etcdserverpb.KV/Range", range, {}, metadata);
  // Its client does not trace, and by default nobody else does.
  await client.unary("/etcdserverpb.KV/Range", range);
  client.client.close();
  // From a slow call in Grafana to its trace.
  const scrape = await fetch(`${member.endpoint}/metrics`, {
    headers: { accept: "application/openmetrics-text" },
  });
  expect(scrape.headers.get("content-type")).toContain("application/openmetrics-text");
  const text = await scrape.text();
  expect(text).toMatch(
    new RegExp(
      `^quorate_traced_call_seconds_bucket{grpc_method="Put",le=".+"} 1 # {trace_id="${trace}"} 0\\.`,
      "m",
    ),
  );
  expect(text).toMatch(/^# TYPE grpc_server_handled counter$/m);
  expect(text).toMatch(/\n# EOF\n$/);
  await member.stop();
  const [put, get] = ["etcdserverpb.KV/Put", "etcdserverpb.KV/Range"].map((name) => {
    const named = collector.spans.filter((one) => one.name === name);
    expect(named).toMatchObject([{ trace, parent: span }]);
    return named[0]!;
  });
  expect(partsOf(put!)).toEqual(partsOfWrite);
  expect(partsOf(get!)).toEqual(["wait for the leader"]);
  expect(collector.spans).toHaveLength(7);
});

test("a write shows its way also at a follower, and where it was when it failed", async () => {
  await using cluster = await startCluster({
    flags: {
      enableDistributedTracing: true,
      distributedTracingAddress: collector.address,
      distributedTracingSamplingRate: 1_000_000,
    },
  });
  const { leader, members } = cluster;
  const followers = members.filter((member) => member !== leader);
  await followers[0]!.client().kv.put("a", "at a follower");
  // The deadline must not pass while the client connects.
  const { kv } = leader!.client();
  await kv.get("a");
  cluster.partition([leader!], followers);
  const cutOff = kv.put("a", "without a quorum", { timeoutMs: 600 });
  await expect(cutOff).rejects.toThrow();
  await cluster.stop();
  const puts = collector.spans.filter(({ name }) => name === "etcdserverpb.KV/Put");
  expect(puts.filter(({ error }) => error === "").map(partsOf)).toEqual([partsOfWrite]);
  const failed = puts.find(({ error }) => error !== "")!;
  const waited = collector.below(failed).filter(({ error }) => error !== "");
  expect(waited.map(({ name }) => name)).toEqual(["wait for a quorum"]);
});

test("without a collector, a member works", async () => {
  await using member = await startMember({
    enableDistributedTracing: true,
    distributedTracingAddress: "127.0.0.1:1",
    distributedTracingSamplingRate: 1_000_000,
  });
  await member.client().kv.put("a", "b");
  expect((await member.client().kv.get("a")).count).toBe(1n);
});
