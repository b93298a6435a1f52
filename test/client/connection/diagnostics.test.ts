/** If these fail, a program cannot observe its client, or its observer logs a secret. */
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { inspect } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import {
  type CallMessage,
  connect,
  type EndpointMessage,
  type RetryMessage,
} from "../../../src/client/index.js";
import { startServer } from "../../../src/embedded/testing.js";
import { enableRoot } from "../../support/clients/enable-auth.js";
import { TraceCollector } from "../../support/network/trace-collector.js";
import { patienceMs } from "../../support/patience.js";
import { forEachTest } from "../../support/vitest/fixtures.js";
import { startProxy } from "../breaking-proxy.js";

const collector = forEachTest(() => TraceCollector.start(), "close");

function messagesOf<Message>(channel: string): readonly Message[] {
  const messages: Message[] = [];
  const keep = (message: unknown): void => void messages.push(message as Message);
  subscribe(channel, keep);
  onTestFinished(() => void unsubscribe(channel, keep));
  return messages;
}

test("calls, a retry and the change of endpoint are published, without values or credentials", async () => {
  await using server = await startServer({ bcryptCost: 4 });
  await enableRoot(server.client().auth, "hush-hush");
  using proxy = await startProxy(new URL(server.endpoint).host);
  const endpoints = [proxy.endpoint, server.endpoint];
  const auth = { user: "root", password: "hush-hush" };
  await using client = connect({ endpoints, auth, balance: "ordered", timeouts: { callMs: patienceMs } });
  const calls = messagesOf<CallMessage>("tracing:quorate.call:asyncEnd");
  const retries = messagesOf<RetryMessage>("quorate.retry");
  const moves = messagesOf<EndpointMessage>("quorate.endpoint");
  await client.kv.put("a", "hush-hush");
  proxy.pause();
  await client.kv.get("a");
  await expect(client.kv.get("a", { revision: 99n })).rejects.toThrow("future revision");
  await Array.fromAsync(client.maintenance.snapshot());
  expect(calls.map(({ method, endpoint, error }) => [method.split("/")[2], endpoint, error])).toEqual([
    ["Authenticate", proxy.endpoint, undefined],
    ["Put", proxy.endpoint, undefined],
    ["Range", server.endpoint, undefined],
    ["Range", server.endpoint, expect.any(Error)],
    ["Snapshot", server.endpoint, undefined],
  ]);
  expect(retries).toMatchObject([{ method: "/etcdserverpb.KV/Range", endpoint: proxy.endpoint, attempt: 1 }]);
  expect(moves).toEqual([{ endpoint: server.endpoint, previous: proxy.endpoint, endpoints }]);
  expect(inspect([calls, retries], { depth: null })).not.toMatch(/hush|token:/);
});

test("a call carries its headers to the member, also from a namespace", async () => {
  const server = await startServer({
    enableDistributedTracing: true,
    distributedTracingAddress: collector.address,
  });
  const [trace, parent] = ["12".repeat(16), "34".repeat(8)];
  await server
    .client()
    .namespace("shop/")
    .kv.put("a", "1", { headers: { TraceParent: `00-${trace}-${parent}-01` } });
  await server.stop();
  expect(collector.spans).toContainEqual(expect.objectContaining({ trace, parent }));
});

test.each([
  [{ "grpc-timeout": "1S" }, 'cannot have the header "grpc-timeout"'],
  [{ ":path": "/" }, 'cannot have the header ":path"'],
  [{ tenant: "a\r\nb: c" }, "the header tenant must be a string of printable ASCII"],
  [{ tenant: 7 as never }, "the header tenant must be a string of printable ASCII"],
])("the headers %j are refused before anything is sent", async (headers, text) => {
  await using client = connect({ endpoints: [collector.address] });
  const refused = { message: expect.stringContaining(text), mayHaveBeenApplied: false };
  await expect(client.kv.put("a", "1", { headers })).rejects.toMatchObject(refused);
});
