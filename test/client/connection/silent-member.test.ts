/** A frozen member keeps its connections open. Its clients must not wait for their deadlines, and must not send a write twice. */
import { beforeEach, expect, onTestFinished, test } from "vitest";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import { connect, type QuorateClient } from "../../../src/client/index.js";
import { startServer } from "../../../src/embedded/testing.js";
import { AuthenticateResponse, RangeResponse } from "../../../src/gen/etcdserver.js";
import { forAllTests } from "../../support/vitest/fixtures.js";
import { type BreakingProxy, startProxy } from "../breaking-proxy.js";
import { startFakeServer } from "../fake-server.js";

const invalidToken = { code: 16, details: "etcdserver: invalid auth token" };

/** Two ways to the server stand for two members. The client uses the first. */
let first: BreakingProxy;
let second: BreakingProxy;
let client: QuorateClient;

const server = forAllTests(startServer, "stop");
beforeEach(async () => {
  await server.reset();
  const target = server.endpoint.replace("http://", "");
  [first, second] = [await startProxy(target), await startProxy(target)];
  // No time limit helps, only the probes do.
  const timeouts = { callMs: Infinity, dialMs: Infinity, keepaliveMs: Infinity };
  client = connect({ endpoints: [first.endpoint, second.endpoint], balance: "ordered", timeouts });
  // On a slow machine, the other endpoint could win.
  second.pause();
  await client.kv.put("k", "1");
  return async () => {
    await client.close();
    first.stop();
    second.stop();
  };
});

function freeze(): void {
  first.hold("requests");
  second.resume();
}

test("reads, streams and watches move to a member that answers", async () => {
  const { id } = await client.leases.grant(600);
  const watcher = client.watch("k");
  await watcher.ready();
  first.hold("answers");
  freeze();
  await server.client().kv.put("k", "2");
  const [{ kvs }, renewal] = await Promise.all([client.kv.get("k"), client.leases.keepAliveOnce(id)]);
  expect([String(kvs[0]!.value), renewal.ttlSeconds]).toEqual(["2", 600]);
  expect((await watcher[Symbol.asyncIterator]().next()).value?.events).toHaveLength(1);
});

test("a write waits for its own member and is executed once, and later writes go elsewhere", async () => {
  freeze();
  const stuck = client.kv.put("stuck", "");
  await client.kv.get("k");
  await client.kv.put("later", "");
  expect((await client.kv.get("stuck")).count).toBe(0n);
  first.release();
  await stuck;
  expect((await client.kv.get("stuck")).kvs[0]!.version).toBe(1n);
});

test.each(["expired", "is being renewed"])(
  "a client whose token %s leaves a frozen member",
  async (state) => {
    let isFrozen = false;
    const frozen = await startFakeServer({
      authenticate: () => (isFrozen ? "never" : newMessage(AuthenticateResponse, { token: "old" })),
      range: () => {
        if (isFrozen) return "never";
        isFrozen = true;
        return invalidToken;
      },
    });
    const serving = await startFakeServer({
      authenticate: () => newMessage(AuthenticateResponse, { token: "new" }),
      range: (_request, metadata) => {
        const [token] = metadata.get("token");
        if (token === undefined) return { code: 3, details: "etcdserver: user name is empty" };
        return token === "new" ? newMessage(RangeResponse, { count: 7n }) : invalidToken;
      },
    });
    first.leadTo(frozen.endpoint);
    second.leadTo(serving.endpoint);
    await using user = connect({
      endpoints: [first.endpoint, second.endpoint],
      balance: "ordered",
      auth: { user: "u", password: "p" },
      timeouts: { callMs: Infinity, dialMs: Infinity, keepaliveMs: Infinity },
    });
    onTestFinished(() => {
      frozen.stop();
      serving.stop();
    });
    await user.auth.logIn();
    second.resume();
    isFrozen = state === "expired";
    expect((await user.kv.get("k")).count).toBe(7n);
  },
);
