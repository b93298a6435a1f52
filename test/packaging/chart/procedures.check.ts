/** Types the commands of the manual. If one of these fails, they do not work as printed. */
import { chmodSync, chownSync, statSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { ProcessCluster } from "../../support/processes/process-cluster.js";
import { etcdBinary, repositoryRoot } from "../../support/processes/server-binary.js";
import { forEachTest } from "../../support/vitest/fixtures.js";
import { asRoot, imageOf, plain, Release } from "./rig/release.js";

const release = forEachTest(() => Release.prepare());

test("the check before an upgrade fails while the first pod is not ready, which a rollout would ignore", async () => {
  const { namespace } = release;
  await release.install(plain);
  await release.settled(3, plain);
  await release.typeFromManual("upgrade");
  await namespace.run("kubectl", "set", "image", "pod/quorate-0", "etcd=localhost/missing:1");
  await expect
    .poll(() => namespace.get("statefulsets/quorate", "apis/apps/v1"))
    .toMatchObject({ status: { readyReplicas: 2 } });
  const before = await namespace.run("helm", "history", "quorate");
  await expect(release.typeFromManual("upgrade")).rejects.toThrow("timed out");
  expect(await namespace.run("helm", "history", "quorate")).toBe(before);
});

test("volumes grow, and no pod restarts", async () => {
  const writer = await release.installAndWrite();
  const fields = (kind: string, path: string) =>
    release.namespace.run("kubectl", "get", kind, "-o", `jsonpath={.items[*].${path}}`);
  const pods = await fields("pods", "metadata.uid");
  await release.typeFromManual("grow the volumes");
  await release.expectWhole(writer);
  const size = "spec.resources.requests.storage";
  expect(await fields("pvc", size)).toBe("16Gi 16Gi 16Gi");
  expect(await fields("statefulsets", `spec.volumeClaimTemplates[0].${size}`)).toBe("16Gi");
  expect(await fields("pods", "metadata.uid")).toBe(pods);
});

/** The file is as Bitnami's chart leaves it: only its user can read it. */
async function saveSnapshotOfEtcd(file: string): Promise<void> {
  const binary = etcdBinary();
  if ("missing" in binary) throw new Error(binary.missing);
  const etcd = await ProcessCluster.start(binary, { count: 1 });
  onTestFinished(() => etcd.destroy());
  const etcdctl = ["etcdctl", `--endpoints=${etcd.endpoints[0]}`];
  await release.namespace.run(...etcdctl, "put", "from", "etcd");
  await release.namespace.run(...etcdctl, "snapshot", "save", file);
  chownSync(file, 1001, 1001);
  expect(statSync(file).mode & 0o777).toBe(0o600);
}

test("a snapshot of etcd goes into a new release, and a snapshot of that comes out", async () => {
  const { namespace } = release;
  await saveSnapshotOfEtcd(join(namespace.directory, "backup.db"));
  namespace.writeFile("values.yaml", JSON.stringify({ image: imageOf("current") }));
  await release.typeFromManual("load a snapshot");
  await release.settled(3, plain);
  expect(await release.exec(2, "etcdctl", "get", "from")).toBe("from\netcd");

  await release.exec(0, "etcdctl", "put", "from", "quorate");
  await release.typeFromManual("save a snapshot");
  const status = await namespace.run(
    join(repositoryRoot, "bin/etcdutl"),
    "snapshot",
    "status",
    "backup.db",
    "-w",
    "json",
  );
  const { header } = await release.connect(plain).kv.get("from");
  expect(status).toContain(`"revision":${header!.revision},`);
});

test("a single member waits until it may read the snapshot on a shared claim", async () => {
  const file = join(await release.namespace.createSharedClaim("snapshot"), "etcd.db");
  await saveSnapshotOfEtcd(file);
  await release.namespace.setSecret("quorate-restore", { from: "/snapshot/etcd.db" });
  await release.install({
    replicas: 1,
    initialMembers: 1,
    extraVolumes: [{ name: "snapshot", persistentVolumeClaim: { claimName: "snapshot" } }],
    extraVolumeMounts: [{ name: "snapshot", mountPath: "/snapshot", readOnly: true }],
  });
  await release.started(1);
  await expect.poll(() => release.why(0)).toMatch(/permission denied/i);
  chmodSync(file, 0o644);
  await release.settled(1);
  expect(await release.exec(0, "etcdctl", asRoot, "get", "from")).toBe("from\netcd");
  await expect
    .poll(() => release.exec(0, "etcdctl", asRoot, "endpoint", "status", "--cluster"))
    .toContain(release.host(0));
});
