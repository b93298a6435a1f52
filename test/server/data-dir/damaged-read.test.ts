/** A read finds damaged data on disk. If this fails, a member continues to serve a damaged store. */

import { afterAll, beforeAll, expect, test } from "vitest";
import { DamageError } from "../../../src/base/etcd/errors.js";
import { MetricRegistry } from "../../../src/base/etcd/metrics.js";
import { silentLogger } from "../../../src/base/logger.js";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import { RangeRequest } from "../../../src/gen/etcdserver.js";
import { StatusCode } from "../../../src/http2/rpc.js";
import type { Member } from "../../../src/member/contract.js";
import { errorText } from "../../../src/net/api/error-table.js";
import { kvMethods } from "../../../src/net/api/kv/kv.js";
import { damageStops, errorMapper } from "../../../src/server/error-mapper.js";
import { nodeClock } from "../../../src/server/process/node-clock.js";
import { LoggedRequestTimes, rangeDurations } from "../../../src/server/show-metrics.js";
import { GrpcJsClient } from "../../http2/grpc-js-client.js";
import { servedByVoter } from "../../support/fakes/callers.js";
import { startServer, type TestServer } from "../../support/network/grpc-server.js";

const damage = new DamageError("block 7.0 of store/db-1 is damaged");
const failures: unknown[] = [];
let server: TestServer;
let client: GrpcJsClient;

beforeAll(async () => {
  const keys: Partial<Member["keys"]> = {
    openRange: () => {
      throw damage;
    },
    rangeOrWait: () => {
      throw damage;
    },
  };
  const registry = new MetricRegistry();
  const deps = {
    clock: nodeClock,
    times: new LoggedRequestTimes({ slowMs: 300 }, { registry, logger: silentLogger }),
    rangeTimes: rangeDurations(registry),
  };
  const mapError = damageStops(errorMapper(silentLogger), (error) => failures.push(error));
  const member = { keys } as unknown as Member;
  const methods = servedByVoter(kvMethods(member, { txnOpsMax: 128 }, deps));
  server = await startServer({ methods, mapError });
  client = new GrpcJsClient(server.port);
});
afterAll(async () => {
  client.close();
  await server.close();
});

test("the member stops, and the client gets the error 'server stopped', so that it retries on another member", async () => {
  const request = newMessage(RangeRequest, { key: Buffer.from("a"), serializable: true });
  await expect(
    client.unary("/etcdserverpb.KV/Range", RangeRequest.encode(request).finish()),
  ).rejects.toMatchObject({
    code: StatusCode.Unavailable,
    details: errorText("Stopped"),
  });
  expect(failures).toEqual([damage]);
});
