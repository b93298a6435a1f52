/** The manifests in `examples/`: the API of Kubernetes accepts them, and members start with what they say. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { parse } from "yaml";
import { writeTlsFiles } from "../../support/certificates/certificates.js";
import { httpGet } from "../../support/clients/http-get.js";
import { run } from "../../support/made-once.js";
import { freePorts } from "../../support/network/ports.js";
import { TestProcess } from "../../support/processes/child-process.js";
import { repositoryRoot, requireOurBinary } from "../../support/processes/server-binary.js";
import { pythonWith } from "../../support/tools/interop-clients.js";
import { tempDirForAllTests } from "../../support/vitest/fixtures.js";

const examples = join(repositoryRoot, "examples");
const manifest = join(examples, "kubernetes/quorate.yaml");
const kubernetesVersions = ["1.30", "1.37"];

const running: TestProcess[] = [];
const directory = tempDirForAllTests("manifests");
afterEach(() => Promise.all(running.splice(0).map((member) => member.kill())));

async function validate(file: string): Promise<void> {
  const python = await pythonWith(import.meta.dirname, "manifests");
  for (const version of kubernetesVersions)
    await run(python, ["-m", "kubernetes_validate", "--strict", "-k", version, file], directory.path);
}

/** A member as a manifest describes it. The others know it as `host`. */
interface Described {
  readonly host: string;
  readonly env: Readonly<Record<string, string>>;
}

/** Starts the members with their own settings, but on free ports of this machine. Resolves when all are ready. */
async function start(members: readonly Described[]): Promise<void> {
  const ports = await freePorts(2 * members.length);
  const addresses = members.flatMap(({ host }, at) => [
    [`http://${host}:2379`, `http://127.0.0.1:${ports[2 * at]}`],
    [`http://${host}:2380`, `http://127.0.0.1:${ports[2 * at + 1]}`],
  ]);
  for (const [at, { host, env }] of members.entries()) {
    const local = (text: string): string =>
      addresses.reduce(
        (result, [from, to]) => result.replaceAll(from!, to!),
        text.replaceAll("http://0.0.0.0", `http://${host}`),
      );
    const data = join(directory.path, `data-${ports[2 * at]}`);
    const process = new TestProcess(requireOurBinary().path, [`--data-dir=${data}`], {
      env: Object.fromEntries(Object.entries(env).map(([name, value]) => [name, local(value)])),
    });
    running.push(process);
  }
  for (const member of running)
    await member.stderr.waitFor("a line that it is ready", (line) =>
      line.includes("ready to serve client requests"),
    );
}

// `npm run chart-test` runs it.
test("old and new releases of Kubernetes accept the example manifest", () => validate(manifest));

test("the members of the Compose file form a cluster", async () => {
  const { services } = parse(readFileSync(join(examples, "compose.yaml"), "utf8"), { merge: true });
  await start(
    Object.entries<{ environment: Described["env"] }>(services).map(([host, { environment }]) => ({
      host,
      env: environment,
    })),
  );
});

/** The flags and probes of the pod that kubeadm 1.36 writes for etcd. */
test("the static pod of kubeadm is valid with our patch, starts with its flags, and its probes succeed", async () => {
  const tls = await writeTlsFiles(directory.path);
  const [client, peer, metrics] = await freePorts(3);
  const flags = {
    name: "node",
    "feature-gates": "InitialCorruptCheck=true",
    "listen-client-urls": `https://127.0.0.1:${client}`,
    "advertise-client-urls": `https://127.0.0.1:${client}`,
    "listen-peer-urls": `https://127.0.0.1:${peer}`,
    "initial-advertise-peer-urls": `https://127.0.0.1:${peer}`,
    "initial-cluster": `node=https://127.0.0.1:${peer}`,
    "data-dir": join(directory.path, "kubeadm"),
    "cert-file": tls.server.cert,
    "key-file": tls.server.key,
    "trusted-ca-file": tls.ca,
    "client-cert-auth": "true",
    "peer-cert-file": tls.server.cert,
    "peer-key-file": tls.server.key,
    "peer-trusted-ca-file": tls.ca,
    "peer-client-cert-auth": "true",
    "snapshot-count": "10000",
    "listen-metrics-urls": `http://127.0.0.1:${metrics}`,
    "watch-progress-notify-interval": "5s",
  };
  const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
  const kubeadm = join(examples, "kubernetes/kubeadm");
  const patch = parse(readFileSync(join(kubeadm, "patches/etcd.yaml"), "utf8"));
  const container = { name: "etcd", image: "registry.example.com/quorate/etcd", command: ["etcd", ...args] };
  const pod = {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: "etcd", namespace: "kube-system" },
    spec: { hostNetwork: true, containers: [container], ...patch.spec },
  };
  const file = join(directory.path, "pod.yaml");
  writeFileSync(file, JSON.stringify(pod));
  await validate(file);

  const member = new TestProcess(requireOurBinary().path, args);
  running.push(member);
  await member.stderr.waitFor("a line that it is ready", (line) =>
    line.includes("ready to serve client requests"),
  );
  for (const probe of ["readyz", "livez"])
    expect((await httpGet(`http://127.0.0.1:${metrics}/${probe}`, 30_000)).status).toBe(200);
});
