/** A put with a TTL. If these fail, keys stay for ever, vanish early, or leave leases behind. */
import { beforeEach, expect, test } from "vitest";
import { QuorateClient } from "../../src/client/client.js";
import type { Connection } from "../../src/client/connection/connection.js";
import { GrpcConnection } from "../../src/client/connection/grpc-connection.js";
import { GrpcCode, put, QuorateClientError } from "../../src/client/index.js";
import { startServer } from "../../src/embedded/testing.js";
import { connectGrpc } from "../../src/http2/client/client.js";
import { forAllTests } from "../support/vitest/fixtures.js";

const server = forAllTests(startServer, "stop");
const client = forAllTests(() => server.client());
beforeEach(() => server.reset());

const leaseCount = async (): Promise<number> => (await client.leases.list()).leases.length;

/** A client that calls `after` when the server has executed a request of the named RPC. */
function clientWith(rpc: string, after: () => void): QuorateClient {
  const connection: Connection = new GrpcConnection({ endpoints: [server.endpoint] }, connectGrpc);
  const unary = connection.unary.bind(connection);
  connection.unary = async (method, request, options) => {
    const response = await unary(method, request, options);
    if (method.path.endsWith(`/${rpc}`)) after();
    return response;
  };
  return new QuorateClient(connection);
}

function loseAnswer(): never {
  throw new QuorateClientError(GrpcCode.Unavailable, "lost", true, undefined);
}

test.each([{ ttl: 600 }, { ttl: 600n }, { ttl: 600, lease: 0 }])(
  "%o attaches the key to a new lease, which the response names",
  async (options) => {
    await client.kv.put("k", "old");
    const response = await client.kv.put("k", "new", { ...options, prevKv: true });
    expect([response.grant?.ttlSeconds, String(response.prevKv?.value)]).toEqual([600, "old"]);
    expect(JSON.parse(JSON.stringify(response)).lease).toBe(String(response.lease));
    const { grantedTTL, keys } = await client.leases.timeToLive(response.lease!, { keys: true });
    expect([grantedTTL, keys.map(String)]).toEqual([600n, ["k"]]);
  },
);

test.each([undefined, 0, 0n])(
  "a put with the TTL %s has the protocol's response, and no lease",
  async (ttl) => {
    expect(put("k", "v", { ttl } as object)).toEqual(put("k", "v"));
    expect(await client.kv.put("k", "v", { ttl })).not.toHaveProperty("lease");
    expect(await leaseCount()).toBe(0);
  },
);

test("bad options are refused before anything is sent", async () => {
  const bad = [-1, -1n, 1.5, Number.NaN, Infinity, "60s", true].map((ttl) => ({ ttl: ttl as number }));
  for (const options of bad) {
    const refusal = { code: GrpcCode.InvalidArgument, message: expect.stringMatching(/^ttl /) };
    await expect(client.kv.put("k", "v", options)).rejects.toMatchObject(refusal);
  }
  expect([await leaseCount(), (await client.kv.get("k")).count]).toEqual([0, 0n]);
});

test("a transaction refuses a TTL", () => {
  expect(() => put("k", "v", { ttl: 5 } as object)).toThrow("call leases.grant first");
});

test("a put that is refused revokes its lease", async () => {
  await expect(client.kv.put("none", "", { ttl: 600, ignoreValue: true })).rejects.toThrow("key not found");
  expect(await leaseCount()).toBe(0);
});

test("a put that is aborted after the grant revokes its lease", async () => {
  const stop = new AbortController();
  await using own = clientWith("LeaseGrant", () => stop.abort());
  const putting = own.kv.put("k", "v", { ttl: 600, signal: stop.signal });
  await expect(putting).rejects.toMatchObject({ code: GrpcCode.Canceled, mayHaveBeenApplied: false });
  await expect.poll(leaseCount, { timeout: 20_000 }).toBe(0);
});

test("a put whose answer is lost keeps its lease, and so its key", async () => {
  await using own = clientWith("Put", loseAnswer);
  await expect(own.kv.put("k", "v", { ttl: 600 })).rejects.toMatchObject({ mayHaveBeenApplied: true });
  expect((await client.kv.get("k")).count).toBe(1n);
});

test("if the answer to the grant is lost, the error says that the key was not written", async () => {
  await using own = clientWith("LeaseGrant", loseAnswer);
  const putting = own.kv.put("k", "v", { ttl: 600 });
  await expect(putting).rejects.toMatchObject({ code: GrpcCode.Unavailable, mayHaveBeenApplied: false });
});
