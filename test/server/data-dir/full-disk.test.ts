/**
 * A single member on a small disk of its own. If this fails, a full disk ends the member, keeps it from starting again, or
 * costs acknowledged data.
 */

import { readdir, rm, stat, truncate } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { limits } from "../../../src/base/limits.js";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import * as pb from "../../../src/gen/etcdserver.js";
import { StatusCode } from "../../../src/http2/rpc.js";
import { RawClient } from "../../support/clients/raw-client.js";
import { runToEnd } from "../../support/processes/child-process.js";
import { clientEndpoint, planCluster, RunningMember } from "../../support/processes/cluster.js";
import { RemoteFailpoints } from "../../support/processes/remote-failpoints.js";
import { repositoryRoot, requireOurBinary } from "../../support/processes/server-binary.js";
import { fillDisk, mountRefusal, SmallDisks } from "../../support/processes/small-disks.js";
import { forEachTest } from "../../support/vitest/fixtures.js";
import { isLeftOut } from "../../support/vitest/leave-out.js";
import { longTest } from "../../support/vitest/long-test.js";

const mib = 1024 * 1024;
const diskMib = 64;

const refusal = await mountRefusal();
const title = refusal === undefined ? "a full disk" : `a full disk (can not mount one: ${refusal})`;

describe.skipIf(isLeftOut(refusal))(title, () => {
  const binary = requireOurBinary();
  /** The disk, seen from outside of its mount namespace. */
  let disk: string;
  /** The file of another program on the same disk. */
  let other: string;
  let member: RunningMember;
  let client: RawClient | undefined;

  const plan = forEachTest(() => planCluster(1), Symbol.asyncDispose);
  const small = forEachTest(
    () => SmallDisks.mount(plan.members, diskMib),
    (small) => small.unmount(),
  );
  beforeEach(() => {
    disk = small.directory(plan.members[0]!);
    other = join(disk, "other");
  });
  afterEach(async () => {
    client?.close();
    await member?.process.kill();
  });

  async function start(env: Readonly<Record<string, string>> = {}): Promise<void> {
    client?.close();
    member = new RunningMember(plan.members[0]!, small.start(binary, plan.members[0]!, env));
    await member.process.stderr.waitFor("its start", (line) =>
      line.includes("ready to serve client requests"),
    );
    client = await RawClient.connect(clientEndpoint(member.plan));
  }

  async function put(key: string, valueBytes = mib): Promise<void> {
    const value = Buffer.alloc(valueBytes, key);
    const request = newMessage(pb.PutRequest, { key: Buffer.from(key), value });
    await client!.call("/etcdserverpb.KV/Put", pb.PutRequest, pb.PutResponse, request);
  }

  /** Puts under new keys until one is refused for lack of space. Returns the accepted ones. */
  async function putUntilRefused(prefix: string, valueBytes = mib): Promise<readonly string[]> {
    const accepted: string[] = [];
    while (accepted.length < diskMib) {
      const key = `${prefix}${accepted.length}`;
      try {
        await put(key, valueBytes);
      } catch (error) {
        const message = expect.stringMatching(/^etcdserver: mvcc: database space exceeded: the disk of the/);
        expect(error).toMatchObject({ code: StatusCode.ResourceExhausted, message });
        return accepted;
      }
      accepted.push(key);
    }
    throw new Error("the disk took more than its size");
  }

  /** Deletes all keys with this prefix and their history. */
  async function deleteAll(prefix: string): Promise<void> {
    const end = String.fromCharCode(prefix.charCodeAt(0) + 1);
    await compact((await deleteRange(prefix, end)).header!.revision);
  }

  function deleteRange(key: string, end: string): Promise<pb.DeleteRangeResponse> {
    return client!.call(
      "/etcdserverpb.KV/DeleteRange",
      pb.DeleteRangeRequest,
      pb.DeleteRangeResponse,
      newMessage(pb.DeleteRangeRequest, { key: Buffer.from(key), rangeEnd: Buffer.from(end) }),
    );
  }

  async function compact(revision: bigint): Promise<void> {
    await client!.call(
      "/etcdserverpb.KV/Compact",
      pb.CompactionRequest,
      pb.CompactionResponse,
      newMessage(pb.CompactionRequest, { revision, physical: true }),
    );
  }

  async function expectValues(keys: readonly string[]): Promise<void> {
    for (const key of keys) {
      const request = newMessage(pb.RangeRequest, { key: Buffer.from(key) });
      const found = await client!.call("/etcdserverpb.KV/Range", pb.RangeRequest, pb.RangeResponse, request);
      expect(Buffer.compare(found.kvs[0]!.value, Buffer.alloc(mib, key))).toBe(0);
    }
  }

  async function usedBytes(): Promise<number> {
    const names = await readdir(disk, { recursive: true });
    const blocks = await Promise.all(names.map(async (name) => (await stat(join(disk, name))).blocks));
    return blocks.reduce((sum, count) => sum + 512 * count, 0);
  }

  async function expectReported(health: string, why: RegExp): Promise<void> {
    await expect.poll(async () => (await member.get("/health")).body).toContain(health);
    const args = ["why", `--endpoints=${member.endpoint}`];
    await expect
      .poll(async () => (await runToEnd(join(repositoryRoot, "bin/quorate"), args)).stdout)
      .toMatch(why);
    // A restart would not help, and reads work.
    for (const path of ["/livez", "/readyz", "/health?exclude=NOSPACE&serializable=true"])
      expect((await member.get(path)).status).toBe(200);
  }

  test("that only lacks inodes is reported until it has some", async () => {
    await start();
    await small.leaveInodes(member.plan, 0);
    await put("a");
    await expectReported("NOSPACE: the disk", /writes\s+wait.*df\s+-i/s);
    await expect(put("b")).rejects.toThrow("database space exceeded");
    await small.leaveInodes(member.plan, 1_000);
    await member.healthy();
    await put("b");
    await expectValues(["a", "b"]);
  });

  longTest("or any other cause that stalls the writes is reported", async () => {
    const failpoints = await RemoteFailpoints.choosePort();
    await start(failpoints.env);
    await failpoints.sleepOnce("walBeforeSync", "1h");
    await expect(put("a", 1)).rejects.toThrow("timed out");
    await expectReported("STALLED: writes wait", /writes\s+wait.*iostat/s);
  });

  test("of another program: writes are refused until there is room, and starts lose nothing", async () => {
    await start();
    const reserve = join(disk, "member", "reserve");
    expect((await stat(reserve)).size).toBeGreaterThanOrEqual(limits.diskReserveBytesMin);
    const keys = ["k0", "k1", "k2", "k3", "k4", "k5"];
    for (const key of keys) await put(key);
    // A hash waits for the flush. One of several MiB that runs while the disk fills would use up the reserve.
    await client!.call("/etcdserverpb.Maintenance/HashKV", pb.HashKVRequest, pb.HashKVResponse, {
      revision: 0n,
    });

    await fillDisk(other);
    keys.push(...(await putUntilRefused("l")));
    const health = await member.get("/health");
    expect([health.status, health.body]).toEqual([503, expect.stringContaining("NOSPACE: the disk")]);
    await expectValues(keys);

    // The reserve is enough for a start.
    await member.process.kill();
    await start();
    await expectValues(keys);

    await member.process.kill();
    await rm(reserve, { force: true });
    await fillDisk(other);
    const before = await usedBytes();
    for (let attempt = 0; attempt < 2; attempt++) {
      const failing = small.start(binary, plan.members[0]!);
      expect((await failing.exited).code).not.toBe(0);
      expect(failing.stderr.text).toMatch(/No space left on device.*No damage is proven/);
      expect(await usedBytes()).toBeLessThanOrEqual(before);
    }

    await truncate(other, (await stat(other)).size - 10 * mib);
    await start();
    await expectValues(keys);

    await rm(other);
    await member.healthy();
    await put("m");
  });

  test("that another program fills while the store writes costs nothing", async () => {
    const failpoints = await RemoteFailpoints.choosePort();
    await start(failpoints.env);
    await failpoints.sleepOnce("afterCommit", "0s");
    await failpoints.sleepOnce("afterStartDBTxn", "1s");
    await put("a");
    await failpoints.reached("afterStartDBTxn");
    await fillDisk(other);
    const keys = ["a", ...(await putUntilRefused("l"))];
    await failpoints.reached("afterCommit");
    // A compaction needs the other values in the store, and waits for room.
    const compacted = compact(2n);
    await expectValues(keys);
    await rm(other);
    await compacted;
    await expectValues(keys);
    await member.healthy();
    await put("m");
  });

  test("of the member's own data leaves room to start, to delete and to compact", async () => {
    await start();
    const keys = await putUntilRefused("a");
    expect(keys.length).toBeGreaterThan(15);
    await member.process.kill();
    await start();
    await expectValues(keys);
    await deleteAll("a");
    await member.healthy();
    expect((await putUntilRefused("b")).length).toBeGreaterThan(10);
  });

  test("is freed although a snapshot has broken off, which could be resumed", async () => {
    await start();
    await putUntilRefused("a");
    await new Promise((onEnd) => {
      const events = { onMessage: () => stream.cancel(), onDrain() {}, onEnd };
      const stream: ReturnType<RawClient["openStream"]> = client!.openStream(
        "/etcdserverpb.Maintenance/Snapshot",
        {},
        events,
      );
      stream.write(pb.SnapshotRequest.encode({ name: "file", receivedBytes: 0n }).finish());
      stream.end();
    });
    // No put may probe for the shortage: one that is accepted would take the reserve, which the compaction needs.
    await expect
      .poll(async () => {
        await fillDisk(other);
        return (await member.get("/health")).body;
      })
      .toContain("NOSPACE: the disk");
    await deleteAll("a");
    await member.healthy();
  });

  longTest(
    "of long keys refuses a delete whose tombstones would not fit, and is freed in parts",
    async () => {
      await start();
      // With half of the disk, their tombstones cannot fit. A refusal may come earlier, while the store lags.
      const keys: string[] = [];
      while (keys.length < diskMib / 2) {
        await member.healthy();
        keys.push(...(await putUntilRefused(`${"a".repeat(mib)}${keys.length}/`, 0)));
      }
      const refused = { code: StatusCode.ResourceExhausted, message: expect.stringContaining("in parts") };
      await expect(deleteAll("a")).rejects.toMatchObject(refused);
      // As many parts as the member takes without a compaction must leave it able to start and to compact.
      const left = keys.toSorted();
      const deletePart = async () => (await deleteRange("a", `${left[0]}\0`)).header!.revision;
      let revision = 0n;
      try {
        for (; left.length > 0; left.shift()) revision = await deletePart();
      } catch (error) {
        expect(error).toMatchObject(refused);
      }
      await member.process.kill();
      await start();
      await compact(revision);
      for (; left.length > 0; left.shift()) await compact(await deletePart());
      await member.healthy();
      await put("m");
    },
  );

  longTest("of data that is only in the log leaves room to flush it, and so to compact", async () => {
    const failpoints = await RemoteFailpoints.choosePort();
    await start(failpoints.env);
    await failpoints.sleepOnce("beforeStartDBTxn", "1h");
    const keys = await putUntilRefused("a");
    await member.process.kill();
    await start();
    await expectValues(keys);
    await deleteAll("a");
    await member.healthy();
    await put("m");
  });
});
