/** A member with a small heap, and one greedy client in each test. If one fails, that client can end the member or starve the others. */
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { Crowd } from "../../cluster-test/greedy/crowd.js";
import { beModest, User } from "../../cluster-test/greedy/users.js";
import { utf8Bytes } from "../../src/base/bytes.js";
import { newMessage } from "../../src/base/new-message.js";
import * as pb from "../../src/gen/etcdserver.js";
import { inParallel, until } from "../net/api/raw-client.js";
import { TestProcess } from "../support/child-process.js";
import { type ClusterPlan, memberArgs, planCluster, RunningMember } from "../support/cluster.js";
import { openChannel } from "../support/open-channel.js";
import { schema } from "../support/schema.js";
import { requireOurBinary } from "../support/server-binary.js";

const refusal = "too many requests for the memory budget of 19 MiB";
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
  member = new RunningMember(
    own,
    new TestProcess(binary.path, memberArgs(binary, own, plan.members), { env }),
  );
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

test("leaked watches are refused with the limit, and a cancelled one makes room", async () => {
  const channel = await openChannel(member.endpoint);
  closers.push(() => channel.close());
  const answers: pb.WatchResponse[] = [];
  const events = {
    onMessage: (bytes: Uint8Array) => answers.push(pb.WatchResponse.decode(bytes)),
    onDrain() {},
    onEnd() {},
  };
  const stream = channel.openStream("/etcdserverpb.Watch/Watch", {}, events);
  const send = (requestUnion: pb.WatchRequest["requestUnion"]) =>
    stream.write(pb.WatchRequest.encode({ requestUnion }).finish());
  const create = () =>
    send({
      $case: "createRequest",
      value: newMessage(pb.WatchCreateRequest, { key: Buffer.alloc(1_000, "w") }),
    });
  for (let count = 0; count < 8_000; count++) create();
  await expect.poll(() => answers.length).toBe(8_000);
  expect(answers.at(-1)!.cancelReason).toContain(refusal);
  for (let watchId = 0n; watchId < 500n; watchId++) send({ $case: "cancelRequest", value: { watchId } });
  create();
  await expect.poll(() => answers.length).toBe(8_501);
  expect(answers.at(-1)).toMatchObject({ created: true, canceled: false });
});

test("gets of five times the budget wait for clients that do not read, and are all served to clients that do", async () => {
  const evictions = await metric("evictions_total");
  gets(false);
  await until(async () => (await metric('used_bytes{use="answers"}')) > 4_000_000);
  const reading = gets(true);
  await reading.ended;
  expect(reading.statuses).toEqual(new Map([["0", 100]]));
  expect(await metric("evictions_total")).toBe(evictions);
});

test("clients of the JSON API that do not read are refused or closed when they fill the budget", async () => {
  const turnedAway = async () => (await metric("evictions_total")) + (await metric("refusals_total"));
  const before = await turnedAway();
  const ranges = post("kv/range", { key: btoa("large/"), range_end: btoa("large0") });
  for (let count = 0; count < 20; count++) (await rawSocket()).pause().write(ranges.repeat(20));
  await until(async () => (await turnedAway()) > before);
});

test("a watch that waits behind another response ends with its connection", async () => {
  const watch = post("watch", { create_request: { key: btoa("k") } });
  (await rawSocket()).write(watch.repeat(3));
  await until(async () => (await metric('used_bytes{use="watches"}')) > 1_500);
});

test.each([
  [900_000, 200],
  [1_100_000, 431],
])("HTTP/1.1 headers of %d bytes get status %d, as in etcd", async (bytes, status) => {
  const socket = await rawSocket();
  socket.write(`GET /version HTTP/1.1\r\nHost: a\r\nCookie: ${"x".repeat(bytes)}\r\n\r\n`);
  expect(String((await once(socket, "data"))[0])).toContain(`HTTP/1.1 ${status} `);
});

test("leaked leases are refused, and then users too, but not those of another client", async () => {
  const greedy = await User.connect(member.endpoint);
  closers.push(() => greedy.close());
  const leak = inParallel(100_000, 500, () => greedy.call(pb.LeaseDefinition, "leaseGrant", { TTL: 3_600n }));
  await expect(leak).rejects.toThrow(`${refusal}: leases, users and roles take`);
  const user = { name: "a", options: { noPassword: true } };
  await expect(greedy.call(pb.AuthDefinition, "userAdd", user)).rejects.toThrow(refusal);
  await modest.call(pb.AuthDefinition, "userAdd", user);
});
