/** A member with a small heap, and one greedy client in each test. If one fails, that client can end the member or starve the others. */
import { once } from "node:events";
import { connect as connectHttp2 } from "node:http2";
import { connect, type Socket } from "node:net";
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { Crowd } from "../../../cluster-test/scenarios/greedy/crowd.js";
import { beModest, User } from "../../../cluster-test/scenarios/greedy/users.js";
import { utf8Bytes } from "../../../src/base/bytes.js";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import * as pb from "../../../src/gen/etcdserver.js";
import { messagePrefix } from "../../../src/http2/grpc/grpc-framing.js";
import { type RpcStatus, StatusCode } from "../../../src/http2/rpc.js";
import { openChannel } from "../../support/clients/open-channel.js";
import { until } from "../../support/clients/raw-client.js";
import { patienceMs } from "../../support/patience.js";
import { TestProcess } from "../../support/processes/child-process.js";
import { type ClusterPlan, memberArgs, planCluster, RunningMember } from "../../support/processes/cluster.js";
import { requireOurBinary } from "../../support/processes/server-binary.js";
import { schema } from "../../support/schema.js";

const large = (number: number): Uint8Array => utf8Bytes(`large/${number}`);

let plan: ClusterPlan;
let member: RunningMember;
let modest: User;
let closers: (() => unknown)[] = [];

beforeAll(async () => {
  const binary = requireOurBinary();
  plan = await planCluster(1);
  const own = plan.members[0]!;
  const env = { NODE_OPTIONS: "--max-old-space-size=64" };
  // Requests may take twice the election timeout.
  const args = [...memberArgs(binary, own, plan.members), "--election-timeout=50000"];
  member = new RunningMember(own, new TestProcess(binary.path, args, { env }));
  await member.healthy();
  modest = await User.connect(member.endpoint);
  for (let number = 0; number < 30; number++)
    await modest.call(pb.KVDefinition, "put", { key: large(number), value: Buffer.alloc(1_000_000) });
});

afterEach(async () => {
  await beModest(modest);
  for (const close of closers) close();
  closers = [];
  await until(
    async () =>
      (await metric('used_bytes{use="answers"}')) + (await metric('used_bytes{use="watches"}')) === 0,
  );
  await until(async () => (await metric('used_bytes{use="requests"}')) < 200_000);
});

afterAll(async () => {
  modest?.close();
  await member?.process.kill();
  await plan.directory.remove();
});

async function metric(name: string): Promise<number> {
  const { body } = await member.get("/metrics");
  return Number(body.split(`\nquorate_client_memory_${name} `)[1]?.split("\n")[0]);
}

async function rawSocket(): Promise<Socket> {
  const socket = connect(member.plan.clientPort, "127.0.0.1").on("error", () => {});
  closers.push(() => socket.destroy());
  await once(socket, "connect");
  return socket;
}

function post(path: string, message: object): string {
  const body = JSON.stringify(message);
  return `POST /v3/${path} HTTP/1.1\r\nHost: a\r\nContent-Length: ${body.length}\r\n\r\n${body}`;
}

function gets(reads: boolean): Crowd {
  let number = 0;
  const next = () =>
    pb.RangeRequest.encode(newMessage(pb.RangeRequest, { key: large(number++ % 30) })).finish();
  const method = schema.getService("etcdserverpb.KV")!.method.range!;
  const crowd = new Crowd(member.url(""), {
    method,
    token: "",
    connections: 2,
    calls: 100,
    requests: 1,
    reads,
    next,
  });
  closers.push(() => crowd.close());
  return crowd;
}

/** A stream of watches, with the answers that have come and the status at its end. */
async function watchStream(onAnswer = (): void => {}) {
  const channel = await openChannel(member.endpoint);
  closers.push(() => channel.close());
  const answers: pb.WatchResponse[] = [];
  const { promise: ended, resolve: onEnd } = Promise.withResolvers<RpcStatus>();
  const onMessage = (bytes: Uint8Array): void => {
    answers.push(pb.WatchResponse.decode(bytes));
    onAnswer();
  };
  const stream = channel.openStream("/etcdserverpb.Watch/Watch", {}, { onMessage, onDrain() {}, onEnd });
  const create = (fields: Partial<pb.WatchCreateRequest>) => {
    const value = newMessage(pb.WatchCreateRequest, fields);
    stream.write(pb.WatchRequest.encode({ requestUnion: { $case: "createRequest", value } }).finish());
  };
  return { channel, answers, ended, create };
}

test("leaked watches wait, and then their stream ends for a retry; essential calls and other clients are served meanwhile", async () => {
  let count = 0;
  const leak = (): void => create({ key: Buffer.alloc(10_000, `${count++} `) });
  const { channel, answers, ended, create } = await watchStream(leak);
  // A few at a time: a stream on which many requests wait is ended at once.
  while (count < 4) leak();
  const key = Uint8Array.of(10, 1, 120);
  const call = (path: string, request: Uint8Array, metadata = {}) =>
    channel.unary(path, request, { metadata, timeoutMs: patienceMs }).then(() => "", String);
  const essential = [
    "/etcdserverpb.KV/Compact",
    "/etcdserverpb.Maintenance/Status",
    "/etcdserverpb.Maintenance/Alarm",
    "/etcdserverpb.Lease/LeaseRevoke",
    "/etcdserverpb.Lease/LeaseKeepAlive",
    "/grpc.health.v1.Health/Check",
  ];
  let hasEnded = false;
  void ended.then(() => (hasEnded = true));
  // Memory stays at the threshold, so each collection may end the refusals for a moment.
  const [reads, writes] = [new Set<string>(), new Set<string>()];
  await until(async () => {
    const [read, write, deletion, ...others] = await Promise.all([
      call("/etcdserverpb.KV/Range", key),
      call("/etcdserverpb.KV/Put", key, { "client-api-version": "3.6" }),
      call("/etcdserverpb.KV/DeleteRange", key),
      ...essential.map((path) => call(path, new Uint8Array())),
    ]);
    reads.add(read!);
    writes.add(write!);
    expect(deletion).toBe("");
    for (const outcome of others) expect(outcome).toMatch(/^$|compacted|lease not found/);
    expect((await member.get("/livez")).status).toBe(200);
    await beModest(modest);
    return hasEnded;
  });
  expect([...reads].join()).toContain("too many requests for the memory of this member");
  expect([...writes].join()).toContain("there is no connection available");
  expect(await ended).toMatchObject({ code: StatusCode.Unavailable });
  expect(answers.length).toBeGreaterThan(2_000);
  expect(answers.filter(({ canceled }) => canceled)).toEqual([]);
});

test("leaked watches of keys that leave half of each page of the heap empty end their stream, not the member", async () => {
  let count = 0;
  const leak = (): void => create({ key: Buffer.alloc(130_500, `${count++} `) });
  const { ended, create } = await watchStream(leak);
  // In so small a heap, one collection of the young generation can pass from full to critical. The connection is closed then.
  const stops = async () => (await metric("refusals_total")) + (await metric("evictions_total"));
  const before = await stops();
  leak();
  expect(await ended).toMatchObject({ code: StatusCode.Unavailable });
  expect(await stops()).toBeGreaterThan(before);
});

test.each([false, true])(
  "a revision that is too large to keep reaches its watch in spite of a compaction (fragment: %s)",
  async (fragment) => {
    const range = { key: utf8Bytes("wide/"), rangeEnd: utf8Bytes("wide0") };
    for (let number = 0; number < 8; number++)
      await modest.call(pb.KVDefinition, "put", {
        key: utf8Bytes(`wide/${number}`),
        value: Buffer.alloc(1_000_000),
      });
    const { answers, create } = await watchStream();
    create({ ...range, prevKv: true, fragment });
    await expect.poll(() => answers.length).toBe(1);
    const { header } = await modest.call(pb.KVDefinition, "deleteRange", range);
    create({ key: utf8Bytes("other") });
    await modest.call(pb.KVDefinition, "compact", { revision: header!.revision, physical: true });
    await expect.poll(() => answers.filter(({ created }) => created).length).toBe(2);
    const parts = answers.slice(1, -1);
    expect(parts.map((part) => part.fragment)).toEqual([...Array(fragment ? 7 : 0).fill(true), false]);
    const sizes = parts.flatMap(({ events }) => events.map(({ prevKv }) => prevKv?.value.length));
    expect(sizes).toEqual(Array(8).fill(1_000_000));
  },
);

test("puts of more than the whole heap, all at once, wait for their windows, and none is refused", async () => {
  const refusals = await metric("refusals_total");
  const put = pb.PutRequest.encode(
    newMessage(pb.PutRequest, { key: large(0), value: Buffer.alloc(1_000_000) }),
  ).finish();
  const method = schema.getService("etcdserverpb.KV")!.method.put!;
  const burst = { method, token: "", connections: 2, calls: 80, requests: 1, reads: true, next: () => put };
  const crowd = new Crowd(member.url(""), burst);
  closers.push(() => crowd.close());
  await crowd.ended;
  expect([crowd.statuses, await metric("refusals_total")]).toEqual([new Map([["0", 80]]), refusals]);
});

test("gets of more than the whole heap wait for clients that do not read, and are all served to clients that do", async () => {
  const evictions = await metric("evictions_total");
  gets(false);
  await until(async () => (await metric('used_bytes{use="answers"}')) > 2_000_000);
  const reading = gets(true);
  await reading.ended;
  expect(reading.statuses).toEqual(new Map([["0", 100]]));
  expect(await metric("evictions_total")).toBe(evictions);
});

test("a get is answered beside paused watches of its connection, although they congest the member", async () => {
  const session = connectHttp2(member.url(""), { maxSessionMemory: 1_024 }).on("error", () => {});
  closers.push(() => session.destroy());
  const call = (method: string, request: Uint8Array) =>
    session
      .request({ ":method": "POST", ":path": `/etcdserverpb.${method}`, "content-type": "application/grpc" })
      .on("error", () => {})
      .end(Buffer.concat([messagePrefix(request.length, false), request]));
  const value = newMessage(pb.WatchCreateRequest, { key: large(1) });
  const create = pb.WatchRequest.encode({ requestUnion: { $case: "createRequest", value } }).finish();
  await Promise.all(Array.from({ length: 8 }, () => once(call("Watch/Watch", create), "response")));
  await modest.call(pb.KVDefinition, "put", { key: large(1), value: Buffer.alloc(1_000_000) });
  await expect.poll(() => metric('used_bytes{use="answers"}')).toBeGreaterThan(6_000_000);
  const get = call(
    "KV/Range",
    pb.RangeRequest.encode(newMessage(pb.RangeRequest, { key: large(2) })).finish(),
  );
  const [trailers] = await once(get.resume(), "trailers", { signal: AbortSignal.timeout(patienceMs) });
  expect(trailers["grpc-status"]).toBe("0");
});

test("a JSON answer counts in full until its client has read it, so that hundreds of them take turns", async () => {
  const session = connectHttp2(member.url("")).on("error", () => {});
  closers.push(() => session.destroy());
  const stream = session.request({ ":method": "POST", ":path": "/v3/kv/range" }).on("error", () => {});
  await once(stream.end(JSON.stringify({ key: btoa("large/1") })), "response");
  expect(await metric('used_bytes{use="answers"}')).toBeGreaterThan(1_000_000);
});

test("an HTTP/1.1 connection gets its next answer when it has read the last one", async () => {
  const started = async () => {
    const { body } = await member.get("/metrics");
    return Number(/^grpc_server_started_total\{[^}]*"Range"[^}]*\} (\d+)/m.exec(body)![1]);
  };
  const before = await started();
  const ranges = post("kv/range", { key: btoa("large/"), range_end: btoa("large0") });
  (await rawSocket()).pause().write(ranges.repeat(100));
  await until(async () => (await metric('used_bytes{use="answers"}')) > 0);
  expect(await started()).toBe(before + 1);
});

test("pipelines of more requests than the heap holds stay unparsed, and end with their clients", async () => {
  const watch = post("watch", { create_request: { key: btoa("k") } });
  const others = [watch, "GET /metrics HTTP/1.1\r\nHost: a\r\n\r\n"];
  const sockets = await Promise.all(Array.from({ length: 64 }, rawSocket));
  sockets.forEach((socket, at) => void socket.write(watch + others[at % 2]!.repeat(5_000)));
  await Promise.all(sockets.map((socket) => once(socket, "readable")));
  expect(await metric('used_bytes{use="requests"}')).toBeLessThan(8 * 2 ** 20);
  for (const socket of sockets) socket.resetAndDestroy();
});

test("long heads take turns, and all are answered", async () => {
  const sockets = await Promise.all(Array.from({ length: 12 }, rawSocket));
  for (const socket of sockets) socket.write(`GET /version HTTP/1.1\r\nHost: a\r\nA: ${"x".repeat(1e6)}`);
  await until(async () => (await metric('used_bytes{use="requests"}')) > 4 * 2 ** 20);
  const answers = sockets.map((socket) => once(socket, "data"));
  for (const socket of sockets) socket.write("\r\n\r\n");
  for (const answer of await Promise.all(answers)) expect(String(answer)).toContain("HTTP/1.1 200");
});

test("all requests of a long pipeline are answered", async () => {
  const socket = await rawSocket();
  socket.write(`GET /version HTTP/1.1\r\nHost: a\r\nCookie: ${"x".repeat(1_000)}\r\n\r\n`.repeat(500));
  let text = "";
  socket.on("data", (chunk) => (text += chunk));
  await expect.poll(() => text.split("HTTP/1.1 200").length - 1).toBe(500);
});

test("a watch that waits behind another response ends with its connection", async () => {
  const watch = post("watch", { create_request: { key: btoa("k") } });
  (await rawSocket()).write(watch.repeat(3));
  await until(async () => (await metric('used_bytes{use="watches"}')) > 0);
});

test("a JSON list of a million items gets its error", async () => {
  const body = `{"compare":[${Array(1_000_000).fill("{}")}]}`;
  const answer = await fetch(member.url("/v3/kv/txn"), { method: "POST", body });
  expect(await answer.text()).toContain("too ");
});

test.each([
  [900_000, 200],
  [1_100_000, 431],
])("HTTP/1.1 headers of %d bytes get status %d, as in etcd", async (bytes, status) => {
  const socket = await rawSocket();
  socket.write(`GET /version HTTP/1.1\r\nHost: a\r\nCookie: ${"x".repeat(bytes)}\r\n\r\n`);
  expect(String((await once(socket, "data"))[0])).toContain(`HTTP/1.1 ${status} `);
});
