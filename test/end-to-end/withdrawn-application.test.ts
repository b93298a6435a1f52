/** Three members with certificates, and etcd's own etcdctl. If this fails, an application or a host whose key has leaked still gets every write. */
import { renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { connect, type QuorateClient } from "../../src/client/index.js";
import { etcdctlProgram, etcdctlVersion } from "../client/real-etcd.js";
import { type KeyPair, makeAuthority } from "../support/certificates/certificates.js";
import { enableRoot } from "../support/clients/enable-auth.js";
import { TestProcess } from "../support/processes/child-process.js";
import { planCluster, type RunningMember, startMember } from "../support/processes/cluster.js";
import { requireOurBinary } from "../support/processes/server-binary.js";
import { makeTempDir } from "../support/temp-dir.js";

const authority = makeAuthority();
const directory = await makeTempDir("withdrawn");
const closedText = "closed a connection because its certificate is revoked";

function write(name: string, content: Buffer): string {
  writeFileSync(join(directory.path, "new"), content);
  renameSync(join(directory.path, "new"), join(directory.path, name));
  return join(directory.path, name);
}

function issue(name: string, file = name) {
  const pair = authority.issue(name, "subjectAltName=IP:127.0.0.1");
  return { name, pair, cert: write(`${file}.crt`, pair.cert), key: write(`${file}.key`, pair.key) };
}

const ca = write("ca.crt", authority.ca);
const revoke = (...pairs: readonly KeyPair[]): string => write("crl", authority.revoke(pairs));
const [admin, hosts] = [issue("root"), ["m1", "m2", "m3"].map((name) => issue(name))];

let members: readonly RunningMember[] = [];
let root: QuorateClient;

beforeAll(async () => {
  const planned = await planCluster(3, { withTls: false, directory });
  const plans = planned.members.map((plan, at) => ({
    ...plan,
    tls: { ca, server: hosts[at]!, client: admin },
  }));
  const crl = revoke();
  const extraArgs = [`--client-crl-file=${crl}`, `--peer-crl-file=${crl}`, "--bcrypt-cost=4"];
  members = plans.map((plan) => startMember(requireOurBinary(), plan, { members: plans, extraArgs }));
  await Promise.all(members.map((member) => member.healthy()));
  const tls = { caPem: authority.ca, certPem: admin.pair.cert, keyPem: admin.pair.key };
  root = connect({ endpoints: [members[0]!.url("")], learnEndpoints: false, tls });
  await enableRoot(root.auth, "pw");
});
afterAll(async () => {
  await root?.close();
  await Promise.all(members.map(({ process }) => process.kill()));
  authority.close();
  await directory.remove();
});

async function addUser(name: string): Promise<void> {
  await root.auth.userAdd(name, { password: "pw" });
  await root.auth.userGrantRole(name, "root");
}

const printed = (watch: TestProcess, value: string) => watch.stdout.waitFor(value, (line) => line === value);

/** Resolves when the watch runs. */
async function watchAt(member: RunningMember, { cert, key }: typeof admin, ...flags: string[]) {
  const { header } = await root.kv.put("k", "first");
  const connection = [`--endpoints=${member.url("")}`, `--cacert=${ca}`, `--cert=${cert}`, `--key=${key}`];
  const args = [...connection, "--dial-timeout=5m", ...flags, "watch", "k", `--rev=${header!.revision}`];
  const watch = new TestProcess(etcdctlProgram, args);
  onTestFinished(() => void watch.kill());
  await printed(watch, "first");
  return watch;
}

const withEtcdctl = test.skipIf(etcdctlVersion === undefined);

withEtcdctl("etcdctl exits when its user is deleted, although the name is added again at once", async () => {
  const shop = issue("shop");
  await addUser(shop.name);
  const watches = [await watchAt(members[1]!, admin, "--user=shop:pw")];
  for (const member of members) watches.push(await watchAt(member, shop));
  await root.auth.userDelete(shop.name);
  await addUser(shop.name);
  await root.kv.put("k", "later");
  for (const watch of watches) {
    expect((await watch.exited).code).not.toBe(0);
    expect(watch.stderr.text).toContain("etcdserver: permission denied");
    expect(watch.stdout.text).not.toContain("later");
  }
});

withEtcdctl(
  "a revoked certificate gets no later write at any member, and its user's new one does",
  async () => {
    const stolen = issue("till");
    await addUser(stolen.name);
    const ofStolen = await Promise.all(members.map((member) => watchAt(member, stolen)));
    const renewed = issue("till", "renewed");
    const ofRenewed = await Promise.all(members.map((member) => watchAt(member, renewed)));
    revoke(stolen.pair);
    for (const { process } of members)
      await process.stderr.waitFor("the end", (line) => line.includes(closedText));
    await root.kv.put("k", "later");
    for (const watch of ofRenewed) await printed(watch, "later");
    for (const watch of ofStolen) expect(watch.stdout.text).not.toContain("later");
  },
);

test("a revoked member is cut off, and the others continue", async () => {
  const revoked = members[2]!;
  revoke(hosts[2]!.pair);
  await expect.poll(async () => (await revoked.get("/metrics")).body).toMatch(/^etcd_server_has_leader 0$/m);
  await Promise.all(members.slice(0, 2).map((member) => member.healthy()));
  await root.kv.put("k", "without the third");
  expect(members.map(({ process }) => process.running)).toEqual([true, true, true]);
});
