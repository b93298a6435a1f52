/**
 * The checks before every handler, and the `Caller` that it gets. If these tests fail, a learner answers with old data
 * as if it were new, or a member works for clients that no longer wait.
 */

import { afterEach, describe, expect, test } from "vitest";
import { concatBytes, emptyBytes } from "../../../src/base/bytes.js";
import { storeError } from "../../../src/base/etcd/errors.js";
import { MetricRegistry } from "../../../src/base/etcd/metrics.js";
import { limits } from "../../../src/base/limits.js";
import { silentLogger } from "../../../src/base/logger.js";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import type { Caller } from "../../../src/core/auth/caller.js";
import type { Clock } from "../../../src/core/ports/clock.js";
import { PutRequest, PutResponse, RangeRequest, RangeResponse } from "../../../src/gen/etcdserver.js";
import { generatedCodec } from "../../../src/http2/grpc/generated-codec.js";
import { GrpcService } from "../../../src/http2/grpc/grpc-service.js";
import type { CallContext, RpcMethod } from "../../../src/http2/rpc.js";
import type { Member } from "../../../src/member/contract.js";
import { Passwords } from "../../../src/net/api/auth/passwords.js";
import { authMethods } from "../../../src/net/api/auth/service.js";
import { noTokens } from "../../../src/net/api/auth/tokens.js";
import { clusterMethods } from "../../../src/net/api/cluster.js";
import { grpcHealthMethods, ServingStatus } from "../../../src/net/api/grpc-health.js";
import { createGateway } from "../../../src/net/api/json/gateway.js";
import { kvMethods } from "../../../src/net/api/kv/kv.js";
import { leaseMethods } from "../../../src/net/api/lease/lease.js";
import { electionMethods } from "../../../src/net/api/locks/election.js";
import { lockMethods } from "../../../src/net/api/locks/lock.js";
import { maintenanceMethods } from "../../../src/net/api/maintenance/maintenance.js";
import type { ServiceMethod, UnaryService } from "../../../src/net/api/service.js";
import { watchMethods } from "../../../src/net/api/watch/watch.js";
import { nodeClock } from "../../../src/server/process/node-clock.js";
import { LoggedRequestTimes, rangeDurations } from "../../../src/server/show-metrics.js";
import { GrpcJsClient } from "../../http2/grpc-js-client.js";
import { postJson } from "../../support/clients/http-post.js";
import { patientCall, servedByVoter } from "../../support/fakes/callers.js";
import { freshStore, put } from "../../support/fakes/mvcc.js";
import { oneCluster, openGate } from "../../support/fakes/one-cluster.js";
import { requestStream } from "../../support/fakes/request-stream.js";
import { testMemory } from "../../support/fakes/test-memory.js";
import { serviceOptions, startServer } from "../../support/network/grpc-server.js";
import { everyJsonPath } from "./every-method.js";
import { healthyState } from "./http/fake-member.js";

/** The monotonic clock of the member stands at this time. */
const nowMs = 70_000;
const clock: Clock = {
  nowMs: () => 0,
  monotonicMs: () => nowMs,
  every: () => () => {},
  after: () => () => {},
};

function serve(
  methods: readonly ServiceMethod[],
  state: Partial<Member["cluster"]> = {},
  registry = new MetricRegistry(),
) {
  return servedByVoter(methods, state, { clock, registry });
}

/** Calls a method with one encoded request. Resolves with the encoded responses. */
async function answersOf(
  method: RpcMethod,
  request: Uint8Array,
  call: CallContext = patientCall,
): Promise<readonly Uint8Array[]> {
  const answers: Uint8Array[] = [];
  const write = (response: unknown): boolean => {
    const parts = method.encode(response);
    return answers.push(parts instanceof Uint8Array ? parts : concatBytes(parts)) > 0;
  };
  const sink = { write, drained: async () => {} };
  const decoded = method.decode(request);
  if (method.kind === "unary") write(await method.handle(decoded, call));
  else if (method.kind === "serverStream") await method.handle(decoded, call, sink);
  else await method.handle(requestStream(only(decoded)), call, sink);
  return answers;
}

async function* only(request: unknown): AsyncGenerator<unknown> {
  yield request;
}

/** A request that a learner refuses reaches no password. */
const noHasher = { threads: 1, hash: () => Promise.reject(new Error("hashed a password")) };

describe("a learner", () => {
  const { store } = freshStore();
  store.put(put("a", "1"));
  const { status } = healthyState();
  // A method that needs more of the member than this must have been refused before.
  const member = {
    keys: Object.assign(store, {
      admitList: (_caller: unknown, read: () => unknown) => read(),
    }) as unknown as Member["keys"],
    upkeep: {
      status: () => status,
      alarms: () => [],
      memoryShortage: () => undefined,
      defragment: async () => {},
      hash: async () => 1,
      hashKv: async () => ({ hash: 1, compactRevision: 0, hashRevision: 1 }),
    } as Partial<Member["upkeep"]>,
    health: { degradation: undefined },
    reachability: { urlProblem: undefined },
    header: () => ({ clusterId: 1n, memberId: 2n, raftTerm: 3, revision: store.revision }),
    identity: oneCluster,
    gate: openGate,
    selfManaged: { report: () => undefined },
    memory: testMemory,
  } as unknown as Member;
  const registry = new MetricRegistry();
  const leases = { ttlSecondsMin: 1 };
  const times = new LoggedRequestTimes({ slowMs: 300 }, { registry, logger: silentLogger });
  const methods = serve(
    [
      ...kvMethods(member, { txnOpsMax: 128 }, { clock, times, rangeTimes: rangeDurations(registry) }),
      ...watchMethods(
        member,
        { progressNotifyMs: 1_000, fragmentBytes: 1_000 },
        { clock, registry, random: () => 0 },
      ),
      ...leaseMethods(member, leases),
      ...lockMethods(member, leases),
      ...electionMethods(member, leases),
      ...clusterMethods(member),
      ...maintenanceMethods(member, { serverVersion: "3.7.1", whileDefragmenting: (work) => work() }),
      ...authMethods({
        member,
        tokens: noTokens,
        logger: silentLogger,
        passwords: new Passwords({ cost: 4 }, { hasher: noHasher, clock }),
      }),
      ...grpcHealthMethods(new ServingStatus({ clock: nodeClock, refusal: () => undefined })),
    ],
    { isLearner: true },
  );
  const isSnapshot = ({ path }: RpcMethod): boolean => path.endsWith("Maintenance/Snapshot");
  /** About its own data. etcd refuses all but the first, so that an operator can not defragment a learner. */
  const isServed = ({ path }: RpcMethod): boolean =>
    /Maintenance\/(Status|Defragment|Hash|HashKV)$/.test(path);

  test("sends snapshots", async () => {
    const opened = new Error("the store was opened");
    member.upkeep.openStore = () => Promise.reject(opened);
    await expect(answersOf(methods.find(isSnapshot)!, emptyBytes)).rejects.toThrow(opened);
  });

  const refused = methods.filter((method) => !isServed(method) && !isSnapshot(method));
  test.each(refused.map((method) => [method.path, method] as const))("refuses %s", async (_path, method) => {
    await expect(answersOf(method, emptyBytes)).rejects.toThrow(storeError("NotSupportedForLearner"));
  });

  test.each(methods.filter(isServed).map((method) => [method.path, method] as const))(
    "serves %s",
    async (_path, method) => {
      const call: CallContext = { ...patientCall, onCancel: (listener) => listener() };
      expect(await answersOf(method, emptyBytes, call)).toHaveLength(1);
    },
  );

  test.each(["Range", "RangeStream"])("serves a serializable %s", async (name) => {
    const method = methods.find(({ path }) => path === `/etcdserverpb.KV/${name}`)!;
    const request = newMessage(RangeRequest, { key: Buffer.from("a"), serializable: true });
    const answers = await answersOf(method, RangeRequest.encode(request).finish());
    expect(answers).toHaveLength(1);
    if (name === "Range") expect(RangeResponse.decode(answers[0]!).count).toBe(1n);
  });
});

/** Of a call that everybody may make. */
const open = {
  json: [],
  needs: { voter: false, caller: "nothing" },
  effect: "read",
  recheck: "never",
  logged: "refusals",
} as const;

/** A put that stores nothing and passes its caller to `seen`. */
function putFor(seen: (caller: Caller) => void): ServiceMethod {
  return {
    kind: "unary",
    path: "/etcdserverpb.KV/Put",
    ...open,
    ...generatedCodec(PutRequest, PutResponse),
    handle: (_request: PutRequest, caller: Caller) => {
      seen(caller);
      return newMessage(PutResponse);
    },
  };
}

test("a learner that awaits its automatic promotion serves what needs a voter", async () => {
  const put = { ...putFor(() => {}), needs: { voter: true, caller: "nothing" } } as const;
  const [method] = serve([put], { isLearner: true, awaitsPromotion: true });
  expect(await answersOf(method!, emptyBytes)).toHaveLength(1);
});

describe("a client that sends hasleader", () => {
  const codec = generatedCodec(PutRequest, PutResponse);
  const common = { ...open, ...codec };
  const stream: ServiceMethod = {
    kind: "serverStream",
    path: "/etcdserverpb.KV/RangeStream",
    ...common,
    handle: async (_request, _caller, _call, sink) => void sink.write(newMessage(PutResponse)),
  };
  const bidi: ServiceMethod = {
    kind: "bidi",
    path: "/etcdserverpb.Watch/Watch",
    ...common,
    recheck: "login",
    handle: (requests, _admit, _call, sink) =>
      requests.takeEach({ take: () => void sink.write(newMessage(PutResponse)) }),
  };
  const wantsLeader: CallContext = {
    ...patientCall,
    metadata: (key) => (key === "hasleader" ? "true" : undefined),
  };

  test.each([
    ["unary", putFor(() => {})] as const,
    ["serverStream", stream] as const,
    ["bidi", bidi] as const,
  ])("is refused without a leader, and only then: %s", async (_kind, method) => {
    const [cutOff] = serve([method], { isWithoutLeader: true });
    await expect(answersOf(cutOff!, emptyBytes, wantsLeader)).rejects.toThrow(storeError("NoLeader"));
    expect(await answersOf(cutOff!, emptyBytes)).toHaveLength(1);
    const [connected] = serve([method], { isWithoutLeader: false });
    expect(await answersOf(connected!, emptyBytes, wantsLeader)).toHaveLength(1);
  });
});

describe("calls are counted by the API version of the client", () => {
  const countsAfter = async (versions: readonly (string | undefined)[]): Promise<readonly string[]> => {
    const registry = new MetricRegistry();
    const [method] = serve([putFor(() => {})], {}, registry);
    for (const version of versions) {
      const metadata = (key: string) => (key === "client-api-version" ? version : undefined);
      await answersOf(method!, emptyBytes, { ...patientCall, metadata });
    }
    const lines = registry.text().split("\n");
    return lines.filter((line) => line.startsWith("etcd_server_client_requests_total{"));
  };
  const line = (version: string, calls: number) =>
    `etcd_server_client_requests_total{client_api_version="${version}",type="unary"} ${calls}`;

  test("which Go's client sends", async () => {
    const utf8 = Buffer.from("3.7é").toString("latin1");
    const counts = await countsAfter(["3.7", undefined, "3.6", "3.7", utf8]);
    expect(counts).toEqual([line("3.6", 1), line("3.7", 2), line("3.7é", 1), line("unknown", 1)]);
    await expect(countsAfter(["\xff"])).rejects.toThrow(storeError("InvalidClientAPIVersion"));
  });

  test("and clients with many different or long texts share one series", async () => {
    const many = Array.from({ length: 2 * limits.clientVersionsMax }, (_, at) => `v${at}`);
    const counts = await countsAfter(["x".repeat(1_000), ...many, ...many, "v0"]);
    expect(counts).toHaveLength(limits.clientVersionsMax + 1);
    expect(counts).toContain(line("other", 1 + 2 * limits.clientVersionsMax));
    expect(counts).toContain(line("v0", 3));
  });
});

describe("the caller that a handler gets", () => {
  let close = async (): Promise<void> => {};
  afterEach(() => close());

  test("stops waiting at the client's deadline, on the member's clock", async () => {
    const callers: Caller[] = [];
    const [method] = serve([putFor((caller) => callers.push(caller))]);
    await answersOf(method!, emptyBytes, { ...patientCall, timeoutMs: 250 });
    await answersOf(method!, emptyBytes, { ...patientCall, timeoutMs: undefined });
    expect(callers.map(({ untilMs }) => untilMs)).toEqual([nowMs + 250, Number.POSITIVE_INFINITY]);
  });

  test("says whether the request came by gRPC or as JSON", async () => {
    const callers: Caller[] = [];
    const methods = serve([putFor((caller) => callers.push(caller))]);
    const service = new GrpcService({ ...serviceOptions, methods }, undefined);
    const http = createGateway(everyJsonPath, service, {
      pool: testMemory.pool,
      requestTimeoutMs: 100,
      refusedName() {},
    });
    const server = await startServer({ service, http });
    const client = new GrpcJsClient(server.port);
    close = async () => {
      client.close();
      await server.close();
    };
    await client.unary("/etcdserverpb.KV/Put", emptyBytes);
    await postJson(`http://127.0.0.1:${server.port}/v3/kv/put`, {});
    expect(callers.map(({ identity, untilMs, way }) => ({ identity, untilMs, way }))).toEqual([
      { identity: { kind: "anonymous" }, untilMs: Number.POSITIVE_INFINITY, way: "grpc" },
      { identity: { kind: "anonymous" }, untilMs: Number.POSITIVE_INFINITY, way: "json" },
    ]);
  });
});

test("a method that does not say what its call needs does not compile", () => {
  const { json, needs, logged, ...undeclared } = putFor(() => {}) as UnaryService<PutRequest, PutResponse>;
  const { caller, voter } = needs;
  const methods: readonly ServiceMethod[] = [
    // @ts-expect-error: without a permission, everybody could call it while authentication is on.
    { ...undeclared, json, logged, needs: { voter } },
    // @ts-expect-error: without `voter`, a learner could serve a method that needs a vote.
    { ...undeclared, json, logged, needs: { caller } },
    // @ts-expect-error: the audit log would not know the call.
    { ...undeclared, json, needs },
    // @ts-expect-error: nobody would notice that the JSON API lacks it.
    { ...undeclared, needs, logged },
  ];
  expect(methods).toHaveLength(4);
});
