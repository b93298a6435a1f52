/** If one of these fails, an operator of the chart needs more commands than the manual says, or loses writes. */
import { execFileSync } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { chmodSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { connect as connectTls } from "node:tls";
import { afterAll, afterEach, beforeAll, beforeEach, expect, onTestFinished, test } from "vitest";
import { upgradableCommits } from "../../cluster-test/old-release.js";
import { type Image, unpackImage } from "../package/container.js";
import { succeed } from "../package/project.js";
import { makeAgeKey } from "../support/age-keys.js";
import { startCluster } from "../support/cluster.js";
import { s3Keys, startMinio } from "../support/s3-servers.js";
import { etcdBinary, repositoryRoot } from "../support/server-binary.js";
import { makeTempDir, type TempDir } from "../support/temp-dir.js";
import { type ControlPlane, startControlPlane } from "./rig/control-plane.js";
import { nodeAddress } from "./rig/isolate.js";
import { packageFile, Release, root } from "./rig/release.js";
import type { Writer } from "./rig/writer.js";

let directory: TempDir;
let image: Image;
let plane: ControlPlane;
let release: Release;

beforeAll(async () => {
  directory = await makeTempDir("chart-image");
  [image, plane] = await Promise.all([
    unpackImage(packageFile("-image.tar"), directory.path),
    startControlPlane(),
  ]);
});
afterAll(async () => {
  await plane.stop();
  await directory.remove();
});
beforeEach(async () => {
  release = await Release.prepare(plane, image);
});
afterEach(() => {
  const restarted = [...release.kubelet.history.values()].filter(({ containers }) => containers.length > 1);
  expect(
    restarted.map(({ pod }) => pod.metadata.name),
    "a member waits, and does not exit",
  ).toEqual([]);
});

/** Installs three members, and keeps writing. A client without a user tries the same from the start, and must never succeed. */
async function install(values: object = {}): Promise<Writer> {
  const anonymous = release.startWriter({ auth: undefined });
  await release.install(values);
  await release.settled(3);
  await anonymous.stop();
  expect(anonymous.acknowledged).toEqual([]);
  const writer = release.startWriter();
  await writer.progress();
  return writer;
}

async function expectWhole(writer: Writer, size = 3): Promise<void> {
  await release.settled(size);
  expect(await writer.lost()).toEqual([]);
}

const asRoot = `--user=${root.user}:${root.password}`;
const wipe = (volume: string): void => rmSync(volume, { recursive: true });
const allStarted = () => expect.poll(() => release.pods.filter((pod) => pod.hasStarted)).toHaveLength(3);

/** A busy host must not fail CI, so only a run by hand checks times. */
const checksTimes = process.env.CI !== "true";

function secondsSince(startMs: number, what: string): number {
  const seconds = (performance.now() - startMs) / 1000;
  console.log(`${what} after ${seconds.toFixed(1)} s`);
  return seconds;
}

test("a drain takes one member at a time", async () => {
  const writer = await install();
  for (const [ordinal, pod] of release.pods.entries()) {
    await expect.poll(() => release.evict(pod)).toBe(201);
    expect(await release.evict(release.pods.at(ordinal - 1)!), "the disruption budget").toBe(429);
    await release.kubelet.replaced(pod);
  }
  await expectWhole(writer);
});

test("all pods are killed, and DNS is late", async () => {
  const writer = await install();
  await release.kubelet.dns.lagDuring(async () => {
    await release.crash([0, 1, 2]);
    await allStarted();
  });
  await expectWhole(writer);
});

test("five members are installed before DNS knows them", async () => {
  await release.kubelet.dns.lagDuring(async () => {
    await release.install({ replicas: 5 });
    await expect.poll(() => release.why(0)).toContain("quorate-1");
  });
  await expectWhole(release.startWriter(), 5);
});

test("new certificates need no restart, and a new memory limit rolls out", async () => {
  const writer = await install();
  const { volumes } = release.kubelet;
  const before = volumes.secret("peer");
  await release.issueCertificates();
  await expect.poll(() => volumes.secret("peer")).not.toEqual(before);
  for (const [secret, port] of [
    ["server", 2379],
    ["peer", 2380],
  ] as const) {
    const { "tls.crt": cert, "tls.key": key } = volumes.secret(secret);
    const served = async (): Promise<string> => {
      const socket = connectTls({ host: release.host(0), port, cert, key, rejectUnauthorized: false });
      await once(socket, "secureConnect");
      const { fingerprint } = socket.getPeerCertificate();
      socket.destroy();
      return fingerprint;
    };
    await expect.poll(served).toBe(new X509Certificate(cert!).fingerprint);
  }
  await release.upgrade("resources.limits.memory=500Mi");
  await expectWhole(writer);
  for (const { log } of release.pods) expect(log).toContain('"memory-limit-mib":500');
});

test("one volume is lost, and its member votes again within 30 s", async () => {
  const writer = await install();
  await release.crash([0], wipe);
  await release.settled(3);
  const seconds = secondsSince(release.pods[0]!.createdMs, "a wiped member votes");
  if (checksTimes) expect.soft(seconds).toBeLessThan(30);
  expect(await writer.lost()).toEqual([]);
});

test("one volume is corrupt", async () => {
  const writer = await install();
  await release.crash([1], (volume) => {
    const wal = join(volume, "data/member/wal");
    const segment = join(wal, readdirSync(wal).find((name) => name.endsWith(".wal"))!);
    const bytes = readFileSync(segment);
    bytes.write("damage", bytes.indexOf(writer.acknowledged[0]!.key));
    writeFileSync(segment, bytes);
  });
  await expectWhole(writer);
});

test("one volume is old", async () => {
  const writer = await install();
  const copy = join(release.directory, "copy");
  await release.crash([2], (volume) => execFileSync("cp", ["--archive", volume, copy]));
  await expectWhole(writer);
  await release.crash([2], (volume) => {
    wipe(volume);
    renameSync(copy, volume);
  });
  await expectWhole(writer);
});

test("replicas go to five and back, twice, and no other pod restarts", async () => {
  const writer = await install();
  const initial = release.pods;
  // The second time, the new pods find the volumes of removed members.
  for (const size of [5, 3, 5, 3]) {
    const startMs = performance.now();
    await release.upgrade(`replicas=${size}`);
    await expectWhole(writer, size);
    secondsSince(startMs, `${size} members`);
  }
  expect(release.pods.every((pod) => initial.includes(pod))).toBe(true);
});

test("zero replicas are a pause", async () => {
  const writer = await install();
  await release.upgrade("replicas=0");
  await expect.poll(() => release.pods.length).toBe(0);
  await release.upgrade("replicas=3");
  await expectWhole(writer);
});

test("two volumes are lost, and one command at the survivor is enough", async () => {
  const writer = await install();
  // The survivor may lack the newest writes, but none that it has served.
  const served = writer.acknowledged.at(-1)!;
  await release.connect({ endpoints: [`${release.host(2)}:2379`] }).kv.get(served.key);
  await release.crash([0, 1], wipe);
  await allStarted();
  const advice = /quorate member force \w+ --endpoints=\S+/;
  let why = "";
  await expect.poll(async () => (why = await release.why(2))).toMatch(advice);
  const command = advice.exec(why)![0].split(" ");
  const startMs = performance.now();
  await release.pods[2]!.container.exec(...command, asRoot);
  await release.settled(3);
  secondsSince(startMs, "a forced cluster is whole");
  expect((await writer.lost()).filter(({ revision }) => revision <= served.revision)).toEqual([]);
});

async function archivedRevision(location: string): Promise<number> {
  const list = await release.pods[0]!.container.exec("quorate", "backup", "list", location, "-w", "json");
  return JSON.parse(list).series[0].ranges.at(-1).to.revision;
}

/** Wipes all volumes under writes, and restores by the manual's command. */
async function loseAllAndRestore(writer: Writer, from: string, ...more: readonly string[]): Promise<void> {
  const lossMsMax = 10_000;
  // Otherwise an empty cluster would pass.
  const archived = writer.acknowledged.at(-1)!.revision;
  await expect.poll(() => archivedRevision(from)).toBeGreaterThanOrEqual(archived);
  await expect
    .poll(() => writer.acknowledged.at(-1)!.atMs - writer.acknowledged[0]!.atMs)
    .toBeGreaterThan(1.5 * lossMsMax);
  const lossMs = performance.now();
  await release.crash([0, 1, 2], wipe);
  await allStarted();
  await expect.poll(() => release.why(0)).toMatch(/has backups/);
  expect(release.pods.filter(({ isReady }) => isReady).length).toBe(0);

  const startMs = performance.now();
  const request = [`--from-literal=from=${from}`, ...more];
  await release.run("kubectl", "create", "secret", "generic", "quorate-restore", ...request);
  await release.settled(3);
  secondsSince(startMs, "a restored cluster is whole");
  const lost = await writer.lost();
  expect(lost.filter(({ revision }) => revision <= archived)).toEqual([]);
  const lostMs = lossMs - (lost[0]?.atMs ?? lossMs);
  console.log(`it lacks the writes of ${(lostMs / 1000).toFixed(1)} s`);
  if (checksTimes) expect.soft(lostMs).toBeLessThan(lossMsMax);
  const revisions = writer.acknowledged.map(({ revision }) => Number(revision));
  expect(revisions, "no revision is used twice").toEqual([...new Set(revisions)].sort((a, b) => a - b));
}

async function expectVerified(): Promise<void> {
  await release.run("kubectl", "create", "job", "verify", "--from=cronjob/quorate-verify");
  const conditions = () =>
    release.run("kubectl", "get", "job", "verify", "-o", "jsonpath={.status.conditions[*].type}");
  await expect.poll(conditions).toMatch(/Complete|Failed/);
  expect(await conditions()).toContain("Complete");
}

test("all volumes are lost, and one command restores from an encrypted bucket", async () => {
  const { endpoint, bucket, stop } = await startMinio(nodeAddress);
  onTestFinished(stop);
  await release.setSecret("bucket", {
    AWS_ACCESS_KEY_ID: s3Keys.accessKeyId,
    AWS_SECRET_ACCESS_KEY: s3Keys.secretAccessKey,
  });
  const key = await makeAgeKey(release.directory, "backups");
  await release.setSecret("identity", { identity: key.privateKey });
  const backup = {
    url: `s3://${bucket}/production`,
    endpoint,
    credentialsSecret: "bucket",
    recipients: [key.publicKey],
    verify: { schedule: "@daily", identitySecret: "identity" },
  };
  const writer = await install({ backup });
  await loseAllAndRestore(writer, backup.url, `--from-file=identity=${key.identityFile}`);
  await expectVerified();
});

test("all volumes are lost, and one command restores from a shared claim", async () => {
  const writer = await install({ backup: { existingClaim: "backups", verify: { schedule: "@daily" } } });
  await loseAllAndRestore(writer, "/backups");
  await expectVerified();
  // A request that was left behind restores nothing beside a running cluster.
  const lost = await writer.lost();
  await release.crash([0], wipe);
  await release.settled(3);
  expect(await writer.lost()).toEqual(lost);
});

test("a release with a single member begins with a snapshot of etcd", async () => {
  const claim = release.kubelet.volumes.claim("snapshot");
  const file = join(claim, "etcd.db");
  mkdirSync(claim);
  const binary = etcdBinary();
  if ("missing" in binary) throw new Error(binary.missing);
  const etcd = await startCluster(binary, 1, { extraArgs: [], withTls: false });
  onTestFinished(() => etcd.destroy());
  for (const command of [
    ["put", "from", "etcd"],
    ["snapshot", "save", file],
  ])
    await succeed(claim, "etcdctl", `--endpoints=${etcd.endpoints[0]}`, ...command);
  chmodSync(file, 0o644);

  await release.setSecret("quorate-restore", { from: "/snapshot/etcd.db" });
  await release.install({
    replicas: 1,
    initialMembers: 1,
    extraVolumes: [{ name: "snapshot", persistentVolumeClaim: { claimName: "snapshot" } }],
    extraVolumeMounts: [{ name: "snapshot", mountPath: "/snapshot", readOnly: true }],
  });
  await release.settled(1);
  const { container } = release.pods[0]!;
  expect(await container.exec("etcdctl", asRoot, "get", "from")).toBe("from\netcd");
  expect(await container.exec("etcdctl", asRoot, "endpoint", "status", "--cluster")).toContain(
    release.host(0),
  );
});

test.each(upgradableCommits)(
  "the example manifest applies over that of %s, and scales as its head says",
  async (commit) => {
    const example = "examples/kubernetes/quorate.yaml";
    const plain = { tls: undefined, auth: undefined };
    const current = readFileSync(join(repositoryRoot, example), "utf8");
    const writer = release.startWriter(plain);
    for (const [manifest, size] of [
      [await succeed(repositoryRoot, "git", "show", `${commit}:${example}`), 3],
      [current, 3],
      [current.replace("replicas: 3", "replicas: 5").replace('size: "3"', 'size: "5"'), 5],
    ] as const) {
      await release.run("kubectl", "apply", "-f", release.writeFile("quorate.yaml", manifest));
      await release.settled(size, plain);
      expect(await writer.lost()).toEqual([]);
    }
  },
);

test("the API server accepts each optional part that needs no operator", async () => {
  const values = [
    `--values=${import.meta.dirname}/all-values.yaml`,
    "--set=tls.certManager=false,tls.peerSecret=peer,monitoring.serviceMonitor=false,monitoring.alerts=false",
  ];
  const manifest = await release.run("helm", "template", "shop", packageFile("-chart.tgz"), ...values);
  const file = release.writeFile("all.yaml", manifest);
  const output = await release.run(
    "kubectl",
    "create",
    "--dry-run=server",
    "--warnings-as-errors",
    "-f",
    file,
  );
  expect(output).toContain("networkpolicy.networking.k8s.io/shop-quorate created");
});
