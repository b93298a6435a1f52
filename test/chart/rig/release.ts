/** A release of the chart in a namespace of its own, as its operator sees it. */
import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type ConnectOptions, connect, type QuorateClient } from "quorate/client";
import { expect, onTestFailed, onTestFinished } from "vitest";
import type { Image } from "../../package/container.js";
import { succeed } from "../../package/project.js";
import { type Authority, makeAuthority } from "../../support/certificates.js";
import { makeTempDir } from "../../support/temp-dir.js";
import { condaTool } from "../../tools/conda.js";
import type { ControlPlane } from "./control-plane.js";
import { isolatedPackages } from "./isolate.js";
import { Kubelet } from "./kubelet.js";
import type { StatefulSet } from "./objects.js";
import type { RunningPod } from "./running-pod.js";
import { callOptions, Writer } from "./writer.js";

export const root = { user: "root", password: "password-of-the-test" };

export function packageFile(ending: string): string {
  return join(isolatedPackages(), readdirSync(isolatedPackages()).find((name) => name.endsWith(ending))!);
}

let releases = 0;

export class Release {
  private readonly cas = { client: makeAuthority(), peer: makeAuthority() };

  private constructor(
    readonly namespace: string,
    readonly directory: string,
    readonly kubelet: Kubelet,
    private readonly plane: ControlPlane,
  ) {}

  /** Creates a namespace that enforces the restricted pod security standard. Its pods end with the test. */
  static async prepare(plane: ControlPlane, image: Image): Promise<Release> {
    const name = `test-${++releases}`;
    const labels = { "pod-security.kubernetes.io/enforce": "restricted" };
    await plane.server.create("/api/v1/namespaces", { metadata: { name, labels } });
    const directory = await makeTempDir("chart");
    const kubelet = new Kubelet(name, directory.path, { server: plane.server, image });
    const release = new Release(name, directory.path, kubelet, plane);
    onTestFailed(() => {
      for (const { pod, log } of kubelet.history.values()) console.log(`==> ${pod.metadata.name}\n${log}`);
    });
    onTestFinished(async () => {
      await kubelet.stop();
      for (const ca of Object.values(release.cas)) ca.close();
      await directory.remove();
    });
    return release;
  }

  get pods(): readonly RunningPod[] {
    return this.kubelet.podsOf("quorate");
  }

  /** With TLS at both ports, client certificates and a root password. */
  async install(values: object): Promise<void> {
    await this.issueCertificates();
    await this.setSecret("root", { password: `${root.password}\n` });
    const secure = {
      tls: { serverSecret: "server", peerSecret: "peer" },
      auth: { rootPasswordSecret: "root" },
    };
    const file = this.writeFile(
      "values.json",
      JSON.stringify({ image: { repository: "quorate/etcd" }, ...secure, ...values }),
    );
    await this.run("helm", "install", "quorate", packageFile("-chart.tgz"), `--values=${file}`);
  }

  async upgrade(setting: string): Promise<void> {
    await this.run(
      "helm",
      "upgrade",
      "quorate",
      packageFile("-chart.tgz"),
      "--reuse-values",
      "--set",
      setting,
    );
  }

  async run(program: "helm" | "kubectl", ...args: readonly string[]): Promise<string> {
    const env = [`KUBECONFIG=${this.plane.kubeconfig}`, `KUBECACHEDIR=${this.plane.kubeconfig}.cache`];
    return succeed(
      this.directory,
      "env",
      ...env,
      await condaTool(program),
      `--namespace=${this.namespace}`,
      ...args,
    );
  }

  writeFile(name: string, content: string): string {
    const path = join(this.directory, name);
    writeFileSync(path, content);
    return path;
  }

  async setSecret(name: string, stringData: Readonly<Record<string, string>>): Promise<void> {
    const path = `/api/v1/namespaces/${this.namespace}/secrets`;
    await this.plane.server.create(path, { metadata: { name } });
    expect(await this.plane.server.insist("PATCH", `${path}/${name}`, { stringData })).toMatchObject({
      status: 200,
    });
  }

  /** The certificates have only the names that values.yaml asks for. */
  async issueCertificates(): Promise<void> {
    const issue = (secret: string, authority: Authority, names: string): Promise<void> => {
      const { cert, key } = authority.issue("/O=quorate", `subjectAltName=${names}`);
      return this.setSecret(secret, {
        "tls.crt": `${cert}`,
        "tls.key": `${key}`,
        "ca.crt": `${authority.ca}`,
      });
    };
    await issue("server", this.cas.client, `IP:127.0.0.1,DNS:*.quorate-members.${this.namespace}.svc`);
    await issue("peer", this.cas.peer, "DNS:quorate-members,DNS:*.quorate-members");
  }

  host(ordinal: number): string {
    return `quorate-${ordinal}.quorate-members.${this.namespace}.svc`;
  }

  /** By default, a client of the initial members that logs in as root. */
  connect(options: Partial<ConnectOptions> = {}): QuorateClient {
    const { cert, key } = this.cas.client.issue("nobody", "extendedKeyUsage=clientAuth");
    const client = connect({
      endpoints: [0, 1, 2].map((ordinal) => `${this.host(ordinal)}:2379`),
      tls: { caPem: this.cas.client.ca, certPem: cert, keyPem: key },
      auth: root,
      timeouts: { dialMs: callOptions.timeoutMs },
      ...options,
    });
    onTestFinished(() => client.close());
    return client;
  }

  startWriter(options: Partial<ConnectOptions> = {}): Writer {
    const writer = new Writer(this.connect(options));
    onTestFinished(() => writer.stop());
    return writer;
  }

  /** Resolves when there are `size` pods, all current and ready, and when exactly these vote. */
  async settled(size: number, options: Partial<ConnectOptions> = {}): Promise<void> {
    const names = Array.from({ length: size }, (_, ordinal) => `quorate-${ordinal}`);
    await expect.poll(() => this.podStates()).toEqual(names.map((name) => `${name} ready`));
    await using client = this.connect(options);
    const members = async () =>
      (await client.cluster.memberList(callOptions)).members
        .map(({ name, isLearner }) => (isLearner ? "a learner" : name))
        .sort();
    await expect.poll(members).toEqual(names);
  }

  /** The node of each of these pods fails, and `change` gets its volume. Resolves when the pods are replaced. */
  async crash(ordinals: readonly number[], change: (volume: string) => void = () => {}): Promise<void> {
    const pods = ordinals.map((ordinal) => this.pods[ordinal]!);
    await Promise.all(pods.map((pod) => pod.crash()));
    for (const ordinal of ordinals) change(this.kubelet.volumes.claim(`data-quorate-${ordinal}`));
    await Promise.all(pods.flatMap((pod) => [pod.delete(), this.kubelet.replaced(pod)]));
  }

  /** What `kubectl drain` does to a pod. Returns the HTTP status. */
  async evict({ pod }: RunningPod): Promise<number> {
    const { name } = pod.metadata;
    const eviction = { apiVersion: "policy/v1", kind: "Eviction", metadata: { name } };
    return (
      await this.plane.server.ask(
        "POST",
        `/api/v1/namespaces/${this.namespace}/pods/${name}/eviction`,
        eviction,
      )
    ).status;
  }

  /** The output of `kubectl exec … quorate why`, whatever its exit status is. */
  why(ordinal: number): Promise<string> {
    return this.pods[ordinal]!.container.exec("quorate", "why").catch(String);
  }

  private async podStates(): Promise<readonly string[]> {
    const { items } = await this.plane.server.list<StatefulSet>(
      `/apis/apps/v1/namespaces/${this.namespace}/statefulsets`,
    );
    const { metadata, status } = items[0]!;
    const revision = status.observedGeneration === metadata.generation ? status.updateRevision : undefined;
    return this.pods.map(
      ({
        pod: {
          metadata: { name, labels },
        },
        isReady,
      }) => {
        if (labels!["controller-revision-hash"] !== revision) return `${name} outdated`;
        return `${name} ${isReady ? "ready" : "not ready"}`;
      },
    );
  }
}
