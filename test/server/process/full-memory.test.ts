/**
 * A member with a small heap, and so with little memory for data, gets more keys than it can hold. If this fails, too many keys crash the member, and again
 * at each start.
 */

import "../../support/vitest/own-modules.js";
import { afterEach, expect, test } from "vitest";
import { addUsers, User } from "../../../cluster-test/scenarios/greedy/users.js";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import * as pb from "../../../src/gen/etcdserver.js";
import { StandbyWaitRequest, StandbyWaitResponse } from "../../../src/gen/quorate.js";
import { inParallel, RawClient } from "../../support/clients/raw-client.js";
import { TestProcess } from "../../support/processes/child-process.js";
import { memberArgs, planCluster, RunningMember } from "../../support/processes/cluster.js";
import { requireOurBinary } from "../../support/processes/server-binary.js";
import { forEachTest } from "../../support/vitest/fixtures.js";
import { longTest } from "../../support/vitest/long-test.js";

const keysPerTxn = 2_000;
const keyBytes = 600;

const binary = requireOurBinary();
let member: RunningMember;
let client: RawClient;

const plan = forEachTest(() => planCluster(1), Symbol.asyncDispose);
afterEach(async () => {
  client?.close();
  await member?.process.kill();
});

async function start(heapMib = 48): Promise<void> {
  const own = plan.members[0]!;
  const args = [...memberArgs(binary, own, plan.members), "--max-txn-ops", String(keysPerTxn)];
  const env = { NODE_OPTIONS: `--max-old-space-size=${heapMib}` };
  member = new RunningMember(own, new TestProcess(binary.path, args, { env }));
  await member.process.stderr.waitFor("its start", (line) => line.includes("ready to serve client requests"));
  client = await RawClient.connect(member.endpoint);
}

async function add(prefix: string, keys: number): Promise<void> {
  for (let first = 0; first < keys; first += keysPerTxn) {
    const success = Array.from({ length: keysPerTxn }, (_, at) => {
      const key = Buffer.from(`${prefix}${first + at}`.padEnd(keyBytes));
      return { request: { $case: "requestPut" as const, value: newMessage(pb.PutRequest, { key }) } };
    });
    const request = newMessage(pb.TxnRequest, { success });
    await client.call("/etcdserverpb.KV/Txn", pb.TxnRequest, pb.TxnResponse, request);
  }
}

longTest(
  "a member with full memory refuses keys, starts again, and continues when the keys are deleted",
  async () => {
    await start();
    const refusal = await add("a", 1_000_000).catch(String);
    expect(refusal).toContain("database space exceeded: the memory for keys is nearly full");
    const count = Number(/(\d+) keys/.exec(String(refusal))![1]);
    expect(count).toBeGreaterThan(30_000);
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
    const user = await User.connect(member.endpoint);
    const compactAfter = ({ header }: Pick<pb.PutResponse, "header">) =>
      user.call(pb.KVDefinition, "compact", { revision: header!.revision, physical: true });
    const key = Buffer.from("a");
    const deletion = await user.call(pb.KVDefinition, "deleteRange", { key, rangeEnd: Buffer.from("b") });
    expect(deletion.deleted).toBe(BigInt(count));
    await compactAfter(deletion);
    // Tombstones go only with a compaction above their revision.
    await compactAfter(await user.call(pb.KVDefinition, "put", { key }));
    user.close();
    await add("b", 10_000);
    expect(member.process.running).toBe(true);
  },
);

test("leaked leases are refused before they fill the heap, and then users too, but not the writes of another client", async () => {
  // Another client has 5 % more of the heap. The member's other use of it must not vary by as much.
  await start(96);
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
  await add("a", 6_000);
});

longTest(
  "long names are refused also over short connections, while they can still be listed and leases are granted",
  async () => {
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
  },
);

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
