/**
 * Each call of the API by each kind of caller. If this fails, somebody reads, writes or manages without permission, or a client
 * that has it is refused. It needs no server, and has users with single permissions; test/access/matrix.test.ts tries each way in.
 */

import { beforeEach, expect, test } from "vitest";
import { Later } from "../../../src/base/async/later.js";
import { utf8Bytes } from "../../../src/base/bytes.js";
import { MetricRegistry } from "../../../src/base/etcd/metrics.js";
import { silentLogger } from "../../../src/base/logger.js";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import { checkCurrent } from "../../../src/core/auth/access.js";
import type { Caller } from "../../../src/core/auth/caller.js";
import { Audit, auditedMethod } from "../../../src/extensions/audit/audit.js";
import type { AuditLine } from "../../../src/extensions/audit/line.js";
import { Permission_Type } from "../../../src/gen/auth.js";
import { fileDescriptors } from "../../../src/gen/descriptors.js";
import { LeaseTimeToLiveRequest, type MessageFns, RangeRequest } from "../../../src/gen/etcdserver.js";
import { type CallContext, type RequestStream, type RpcMethod, StatusCode } from "../../../src/http2/rpc.js";
import type { Member } from "../../../src/member/contract.js";
import type { OnRefusal } from "../../../src/net/api/auth/caller-check.js";
import { toRpcStatus } from "../../../src/net/api/error-table.js";
import { kvMethods } from "../../../src/net/api/kv/kv.js";
import { LeaderLoss } from "../../../src/net/api/leader-loss.js";
import { leaseMethods } from "../../../src/net/api/lease/lease.js";
import { type AdmitCaller, type ServiceMethod, withStandardChecks } from "../../../src/net/api/service.js";
import { nodeClock } from "../../../src/server/process/node-clock.js";
import { LoggedRequestTimes, rangeDurations } from "../../../src/server/show-metrics.js";
import {
  encodedRequest,
  lease,
  mayCall,
  refusalOf,
  sampleOf,
  spareLease,
  users,
} from "../../access/calls.js";
import { freshAccess, identificationOf, type TestAccess } from "../../support/fakes/access.js";
import { patientCall } from "../../support/fakes/callers.js";
import { put as putOf } from "../../support/fakes/mvcc.js";
import { oneCluster, openGate } from "../../support/fakes/one-cluster.js";
import { requestStream } from "../../support/fakes/request-stream.js";
import { testMemory } from "../../support/fakes/test-memory.js";
import { everyMethod } from "./every-method.js";

const callers = ["nobody", "wrong token", ...users] as const;
type CallerName = (typeof callers)[number];

const key = utf8Bytes("a");
const empty = new Uint8Array();

function bytesOf<Message extends object>(type: MessageFns<Message>, fields: Partial<Message>): Uint8Array {
  return type.encode(newMessage(type, fields)).finish();
}

/** All methods of the API. The handler is replaced: it says that the call has passed the checks. */
function methodsOf(
  access: TestAccess,
  wrapped: (method: ServiceMethod) => ServiceMethod = (method) => ({ ...method, refused }),
  { isWithoutLeader, catchUp } = { isWithoutLeader: false, catchUp: () => {} },
): readonly RpcMethod[] {
  const cluster = { isLearner: false, isWithoutLeader, leader: 1n };
  const member = {
    cluster,
    identity: oneCluster,
    gate: openGate,
    access,
    requests: { linearize: async () => catchUp() },
    memory: testMemory,
  } as unknown as Member;
  return serveAll(everyMethod(member).map(withoutWork).map(wrapped), member);
}

function serveAll(methods: readonly ServiceMethod[], member: Member): readonly RpcMethod[] {
  return withStandardChecks(methods, {
    member,
    identification: identificationOf(member),
    clock: nodeClock,
    leaderLoss: new LeaderLoss({ electionMs: 1_000 }, { member, clock: nodeClock }),
    registry: new MetricRegistry(),
  });
}

/** The lines of the audit log since the last look. */
const logged: AuditLine[] = [];
const audit = new Audit(
  { calls: "all", keyBytesMax: 100 },
  { sink: { write: (line) => logged.push(JSON.parse(line)) }, timestamp: () => "" },
);

const refused: OnRefusal = (refusal, error) => audit.refused(refusal, error);

let passed = false;
/** The status code of the last refusal. */
let lastCode = 0;

function withoutWork(method: ServiceMethod): ServiceMethod {
  if (method.kind === "bidi") {
    return {
      ...method,
      handle: async (requests: RequestStream<unknown>, admit: AdmitCaller<unknown>) => {
        await requests.takeEach({ take: async (request) => void (await admit(request)) });
        passed = true;
      },
    };
  }
  const handle = async (): Promise<void> => {
    passed = true;
  };
  return { ...method, handle } as ServiceMethod;
}

let access: TestAccess;

beforeEach(() => {
  access = freshAccess();
  const { auth, leases } = access;
  const range = { key, rangeEnd: utf8Bytes("b") };
  const { READ, WRITE, READWRITE } = Permission_Type;
  for (const [name, permType] of [
    ["reader", READ],
    ["writer", WRITE],
    ["both", READWRITE],
  ] as const) {
    auth.addRole(name);
    auth.grantPermission(name, { permType, ...range });
  }
  for (const name of users) {
    auth.addUser({ name, passwordHash: empty, noPassword: false });
    if (name !== "guest") auth.grantRole(name, name);
  }
  auth.enable();
  for (const name of users) auth.logIn(name, `token of ${name}`);
  for (const id of [lease, spareLease]) {
    leases.grant(id, 60);
    access.store.put(putOf(`a${id}`, "", { lease: id }));
  }
});

/** Returns the error that the client gets; undefined if the call passes the checks or ends without an error. */
async function call(
  method: RpcMethod,
  request: Uint8Array | AsyncIterable<unknown>,
  caller: CallerName,
): Promise<string | undefined> {
  const token = caller === "nobody" ? undefined : `token of ${caller}`;
  const context: CallContext = { ...patientCall, metadata: (name) => (name === "token" ? token : undefined) };
  const sink = { write: () => true, drained: async () => {} };
  const decoded = request instanceof Uint8Array ? method.decode(request) : request;
  passed = false;
  try {
    if (method.kind === "unary") await method.handle(decoded, context);
    else if (method.kind === "serverStream") await method.handle(decoded, context, sink);
    else
      await method.handle(
        requestStream(request instanceof Uint8Array ? only(decoded) : request),
        context,
        sink,
      );
    return undefined;
  } catch (error) {
    const status = toRpcStatus(error, (bug) => {
      throw bug;
    });
    lastCode = status.code;
    return status.message;
  }
}

async function* only(request: unknown): AsyncGenerator<unknown> {
  yield request;
}

test("every call of the schema is served, also while flags switch its extension off", () => {
  const ofMembers = /^\/quorate\.peer\./;
  const listed = fileDescriptors.flatMap(({ methods }) => methods.map(({ path }) => path));
  const clients = listed.filter((path) => !ofMembers.test(path) && !path.startsWith("/grpc.reflection."));
  expect(
    methodsOf(access)
      .map(({ path }) => path)
      .sort(),
  ).toEqual(clients.sort());
});

// Known bug (access): MemberList, Alarm, Lease and Compact open to every client (CVE-2026-33413).
test.each(everyMethod({} as Member).map(({ path }) => path))(
  "%s is for those who may call it",
  async (path) => {
    const request = encodedRequest(path);
    const method = methodsOf(access).find((served) => served.path === path)!;
    for (const caller of callers) {
      const error = await call(method, request, caller);
      const isAllowed = mayCall(caller, sampleOf(path));
      expect([caller, passed]).toEqual([caller, isAllowed]);
      // As in etcd, an observer without permission gets an empty stream.
      const isSilent = isAllowed || path.endsWith("/Observe");
      expect(error).toBe(isSilent ? undefined : refusalOf(caller));
      const user = caller === "nobody" || caller === "wrong token" ? {} : { user: caller };
      const refusal = { ...user, call: path, error: refusalOf(caller) };
      expect(logged.splice(0)).toEqual(isAllowed ? [] : [expect.objectContaining(refusal)]);
    }
  },
);

test("the audit log can have every call, except the renewals of leases", async () => {
  const methods = methodsOf(access, (method) => auditedMethod(method, audit));
  for (const method of methods) {
    const request = encodedRequest(method.path);
    expect(await call(method, request, "root")).toBeUndefined();
  }
  const calls = logged.splice(0).map((line) => line.call);
  expect(calls).toEqual(methods.map(({ path }) => path).filter((path) => !path.endsWith("/LeaseKeepAlive")));
});

test("everybody may do everything while authentication is off", async () => {
  access.auth.disable();
  for (const method of methodsOf(access)) {
    const request = encodedRequest(method.path);
    expect([method.path, await call(method, request, "wrong token"), passed]).toEqual([
      method.path,
      undefined,
      true,
    ]);
  }
});

test("a permission that another member has just given counts here too, unless the leader is lost", async () => {
  const path: string = "/etcdserverpb.KV/Put";
  const putAsGuest = (isWithoutLeader: boolean): Promise<string | undefined> => {
    const catchUp = () => access.auth.grantRole("guest", "writer");
    const methods = methodsOf(access, undefined, { isWithoutLeader, catchUp });
    return call(methods.find((served) => served.path === path)!, encodedRequest(path), "guest");
  };
  expect(await putAsGuest(true)).toBe(refusalOf("guest"));
  expect(await putAsGuest(false)).toBeUndefined();
});

test("a read is checked with the users of the moment when it reads", async () => {
  let change = (): void => {};
  const member = {
    cluster: { isLearner: false, isWithoutLeader: false },
    access,
    requests: { linearize: () => Later.of(change()) },
    keys: {
      rangeOrWait: (_request: unknown, { identity }: Caller) => {
        checkCurrent(access.auth, identity);
        return { revision: 3, kvs: [], count: 0, more: false };
      },
    },
    header: () => ({ clusterId: 1n, memberId: 2n, revision: 3, raftTerm: 4 }),
    identity: oneCluster,
    gate: openGate,
  } as unknown as Member;
  const registry = new MetricRegistry();
  const times = new LoggedRequestTimes({ slowMs: 300 }, { registry, logger: silentLogger });
  const deps = { clock: nodeClock, times, rangeTimes: rangeDurations(registry) };
  const [method] = serveAll(kvMethods(member, { txnOpsMax: 9 }, deps), member);
  const read = (): Promise<string | undefined> => call(method!, bytesOf(RangeRequest, { key }), "reader");
  change = () => access.auth.addRole("another");
  expect(await read()).toBeUndefined();
  change = () => access.auth.changePassword("reader", empty);
  expect(await read()).toBe("etcdserver: invalid auth token");
});

test("a keep-alive stream is checked at each message, by the permissions of that moment", async () => {
  const { auth } = access;
  const method = methodsOf(access).find(({ path }) => path.endsWith("/LeaseKeepAlive"))!;
  /** Opens a stream that sends a keep-alive, then makes the change, then sends another one. */
  const errorAfter = async (caller: CallerName, change: () => void): Promise<string | undefined> => {
    async function* requests(): AsyncGenerator<unknown> {
      yield lease;
      change();
      yield lease;
    }
    return call(method, requests(), caller);
  };
  expect(await errorAfter("writer", () => auth.addRole("another"))).toBeUndefined();
  auth.disable();
  expect(await errorAfter("nobody", () => auth.enable())).toBe(refusalOf("nobody"));
  auth.logIn("writer", "token of writer");
  const revoke = () => auth.revokeRole("writer", "writer");
  expect(await errorAfter("writer", revoke)).toBe("etcdserver: permission denied");
});

// Known bug (access): LeaseTimeToLive showed the names of keys (3.5.9).
test("the keys of a lease are named only to callers who may read them", async () => {
  const member = {
    cluster: { isLearner: false, isWithoutLeader: false },
    access,
    leases: {
      times: async () => ({ remainingSeconds: 9, grantedSeconds: 60 }),
      keys: async () => [Buffer.from(key).toString("latin1")],
      holdKeys: () => () => {},
    },
    requests: { linearize: async () => {} },
    keys: { admitList: (_caller: unknown, read: () => unknown) => read() },
    header: () => ({ clusterId: 1n, memberId: 2n, revision: 3, raftTerm: 4 }),
    identity: oneCluster,
    gate: openGate,
  } as unknown as Member;
  const method = serveAll(leaseMethods(member, { ttlSecondsMin: 1 }), member).find(({ path }) =>
    path.endsWith("/LeaseTimeToLive"),
  )!;
  const request = (keys: boolean) => bytesOf(LeaseTimeToLiveRequest, { ID: lease, keys });
  expect(await call(method, request(true), "reader")).toBeUndefined();
  expect(await call(method, request(true), "writer")).toBe("etcdserver: permission denied");
  expect(await call(method, request(false), "writer")).toBeUndefined();
});

test("a refusal has its own status, and that of the Lock service the status Unknown", async () => {
  const codeOf = async (path: string): Promise<number> => {
    const method = methodsOf(access).find((served) => served.path === path)!;
    await call(method, encodedRequest(path), "guest");
    return lastCode;
  };
  expect(await codeOf("/etcdserverpb.KV/Put")).toBe(StatusCode.PermissionDenied);
  expect(await codeOf("/v3lockpb.Lock/Lock")).toBe(StatusCode.Unknown);
  expect(await codeOf("/v3electionpb.Election/Leader")).toBe(StatusCode.Unknown);
});
