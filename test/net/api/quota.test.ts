/** If this fails, a store grows until its disk is full, and no client can repair that. */

import { afterAll, beforeAll, expect, test } from "vitest";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import * as pb from "../../../src/gen/etcdserver.js";
import { LockRequest, LockResponse } from "../../../src/gen/lock.js";
import { RawClient } from "../../support/clients/raw-client.js";
import { ProcessCluster } from "../../support/processes/process-cluster.js";
import { ourBinary } from "../../support/processes/server-binary.js";

const quotaBytes = 64 * 1024;
const valueBytes = 4 * 1024;
/**
 * More calls than the quota allows. Even the smallest, a lease, takes over 1 % of the room that a refused put leaves.
 */
const callsMax = 500;
const noSpace = { message: "etcdserver: mvcc: database space exceeded" };

const binary = ourBinary();
let cluster: ProcessCluster;
let client: RawClient;

beforeAll(async () => {
  if ("missing" in binary) return;
  const extraArgs = ["--quota-backend-bytes", String(quotaBytes)];
  cluster = await ProcessCluster.start(binary, { count: 1, extraArgs });
  client = await RawClient.connect(cluster.endpoints[0]!);
});
afterAll(async () => {
  client?.close();
  await cluster?.destroy();
});

const putRequest = newMessage(pb.PutRequest, { key: Buffer.from("k"), value: Buffer.alloc(valueBytes) });

function put(): Promise<pb.PutResponse> {
  return client.call("/etcdserverpb.KV/Put", pb.PutRequest, pb.PutResponse, putRequest);
}

function txn(request: pb.RequestOp["request"]): Promise<pb.TxnResponse> {
  const message = newMessage(pb.TxnRequest, { success: [{ request }] });
  return client.call("/etcdserverpb.KV/Txn", pb.TxnRequest, pb.TxnResponse, message);
}

function alarm(action: pb.AlarmRequest_AlarmAction, memberID = 0n): Promise<pb.AlarmResponse> {
  const request = { action, memberID, alarm: pb.AlarmType.NOSPACE };
  return client.call("/etcdserverpb.Maintenance/Alarm", pb.AlarmRequest, pb.AlarmResponse, request);
}

/** Repeats a call until it is refused for lack of space. Returns the number of successful calls. */
async function takenOf(add: () => Promise<unknown>): Promise<number> {
  for (let count = 0; count < callsMax; count++) {
    try {
      await add();
    } catch (error) {
      expect(error).toMatchObject(noSpace);
      return count;
    }
  }
  throw new Error("the store took more than its quota");
}

test.skipIf("missing" in binary)(
  "writes beyond the quota are refused until a client has made room",
  async () => {
    const { ID: lease } = await client.grant(0n, 600);
    const taken = await takenOf(put);
    expect(taken).toBeGreaterThan(quotaBytes / valueBytes / 2);
    expect(taken).toBeLessThan(quotaBytes / valueBytes);
    const raised = await alarm(pb.AlarmRequest_AlarmAction.GET);
    expect(raised.alarms).toEqual([{ memberID: expect.any(BigInt), alarm: pb.AlarmType.NOSPACE }]);

    // While the alarm is raised, refused requests add nothing to the log.
    const { raftIndex } = await client.status();
    await expect(put()).rejects.toMatchObject(noSpace);
    expect((await client.status()).raftIndex).toBe(raftIndex);

    // If the alarm is disarmed without making room, every request that adds data raises it again, and no other does.
    const disarm = (): Promise<unknown> =>
      alarm(pb.AlarmRequest_AlarmAction.DEACTIVATE, raised.alarms[0]!.memberID);
    const lock = { name: Buffer.alloc(valueBytes, "l"), lease };
    const adding = [
      () => client.call("/v3lockpb.Lock/Lock", LockRequest, LockResponse, lock),
      () => txn({ $case: "requestPut", value: putRequest }),
      () => client.grant(0n, 600),
    ];
    for (const add of adding) {
      await disarm();
      await takenOf(add);
      expect((await alarm(pb.AlarmRequest_AlarmAction.GET)).alarms).toEqual(raised.alarms);
    }
    await disarm();
    const deletion = newMessage(pb.DeleteRangeRequest, { key: Buffer.from("k") });
    await txn({ $case: "requestDeleteRange", value: deletion });
    expect((await alarm(pb.AlarmRequest_AlarmAction.GET)).alarms).toEqual([]);

    // While the alarm is raised, clients can still make room. It then ends by itself.
    await takenOf(put);
    await client.revoke(lease);
    await txn({ $case: "requestDeleteRange", value: deletion });
    const { header } = await client.status();
    const compaction = { revision: header!.revision, physical: true };
    await client.call("/etcdserverpb.KV/Compact", pb.CompactionRequest, pb.CompactionResponse, compaction);
    const alarms = async (): Promise<unknown> => (await alarm(pb.AlarmRequest_AlarmAction.GET)).alarms;
    await expect.poll(alarms).toEqual([]);
    expect(await takenOf(put)).toBeGreaterThan(taken / 2);
  },
);
