/**
 * When the caller is checked. If this fails, a client without a login keeps a member busy, or a stream is denied a permission whose
 * grant was acknowledged.
 */

import { create, type DescField, type DescMessage, ScalarType, toBinary } from "@bufbuild/protobuf";
import { describe, expect, test } from "vitest";
import { Later } from "../../../src/base/async/later.js";
import { concatBytes, emptyBytes, utf8Bytes } from "../../../src/base/bytes.js";
import { storeError } from "../../../src/base/etcd/errors.js";
import { MetricRegistry } from "../../../src/base/etcd/metrics.js";
import { checkCurrent } from "../../../src/core/auth/access.js";
import type { Caller } from "../../../src/core/auth/caller.js";
import { Permission_Type } from "../../../src/gen/auth.js";
import { LeaseKeepAliveResponse, WatchResponse } from "../../../src/gen/etcdserver.js";
import type { RequestTaker } from "../../../src/http2/rpc.js";
import type { Member } from "../../../src/member/contract.js";
import { withRequestListener } from "../../../src/net/api/hear.js";
import { messagesOf } from "../../../src/net/api/json/messages.js";
import { LeaderLoss } from "../../../src/net/api/leader-loss.js";
import { withStandardChecks } from "../../../src/net/api/service.js";
import { nodeClock } from "../../../src/server/process/node-clock.js";
import { freshAccess, identificationOf } from "../../support/fakes/access.js";
import { patientCall } from "../../support/fakes/callers.js";
import { put as putOf } from "../../support/fakes/mvcc.js";
import { oneCluster, openGate } from "../../support/fakes/one-cluster.js";
import { testMemory } from "../../support/fakes/test-memory.js";
import { everyMethod } from "./every-method.js";

const key = utf8Bytes("a/");
const lease = 7n;
/** A handler has begun to read the store. */
const reached = new Error("reached the store");
const nextTurn = () => new Promise(setImmediate);

/** A member with the users root and app. It lags: a grant arrives when the test lets it catch up. */
function setUp({ isWithoutLeader = false, arrived = 0 } = {}) {
  const access = freshAccess();
  const { auth, leases } = access;
  for (const name of ["root", "app"]) auth.addUser({ name, passwordHash: emptyBytes, noPassword: false });
  auth.grantRole("root", "root");
  auth.addRole("reader");
  auth.grantPermission("reader", { permType: Permission_Type.READ, key, rangeEnd: utf8Bytes("b") });
  auth.enable();
  for (const name of ["root", "app"]) auth.logIn(name, name);
  leases.grant(lease, 60);
  access.store.put(putOf("a/", "", { lease }));
  const reads: Later<void>[] = [];
  const waitsMs: number[] = [];
  const watches: unknown[] = [];
  const read = (_request: unknown, caller?: Caller) => {
    if (caller !== undefined) checkCurrent(auth, caller.identity);
    throw reached;
  };
  const stream = {
    create: (watch: unknown) => ({ id: watches.push(watch), has: () => false }),
    pause() {},
    *close() {},
  };
  const member = {
    cluster: { isLearner: false, isWithoutLeader, leader: 1n },
    access,
    requests: {
      linearize: ({ untilMs }: Caller) => {
        waitsMs.push(untilMs - nodeClock.monotonicMs());
        return reads[reads.push(new Later<void>()) - 1];
      },
    },
    keys: { watch: () => stream, openRange: read, admitList: (_: unknown, list: () => unknown) => list() },
    leases: { renew: () => Later.of(60) },
    header: () => ({ clusterId: 1n, memberId: 2n, revision: 3, raftTerm: 4 }),
    identity: oneCluster,
    gate: openGate,
    memory: testMemory,
  } as unknown as Member;
  const admitted: string[] = [];
  const declared = everyMethod(member).map((method) =>
    withRequestListener(method, () => void admitted.push(method.path)),
  );
  const methods = withStandardChecks(declared, {
    member,
    identification: identificationOf(member),
    clock: nodeClock,
    leaderLoss: new LeaderLoss({ electionMs: 1_000 }, { member, clock: nodeClock }),
    registry: new MetricRegistry(),
  });

  /** Sends the requests one after the other, as a transport does. `ended` has the error of the call. */
  function open(name: string, user: string | undefined, ...fields: readonly object[]) {
    const method = methods.find(({ path }) => path.endsWith(name))!;
    const { input } = messagesOf(method.path);
    const requests = fields.map((each) => method.decode(toBinary(input, create(input, each as never))));
    const call = { ...patientCall, metadata: (header: string) => (header === "token" ? user : undefined) };
    const responses: Uint8Array[] = [];
    const write = (response: unknown) =>
      responses.push(Buffer.from(concatBytes([method.encode(response)].flat() as Uint8Array[]))) > 0;
    const sink = { write, drained: async () => {} };
    const client = { responses, cancel: () => {} };
    const counts = { takenCount: 0, arrivedCount: arrived };
    const takeEach = (taker: RequestTaker<unknown>) =>
      new Promise<void>((resolve, reject) => {
        client.cancel = () => reject(new Error("cancelled"));
        (async () => {
          for (const request of requests) {
            counts.arrivedCount = Math.max(arrived, ++counts.takenCount);
            await taker.take(request);
          }
        })().then(resolve, reject);
      });
    const run = async () =>
      method.kind === "bidi"
        ? method.handle({ takeEach, counts }, call, sink)
        : method.handle(requests[0], call, sink);
    return Object.assign(client, { ended: run().catch((error: Error) => error) });
  }

  /** Applies `change`, and confirms the reads that wait. */
  async function catchUp(change = () => {}, failure?: Error): Promise<void> {
    await nextTurn();
    change();
    for (const one of reads.splice(0)) failure === undefined ? one.resolve(undefined) : one.reject(failure);
    await nextTurn();
  }
  return { auth, admitted, waitsMs, watches, open, catchUp, grant: () => auth.grantRole("app", "root") };
}

/** For each list of strings in a message, at any depth: its name, and the message with a long URL in it. */
function withLongUrl(type: DescMessage, above: readonly DescMessage[] = []): (readonly [string, object])[] {
  const isUrls = (field: DescField) => field.fieldKind === "list" && field.scalar === ScalarType.STRING;
  return type.fields.flatMap((field): (readonly [string, object])[] => {
    const { localName, message } = field;
    if (isUrls(field)) return [[localName, { [localName]: [`http://${"a".repeat(20_000)}:1`] }]];
    if (message === undefined || above.includes(message)) return [];
    const holding = (inner: object) => ({ [localName]: field.fieldKind === "list" ? [inner] : inner });
    return withLongUrl(message, [...above, type]).map(([name, inner]) => [name, holding(inner)]);
  });
}

const longUrls = everyMethod({} as Member).flatMap(({ path }) =>
  withLongUrl(messagesOf(path).input).map(([field, request]) => [path, field, request] as const),
);

describe("the caller is checked before any work", () => {
  test.each(longUrls)(
    "%s with a long URL in %s is refused for its caller, then for its length",
    async (path, _field, request) => {
      const { open } = setUp({ isWithoutLeader: true });
      expect(await open(path, undefined, request).ended).toEqual(storeError("UserEmpty"));
      expect(String(await open(path, "root", request).ended)).toMatch(
        /MemberBadURLs|URLs of a site have more/,
      );
    },
  );

  test("such as the search for duplicate keys, but after the checks that cost nothing, as in etcd", async () => {
    const { open } = setUp({ isWithoutLeader: true });
    const put = (key: Uint8Array) => ({ request: { case: "requestPut", value: { key } } });
    const twice = { success: [put(key), put(key)] };
    expect(await open("/Txn", undefined, twice).ended).toEqual(storeError("UserEmpty"));
    expect(await open("/Txn", "root", twice).ended).toEqual(storeError("DuplicateKey"));
    expect(await open("/Txn", undefined, { success: [put(emptyBytes)] }).ended).toEqual(
      storeError("EmptyKey"),
    );
    for (const name of ["/Range", "/RangeStream", "/Put", "/DeleteRange"])
      expect(await open(name, undefined, {}).ended).toEqual(storeError("EmptyKey"));
  });
});

const watch = (key: Uint8Array) => ({ requestUnion: { case: "createRequest", value: { key } } });
const requestOf: Readonly<Record<string, object>> = {
  "/etcdserverpb.KV/RangeStream": { key },
  "/etcdserverpb.Watch/Watch": watch(key),
  "/etcdserverpb.Lease/LeaseKeepAlive": { ID: lease },
};
const streams = everyMethod({} as Member)
  .filter(({ kind, needs }) => kind !== "unary" && needs.caller !== "nothing")
  .map(({ path }) => path);
const isDenial = (bytes: Uint8Array) =>
  WatchResponse.decode(bytes).cancelReason.includes("permission denied");

describe("a stream catches up before a denial", () => {
  test.each(streams)("%s", async (path) => {
    for (const isGranted of [false, true]) {
      const { open, catchUp, grant, admitted } = setUp();
      open(path, "app", requestOf[path] ?? {});
      await catchUp(isGranted ? grant : undefined);
      expect(admitted).toEqual(isGranted ? [path] : []);
    }
  });

  test("and answers in the order of the requests", async () => {
    const { open, catchUp, auth, grant } = setUp();
    const watching = open("Watch/Watch", "app", watch(key), watch(utf8Bytes("z")), watch(key));
    await catchUp(() => auth.grantRole("app", "reader"));
    await catchUp();
    expect(watching.responses.map(isDenial)).toEqual([false, true, false]);
    const renewing = open("/LeaseKeepAlive", "app", { ID: lease }, { ID: 8n });
    await catchUp(grant);
    expect(renewing.responses.map((bytes) => LeaseKeepAliveResponse.decode(bytes).ID)).toEqual([lease, 8n]);
  });

  test("once for all requests that have arrived, and for two election timeouts at most", async () => {
    const { open, catchUp, grant, waitsMs } = setUp({ arrived: 3 });
    const watching = open("Watch/Watch", "app", watch(key), watch(key), watch(key), watch(key));
    await catchUp();
    expect(watching.responses.map(isDenial)).toEqual([true, true, true]);
    await catchUp(grant);
    expect(watching.responses.map(isDenial)).toEqual([true, true, true, false]);
    expect(waitsMs.map((ms) => ms <= 2_000)).toEqual([true, true]);
  });

  test("unless no leader is known, or none confirms", async () => {
    const alone = setUp({ isWithoutLeader: true }).open("Watch/Watch", "app", watch(key));
    const { open, catchUp } = setUp();
    const unconfirmed = open("Watch/Watch", "app", watch(key));
    await catchUp(undefined, storeError("Timeout"));
    expect([...alone.responses, ...unconfirmed.responses].map(isDenial)).toEqual([true, true]);
  });

  test("and leaves no watch behind if its client has gone meanwhile", async () => {
    const { open, catchUp, grant, watches } = setUp();
    const client = open("Watch/Watch", "app", watch(key));
    await nextTurn();
    client.cancel();
    await catchUp(grant);
    expect([watches, client.responses]).toEqual([[], []]);
  });
});

test("a RangeStream is checked with the users of the moment when it reads", async () => {
  const { open, catchUp, auth } = setUp();
  const { ended } = open("/RangeStream", "root", { key });
  await catchUp(() => auth.addRole("another"));
  expect(await ended).toBe(reached);
});
