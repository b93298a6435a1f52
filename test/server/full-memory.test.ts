/**
 * A member with a small heap gets more keys than it can hold. If this fails, too many keys end the member, and end it again
 * at each start.
 */

import "../support/own-modules.js";
import { afterEach, beforeEach, expect, test } from "vitest";
import { addUsers, User } from "../../cluster-test/greedy/users.js";
import { newMessage } from "../../src/base/new-message.js";
import * as pb from "../../src/gen/etcdserver.js";
import { StandbyWaitRequest, StandbyWaitResponse } from "../../src/gen/quorate.js";
import { inParallel, RawClient } from "../net/api/raw-client.js";
import { TestProcess } from "../support/child-process.js";
import { type ClusterPlan, memberArgs, planCluster, RunningMember } from "../support/cluster.js";
import { requireOurBinary } from "../support/server-binary.js";

const heapMib = 48;
const keysPerTxn = 2_000;
const txnsMax = 500;

const binary = requireOurBinary();
let plan: ClusterPlan;
let member: RunningMember;
let client: RawClient;

beforeEach(async () => {
  plan = await planCluster(1);
});
afterEach(async () => {
  client?.close();
  await member?.process.kill();
  await plan.directory.remove();
});

async function start(): Promise<void> {
  const own = plan.members[0]!;
  const args = [...memberArgs(binary, own, plan.members), "--max-txn-ops", String(keysPerTxn)];
  const env = { NODE_OPTIONS: `--max-old-space-size=${heapMib}` };
  member = new RunningMember(own, new TestProcess(binary.path, args, { env }));
  await member.process.stderr.waitFor("its start", (line) => line.includes("ready to serve client requests"));
  client = await RawClient.connect(member.endpoint);
}

/** Adds small keys until the member refuses them. Returns their number. */
async function fill(prefix: string): Promise<number> {
  for (let txn = 0; txn < txnsMax; txn++) {
    const success = Array.from({ length: keysPerTxn }, (_, at) => {
      const key = Buffer.from(`${prefix}${txn * keysPerTxn + at}`);
      return { request: { $case: "requestPut" as const, value: newMessage(pb.PutRequest, { key }) } };
    });
    const request = newMessage(pb.TxnRequest, { success });
    try {
      await client.call("/etcdserverpb.KV/Txn", pb.TxnRequest, pb.TxnResponse, request);
    } catch (error) {
      const message = expect.stringContaining("database space exceeded: the memory for keys is nearly full");
      expect(error).toMatchObject({ message });
      return txn * keysPerTxn;
    }
  }
  throw new Error("the member took more keys than its heap holds");
}

test("a member with a full heap refuses keys, starts again, and continues when the keys are deleted", async () => {
  await start();
  const count = await fill("a");
  expect(count).toBeGreaterThan(50_000);
  const health = await member.get("/health");
  expect([health.status, health.body]).toEqual([
    503,
    expect.stringContaining("NOSPACE: the memory for keys"),
  ]);
  expect(member.process.stderr.text).toContain("refusing requests that add data");

  const administrator = await User.connect(member.endpoint);
  await administrator.call(pb.AuthDefinition, "roleAdd", { name: "cleaner" });
  administrator.close();

  await member.process.kill();
  await start();
  const all = newMessage(pb.DeleteRangeRequest, { key: Buffer.from("a"), rangeEnd: Buffer.from("b") });
  const paths = { delete: "/etcdserverpb.KV/DeleteRange", compact: "/etcdserverpb.KV/Compact" } as const;
  const deletion = await client.call(paths.delete, pb.DeleteRangeRequest, pb.DeleteRangeResponse, all);
  expect(deletion.deleted).toBe(BigInt(count));
  const compaction = newMessage(pb.CompactionRequest, {
    revision: deletion.header!.revision,
    physical: true,
  });
  await client.call(paths.compact, pb.CompactionRequest, pb.CompactionResponse, compaction);
  expect(await fill("b")).toBeGreaterThan(20_000);
  expect(member.process.running).toBe(true);
});

test("leaked leases are refused before they fill the heap, and then users too, but not the writes of another client", async () => {
  await start();
  const greedy = await User.connect(member.endpoint);
  const leak = inParallel(500_000, 200, () => greedy.call(pb.LeaseDefinition, "leaseGrant", { TTL: 3_600n }));
  await expect(leak).rejects.toThrow("nearly full");
  const user = { name: "a", options: { noPassword: true } };
  await expect(greedy.call(pb.AuthDefinition, "userAdd", user)).rejects.toThrow("nearly full");
  greedy.close();
  const modest = await User.connect(member.endpoint);
  await modest.call(pb.AuthDefinition, "userAdd", user);
  await modest.call(pb.LeaseDefinition, "leaseGrant", { TTL: 3_600n });
  modest.close();
  expect(await fill("a")).toBeGreaterThan(5_000);
});

test("long names are refused also over short connections, while they can still be listed and leases are granted", async () => {
  await start();
  const addRole = async (number: number): Promise<void> => {
    const user = await User.connect(member.endpoint);
    const name = String(number).padEnd(24_000);
    await user.call(pb.AuthDefinition, "roleAdd", { name }).finally(() => user.close());
  };
  await expect(inParallel(5_000, 1, addRole)).rejects.toThrow("nearly full");
  const modest = await User.connect(member.endpoint);
  await modest.call(pb.LeaseDefinition, "leaseGrant", { TTL: 3_600n });
  const { roles } = await modest.call(pb.AuthDefinition, "roleList", {});
  modest.close();
  expect(roles.length).toBeGreaterThan(100);
});

test("a role whose holders fill much of the heap is taken from them in several entries, and another role in one", async () => {
  await start();
  const root = await User.connect(member.endpoint);
  const [common, rare] = ["c".repeat(100_000), "rare"];
  const holders = 100;
  for (const name of [common, rare]) await root.call(pb.AuthDefinition, "roleAdd", { name });
  for (let at = 0; at < holders; at++) {
    await root.call(pb.AuthDefinition, "userAdd", { name: `u${at}`, options: { noPassword: true } });
    for (const role of at < 5 ? [common, rare] : [common])
      await root.call(pb.AuthDefinition, "userGrantRole", { user: `u${at}`, role });
  }
  const revision = async () => Number((await root.call(pb.AuthDefinition, "authStatus", {})).authRevision);
  const entriesToDelete = async (role: string): Promise<number> => {
    const before = await revision();
    await root.call(pb.AuthDefinition, "roleDelete", { role });
    return (await revision()) - before;
  };
  expect(await entriesToDelete(rare)).toBe(1);
  expect(await entriesToDelete(common)).toBeGreaterThan(holders / 2);
  for (const name of ["u0", `u${holders - 1}`])
    expect((await root.call(pb.AuthDefinition, "userGet", { name })).roles).toEqual([]);
  root.close();
});

test("an error that quotes a long request does not fill the heap", async () => {
  await start();
  const request = newMessage(StandbyWaitRequest, { standby: "é".repeat(700_000) });
  const waited = client.call(
    "/quorate.v1.Standby/StandbyWait",
    StandbyWaitRequest,
    StandbyWaitResponse,
    request,
  );
  await expect(waited).rejects.toThrow(/no standby with the client URL é+…$/);
});

test("logins with long names that need escapes fill neither the heap nor the log", async () => {
  await start();
  await addUsers(member.endpoint);
  const request = newMessage(pb.AuthenticateRequest, { name: "\x01".repeat(1_400_000), password: "wrong" });
  const logIn = () =>
    client.call("/etcdserverpb.Auth/Authenticate", pb.AuthenticateRequest, pb.AuthenticateResponse, request);
  const failures = await Promise.all(Array.from({ length: 6 }, () => logIn().catch(String)));
  for (const failure of failures) expect(failure).toContain("authentication failed");
  const line = await member.process.stderr.waitFor("a failed login", (text) =>
    text.includes("invalid password"),
  );
  expect(line.length).toBeLessThan(100_000);
});
