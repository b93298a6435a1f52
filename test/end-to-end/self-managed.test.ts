/** Real processes with --initial-cluster-state=auto. Their flags never change, and nobody runs a command to repair them. */
import { once } from "node:events";
import { cp, readdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { silentLogger } from "../../src/base/logger.js";
import { findRestore } from "../../src/extensions/backups/restore.js";
import { makeAgeKey } from "../support/certificates/age-keys.js";
import { httpGet } from "../support/clients/http-get.js";
import { freePorts } from "../support/network/ports.js";
import { planEmbedded } from "../support/processes/embedded-plan.js";
import { longTest } from "../support/vitest/long-test.js";
import { logged, planned, quorate } from "./self-managed.js";

const all = [0, 1, 2];

test("a majority waits for the last member and says so; a member with another token is named", async () => {
  const cluster = await planned();
  const metrics = `http://127.0.0.1:${(await freePorts(1))[0]}`;
  const first = cluster.start(0, `--listen-metrics-urls=${metrics}`);
  cluster.start(1);
  await logged(first, "m1 waits: no answer from m3");
  for (const url of [metrics, first.url("")]) {
    expect((await httpGet(`${url}/livez`)).status).toBe(200);
    expect(await httpGet(`${url}/readyz`)).toMatchObject({
      status: 503,
      body: expect.stringContaining("m3"),
    });
  }
  const why = await quorate(first, "why", "--user=root:secret");
  expect(why).toMatchObject({
    code: 1,
    stdout: expect.stringMatching(/^! m1 waits: no answer from .*\n {2}A silent/),
  });

  // So a client with other endpoints repeats it there.
  await expect(cluster.clients[0]!.kv.put("key", "value")).rejects.toMatchObject({
    mayHaveBeenApplied: false,
  });

  const wrong = cluster.start(2, "--initial-cluster-token=other");
  await logged(first, "m3 has another --initial-cluster-token");
  expect(await wrong.stop()).toEqual({ code: null, signal: "SIGTERM" });
  cluster.start(2);
  await cluster.ready();
  // With the agreement, a member that loses its log could vote again.
  for (const at of all) expect(await readdir(cluster.dataDir(at))).toEqual(["member"]);
});

test("with TLS, a rolled-back volume, a lost one and that of a replaced member are rebuilt", async () => {
  const cluster = await planned(true);
  const service = `--peer-service-url=https://localhost:${cluster.members[0]!.peerPort}`;
  const listen = (at: number) => `--listen-peer-urls=https://localhost:${cluster.members[at]!.peerPort}`;
  const start = (at: number) => cluster.start(at, service, listen(at));
  all.forEach(start);
  await cluster.ready();
  const { leader, header } = await cluster.clients[0]!.maintenance.status();
  const at = leader === header!.memberId ? 1 : 0;
  const ids = new Set([(await cluster.header(at)).memberId]);
  await cluster.running[at]!.stop();
  await cp(cluster.dataDir(at), cluster.path("old"), { recursive: true });
  await start(at).ready();
  await cluster.clients[at]!.kv.put("key", "first");
  await cluster.clients[at]!.kv.put("key", "last");
  await cluster.running[at]!.stop();

  for (const volume of ["old", undefined, "old"]) {
    await cluster.wipe(at);
    if (volume) await cp(cluster.path(volume), cluster.dataDir(at), { recursive: true });
    await start(at).ready();
    expect(await cluster.value(at)).toBe("last");
    const { memberId } = await cluster.header(at);
    // Only the leader that had the lost acknowledgements can notice a rollback.
    if (ids.has(memberId))
      expect((await cluster.clients[at]!.maintenance.status()).raftTerm).toBeGreaterThan(header!.raftTerm);
    else expect(await cluster.kept(at)).toHaveLength(volume ? 1 : 0);
    ids.add(memberId);
  }
  expect(ids.size).toBeGreaterThanOrEqual(3);
});

longTest(
  "after a rolling switch to auto, damaged data are untouched without a leader, and rebuilt with one",
  async () => {
    const cluster = await planned();
    for (const at of all) cluster.start(at, "--initial-cluster-state=new");
    await cluster.ready();
    await cluster.clients[0]!.kv.put("key", "value");
    const before = await cluster.header(0);
    for (const at of all) {
      await cluster.running[at]!.stop();
      await cluster.start(at).ready();
    }
    expect(await cluster.header(0)).toMatchObject({ clusterId: before.clusterId, memberId: before.memberId });

    await Promise.all([0, 1].map((at) => cluster.running[at]!.stop()));
    await writeFile(join(cluster.dataDir(0), "member/store/active"), "damaged");
    await logged(cluster.start(0), "its data are damaged, and there are data at m3, but no leader answers");
    expect(await readdir(cluster.dataDir(0))).toEqual(["member"]);
    cluster.start(1);
    await cluster.ready();
    expect(await cluster.value(0)).toBe("value");
  },
);

longTest(
  "a member that is removed and added again comes back in the same program, and keeps its old data",
  async () => {
    const { create, path, urls } = await planEmbedded(3);
    const servers = await Promise.all(
      [0, 1, 2].map((at) => create(at, { strictReconfigCheck: false }).start()),
    );
    const at = servers.findIndex(({ isLeader }) => !isLeader);
    const removed = servers[at]!;
    const oldId = removed.memberId!;
    await using client = servers[(at + 1) % 3]!.client();
    await client.cluster.memberRemove(oldId);
    await Promise.all([once(removed, "ready"), client.cluster.memberAdd([urls[at]!], { autoPromote: true })]);
    expect(removed.memberId).not.toBe(oldId);
    expect(await readdir(path(`m${at}`))).toEqual(["member", expect.stringMatching(/^member\.kept-/)]);
  },
);

test("after each loss of all volumes, the same flags restore the newest encrypted backup", async () => {
  const cluster = await planned();
  const { recipientsFile, identityFile } = await makeAgeKey(cluster.path(""), "backups");
  const backups = cluster.path("backups");
  const saving = [`--backup-dir=${backups}`, `--backup-recipients-file=${recipientsFile}`];
  const restoring = [...saving, `--restore-from=${backups}`, `--backup-identity-file=${identityFile}`];
  const archived = async () =>
    (await findRestore(backups, { kind: "newest" }, { identityFile, logger: silentLogger })).revision;
  for (const at of all) cluster.start(at, ...saving);
  await cluster.ready();
  for (const value of ["first", "second"]) {
    const { revision, clusterId } = (await cluster.clients[0]!.kv.put("key", value)).header!;
    await expect.poll(archived, { interval: 500 }).toBe(Number(revision));
    await Promise.all(all.map(cluster.wipe));
    for (const at of all) cluster.start(at, ...restoring);
    await cluster.ready();
    for (const at of all) expect(await cluster.value(at)).toBe(value);
    const header = await cluster.header(0);
    expect(header.clusterId).not.toBe(clusterId);
    expect(header.revision).toBeGreaterThan(revision + 1_000_000n);
  }
  await cluster.clients[0]!.kv.put("key", "third");
  await cluster.wipe(2);
  await logged(cluster.start(2, ...restoring), "joining the cluster as a new member");
  await cluster.ready();
  expect(await cluster.value(2)).toBe("third");
});

longTest("a member that is listed by a name for its address is rebuilt", async () => {
  const cluster = await planned();
  const urls = cluster.members.map((member) => `${member.name}=http://localhost:${member.peerPort}`);
  const list = `--initial-cluster=${urls.join()}`;
  for (const at of [0, 1, 2]) cluster.start(at, list);
  await cluster.ready();
  await cluster.clients[0]!.kv.put("key", "kept");
  await cluster.wipe(2);
  await cluster.start(2, list).ready();
  expect(await cluster.value(2)).toBe("kept");
});
