/**
 * Answers of 300 MB to clients that read slowly or not at all. If this fails, such a client ends a member in a container with
 * less memory.
 */

import { type ClientHttp2Stream, connect } from "node:http2";
import { afterAll, beforeAll, expect, test } from "vitest";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import type { MethodPath } from "../../../src/gen/descriptors.js";
import * as pb from "../../../src/gen/etcdserver.js";
import { openPost, postJson } from "../../support/clients/http-post.js";
import { inParallel, RawClient } from "../../support/clients/raw-client.js";
import { TestProcess } from "../../support/processes/child-process.js";
import { memberArgs, planCluster, RunningMember } from "../../support/processes/cluster.js";
import { residentBytes } from "../../support/processes/proc.js";
import { requireOurBinary } from "../../support/processes/server-binary.js";
import { forAllTests } from "../../support/vitest/fixtures.js";

const binary = requireOurBinary();
/** Small values are copied into an answer, so that each of its ranges takes memory. */
const valueBytes = 3_000;
const keys = 1_000;
const ranges = 100;
const allBytes = keys * ranges * valueBytes;
const memoryBytesMax = allBytes / 2;

const encodedRange = newMessage(pb.RangeRequest, { key: Buffer.from("a"), rangeEnd: Buffer.from("b") });
const operation = { request: { $case: "requestRange" as const, value: encodedRange } };
const reads = Array.from({ length: ranges }, () => operation);
const onePut = { key: Buffer.from("c"), value: Buffer.from("1") };
const write = { request: { $case: "requestPut" as const, value: newMessage(pb.PutRequest, onePut) } };

let member: RunningMember;

const plan = forAllTests(() => planCluster(1), Symbol.asyncDispose);
beforeAll(async () => {
  const own = plan.members[0]!;
  const args = memberArgs(binary, own, plan.members);
  member = new RunningMember(own, new TestProcess(binary.path, args));
  await member.healthy();
  const client = await RawClient.connect(member.endpoint);
  const value = Buffer.alloc(valueBytes, "v");
  await inParallel(keys / 100, 4, async (part) => {
    const success = Array.from({ length: 100 }, (_, at) => {
      const key = Buffer.from(`a${part * 100 + at}`);
      return { request: { $case: "requestPut" as const, value: newMessage(pb.PutRequest, { key, value }) } };
    });
    const puts = newMessage(pb.TxnRequest, { success });
    await client.call("/etcdserverpb.KV/Txn", pb.TxnRequest, pb.TxnResponse, puts);
  });
  client.close();
});
afterAll(() => member?.process.kill());

interface OpenCall {
  readonly stream: ClientHttp2Stream;
  readonly close: () => void;
}

function openTxn(success: pb.RequestOp[]): Promise<OpenCall> {
  const message = pb.TxnRequest.encode(newMessage(pb.TxnRequest, { success })).finish();
  return openCall("/etcdserverpb.KV/Txn", message);
}

/** Resolves when the first bytes of the answer came. */
async function openCall(path: MethodPath, message: Uint8Array): Promise<OpenCall> {
  const session = connect(`http://${member.endpoint}`);
  const prefix = Buffer.alloc(5);
  prefix.writeUInt32BE(message.length, 1);
  const stream = session.request({
    ":method": "POST",
    ":path": path,
    "content-type": "application/grpc",
    te: "trailers",
  });
  stream.end(Buffer.concat([prefix, message]));
  await new Promise((resolve, reject) => stream.once("readable", resolve).once("error", reject));
  return { stream, close: () => session.destroy() };
}

test("the answer takes little memory of the member, also while its client does not read", async () => {
  const before = residentBytes(member.process.pid);
  const { stream, close } = await openTxn(reads);
  let length = 0;
  let received = -5;
  for await (const chunk of stream as AsyncIterable<Buffer>) {
    if (received < 0) length = chunk.readUInt32BE(1);
    received += chunk.length;
  }
  expect(length).toBeGreaterThan(allBytes);
  expect(received).toBe(length);
  close();

  const stopped = await Promise.all(Array.from({ length: 10 }, () => openTxn([write, ...reads])));
  expect((await member.get("/health")).status).toBe(200);
  expect(residentBytes(member.process.pid) - before).toBeLessThan(memoryBytesMax);
  for (const one of stopped) one.close();
});

test("the same as JSON", async () => {
  const before = residentBytes(member.process.pid);
  const range = { request_range: { key: "YQ==", range_end: "Yg==" } };
  const body = JSON.stringify({ success: Array.from({ length: ranges }, () => range) });
  const response = await openPost(member.url("/v3/kv/txn"), body);
  await new Promise((resolve) => response.once("readable", resolve));
  expect((await member.get("/health")).status).toBe(200);
  expect(residentBytes(member.process.pid) - before).toBeLessThan(memoryBytesMax);
  response.destroy();
});

test("a delete returns all its old pairs", async () => {
  const client = await RawClient.connect(member.endpoint);
  const message = newMessage(pb.DeleteRangeRequest, {
    ...encodedRange,
    rangeEnd: Buffer.from("a5"),
    prevKv: true,
  });
  const path = "/etcdserverpb.KV/DeleteRange";
  const first = await client.call(path, pb.DeleteRangeRequest, pb.DeleteRangeResponse, message);
  client.close();
  const body = JSON.stringify({ key: "YQ==", range_end: "Yg==", prev_kv: true });
  const answer = await postJson(member.url("/v3/kv/deleterange"), body);
  const rest = answer.body as { readonly deleted: string; readonly prev_kvs: readonly { key: string }[] };
  const names = Array.from({ length: keys }, (_, at) => `a${at}`).sort();
  const found = rest.prev_kvs.map(({ key }) => Buffer.from(key, "base64"));
  expect([...first.prevKvs.map(({ key }) => key), ...found].map(String)).toEqual(names);
  expect(first.prevKvs.every(({ value }) => value.length === valueBytes)).toBe(true);
  expect([Number(first.deleted), Number(rest.deleted)]).toEqual([first.prevKvs.length, found.length]);
});

test("a snapshot takes little memory of the member while its client does not read", async () => {
  const client = await RawClient.connect(member.endpoint);
  const value = Buffer.alloc(1 << 20, "v");
  const values = 128;
  for (let at = 0; at < values; at++) {
    const put = newMessage(pb.PutRequest, { key: Buffer.from(`large${at}`), value });
    await client.call("/etcdserverpb.KV/Put", pb.PutRequest, pb.PutResponse, put);
  }
  client.close();
  const before = residentBytes(member.process.pid);
  const { stream, close } = await openCall("/etcdserverpb.Maintenance/Snapshot", Buffer.alloc(0));
  // Each request takes some turns of the event loop, in which the member could read on.
  for (let count = 0; count < 100; count++) expect((await member.get("/health")).status).toBe(200);
  const storeBytes = values * value.length;
  expect(residentBytes(member.process.pid) - before).toBeLessThan(storeBytes / 2);
  let received = 0;
  for await (const chunk of stream as AsyncIterable<Buffer>) received += chunk.length;
  expect(received).toBeGreaterThan(storeBytes);
  close();
});
