/** A day on call at the cluster that `setup` writes, and at one in the middle of a live migration. */
import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { connect } from "../../../src/client/index.js";
import { run } from "../../support/fakes/fake-host.js";
import { advised, type, whyAt } from "../../support/manual/advice.js";
import { patienceMs } from "../../support/patience.js";
import { retried } from "../../support/polling.js";
import { TestProcess } from "../../support/processes/child-process.js";
import { ProcessCluster } from "../../support/processes/process-cluster.js";
import { repositoryRoot, requireOurBinary } from "../../support/processes/server-binary.js";
import {
  type ClientFiles,
  SetupCluster,
  startFromFolder,
  untilReady,
} from "../../support/processes/setup-cluster.js";
import { pinnedEtcdBinary } from "../../support/tools/go-tools.js";
import { tempDirForAllTests } from "../../support/vitest/fixtures.js";
import { isLeftOut } from "../../support/vitest/leave-out.js";
import { listed } from "./listed.js";

const directory = tempDirForAllTests("clients");
const flagsOf = ({ ca, cert, key }: ClientFiles) => [`--cacert=${ca}`, `--cert=${cert}`, `--key=${key}`];

test("why names a frozen watcher that is 48 MB behind, and its advice closes the connection with an audit record", async () => {
  await using cluster = await SetupCluster.write();
  const pathOf = (name: string, at: number) => join(directory.path, `${name}${at}`);
  for (const [at, host] of cluster.hosts.entries()) {
    const audit = { ETCD_AUDIT_LOG: pathOf("audit", at) };
    cluster.members.set(host, startFromFolder(cluster.folderOf(host), pathOf("data", at), audit));
  }
  await Promise.all([...cluster.members.values()].map(untilReady));
  const [first, second] = cluster.endpoints as [string, string];
  const shop = await cluster.addApp("shop");
  const [asRoot, asShop] = [flagsOf(cluster.root), flagsOf(shop)];
  const [caPem, certPem, keyPem] = [shop.ca, shop.cert, shop.key].map((file) => readFileSync(file));
  await using writer = connect({
    endpoints: [first],
    learnEndpoints: false,
    tls: { caPem, certPem, keyPem },
  });

  await writer.kv.put("shop/first", "1");
  const watch = ["watch", "shop/", "--prefix", "--rev=1", `--endpoints=${second}`, ...asShop];
  await using watcher = new TestProcess(join(repositoryRoot, "bin/quorate"), watch);
  await watcher.stdout.waitFor("the first event", (line) => line === "shop/first");
  watcher.signal("SIGSTOP");
  const value = Buffer.alloc(1_000_000, "x");
  // On a busy host, a large write can time out.
  for (let at = 0; at < 48; at++)
    await retried(() => writer.kv.put(`shop/${at}`, value), { timeoutMs: patienceMs, pauseMs: 0 });

  const { text, command } = await advised(() => whyAt(first, ...asRoot), "quorate clients close …");
  const { clients } = await listed([`--endpoints=${first}`, ...asRoot]);
  const { id, address, user, member, certificate, behind } = clients[0]!;
  expect(new Set(clients.map((client) => client.member)).size).toBe(3);
  expect(user).toMatch(/^shop/);
  expect(certificate!.name).toBe(user);
  expect(new Date(certificate!.expires)).toEqual(new X509Certificate(certPem!).validToDate);
  expect(behind!.revisions).toBeGreaterThan(30);
  expect(text).toMatch(
    new RegExp(`^A watch of the user ${user} at ${address} on ${member} is .*: prefix shop/$`, "m"),
  );

  const seenByShop = await whyAt(first, ...asShop);
  expect(seenByShop).toContain(`${member} has 1 stuck watcher\n`);
  expect(seenByShop).not.toContain(address);
  for (const words of [["clients"], ["clients", "close", id]]) {
    const refused = await run([...words, `--endpoints=${first}`, ...asShop], { program: "quorate" });
    expect([String(refused.out), refused.error]).toEqual(["", expect.stringContaining("permission denied")]);
  }

  expect(await type([...command, ...asRoot], first)).toBe(`Connection ${id} closed\n`);
  expect(await whyAt(first, ...asRoot)).not.toContain("stuck");
  const records = () =>
    readFileSync(pathOf("audit", 1), "utf8")
      .trimEnd()
      .split("\n")
      .map((line) => JSON.parse(line));
  const call = "/quorate.v1.Clients/ClientClose";
  await expect
    .poll(records)
    .toContainEqual(expect.objectContaining({ call, user: "root", about: { client: id, address, user } }));
});

const etcd = await pinnedEtcdBinary();

test.skipIf(isLeftOut("missing" in etcd ? etcd.missing : undefined))(
  "a member of etcd is named as missing",
  async () => {
    if ("missing" in etcd) return;
    const options = { count: 2, other: { binary: etcd, count: 1 } };
    await using cluster = await ProcessCluster.start(requireOurBinary(), options);
    const { clients, missing, exitCode } = await listed([`--endpoints=${cluster.urls.join()}`]);
    expect(missing).toEqual([
      { member: expect.any(String), reason: expect.stringContaining("it runs etcd") },
    ]);
    expect(clients).not.toEqual([]);
    expect(exitCode).toBe(1);
  },
);
