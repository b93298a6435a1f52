/** A release of the chart in a namespace of its own, as its operator sees it. */
import { rmSync } from "node:fs";
import { join } from "node:path";
import { type ConnectOptions, connect, type QuorateClient } from "quorate/client";
import { expect, onTestFinished } from "vitest";
import { type Authority, type KeyPair, makeAuthority } from "../../../support/certificates/certificates.js";
import { containerOf, freeze, Namespace } from "./namespace.js";
import { commandsFor, type Procedure } from "./procedures.js";
import { callOptions, Writer } from "./writer.js";

const root = { user: "root", password: "password-of-the-test" };
export const asRoot = `--user=${root.user}:${root.password}`;

/** The values and the client's options for a release without TLS and authentication. */
export const plain = { tls: undefined, auth: undefined };

/** This checkout, or the last release. */
export type Build = "current" | "previous";
export const chartOf = (build: Build): string => join(process.env.QUORATE_CHARTS!, `${build}.tgz`);
export const imageOf = (build: Build) => ({ repository: `localhost/${build}`, tag: "1" });

export const wipe = (data: string): void => rmSync(data, { recursive: true });

interface StatefulSet {
  readonly metadata: { readonly generation: number };
  readonly status: { readonly observedGeneration?: number; readonly updateRevision?: string };
}

export class Release {
  private readonly cas = { client: makeAuthority(), peer: makeAuthority() };
  private readonly clientKeys = this.cas.client.issue("nobody", "extendedKeyUsage=clientAuth");

  private constructor(readonly namespace: Namespace) {}

  /** Creates the Secrets "server", "peer" and "root". */
  static async prepare(): Promise<Release> {
    const release = new Release(await Namespace.create());
    onTestFinished(() => {
      for (const ca of Object.values(release.cas)) ca.close();
    });
    await release.issueCertificates();
    await release.namespace.setSecret("root", { password: `${root.password}\n` });
    return release;
  }

  /** Installs or upgrades. By default with TLS at both ports, client certificates and a root password. */
  async install(values: object = {}, build: Build = "current"): Promise<void> {
    const defaults = {
      image: imageOf(build),
      // Each node must have space for the pods of all tests.
      resources: { requests: { cpu: "100m" } },
      tls: { serverSecret: "server", peerSecret: "peer" },
      auth: { rootPasswordSecret: "root" },
    };
    const file = this.namespace.writeFile("values.yaml", JSON.stringify({ ...defaults, ...values }));
    await this.namespace.run("helm", "upgrade", "--install", "quorate", chartOf(build), `--values=${file}`);
  }

  /** Installs three members, and keeps writing. A client without a user tries the same from the start, and must never succeed. */
  async installAndWrite(values: object = {}): Promise<Writer> {
    await this.install(values);
    await expect.poll(() => this.endpoints()).toHaveLength(3);
    const anonymous = this.startWriter({ endpoints: await this.endpoints(), auth: undefined });
    await this.settled(3);
    await anonymous.stop();
    expect(anonymous.acknowledged).toEqual([]);
    const writer = this.startWriter();
    await writer.progress();
    return writer;
  }

  async upgrade(setting: string): Promise<void> {
    await this.namespace.run(
      "helm",
      "upgrade",
      "quorate",
      chartOf("current"),
      "--reuse-values",
      "--set",
      setting,
    );
  }

  /** Runs a block of commands of the manual or the chart's README. */
  typeFromManual(procedure: Procedure, edit = (commands: string) => commands): Promise<string> {
    const commands = commandsFor(procedure).replaceAll(/quorate-\S+-chart\.tgz/g, chartOf("current"));
    return this.namespace.run("bash", "-ec", edit(commands));
  }

  /** The certificates have only the names that values.yaml asks for. */
  async issueCertificates(): Promise<Readonly<Record<"server" | "peer", KeyPair>>> {
    const issue = async (secret: string, authority: Authority, names: string): Promise<KeyPair> => {
      const { cert, key } = await authority.issueLater("/O=quorate", `subjectAltName=${names}`);
      await this.namespace.setSecret(secret, {
        "tls.crt": `${cert}`,
        "tls.key": `${key}`,
        "ca.crt": `${authority.ca}`,
      });
      return { cert, key };
    };
    const members = `*.quorate-members.${this.namespace.name}.svc`;
    return {
      server: await issue("server", this.cas.client, `IP:127.0.0.1,DNS:${members},DNS:${this.service}`),
      peer: await issue("peer", this.cas.peer, "DNS:quorate-members,DNS:*.quorate-members"),
    };
  }

  get service(): string {
    return `quorate.${this.namespace.name}.svc`;
  }

  host(ordinal: number): string {
    return `quorate-${ordinal}.quorate-members.${this.namespace.name}.svc`;
  }

  /** The pods' present addresses, which DNS may not know yet. */
  async endpoints(): Promise<readonly string[]> {
    return (await this.namespace.pods()).flatMap(({ status }) =>
      status.podIP ? `${status.podIP}:2379` : [],
    );
  }

  /** By default, a client of the Service that logs in as root. */
  connect(options: Partial<ConnectOptions> = {}): QuorateClient {
    const { cert, key } = this.clientKeys;
    const client = connect({
      learnEndpoints: false,
      endpoints: [`${this.service}:2379`],
      tls: { caPem: this.cas.client.ca, certPem: cert, keyPem: key, serverName: this.service },
      auth: root,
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

  async expectWhole(writer: Writer, size = 3): Promise<void> {
    await this.settled(size);
    expect(await writer.lost()).toEqual([]);
  }

  async makeLeader(ordinal: number): Promise<void> {
    const endpoints = await this.endpoints();
    await using client = this.connect({ endpoints });
    const leads = async (): Promise<boolean> => {
      const states = await Promise.all(endpoints.map((endpoint) => client.maintenance.status({ endpoint })));
      const ids = states.map(({ header }) => header!.memberId);
      const leader = ids.indexOf(states[ordinal]!.leader);
      if (leader !== ordinal)
        await client.maintenance.moveLeader(ids[ordinal]!, { endpoint: endpoints[leader] });
      return leader === ordinal;
    };
    await expect.poll(leads).toBe(true);
  }

  /** These pods end without a shutdown, and `change` gets the data directory of each. Resolves when their successors have started. */
  async crash(ordinals: readonly number[], change: (data: string) => void = () => {}): Promise<void> {
    const { namespace } = this;
    const before = await namespace.pods();
    const pods = ordinals.map((ordinal) => before[ordinal]!);
    for (const pod of pods) freeze(pod);
    const names = pods.map(({ metadata }) => metadata.name);
    for (const name of names) change(join(await namespace.folderOf(`data-${name}`), "data"));
    await namespace.run("kubectl", "delete", "pod", "--grace-period=1", "--wait=false", ...names);
    await this.started(before.length);
  }

  /** Resolves when this many pods have passed their startup probes. */
  async started(count: number): Promise<void> {
    const pods = async () =>
      (await this.namespace.pods()).filter(
        (pod) => !pod.metadata.deletionTimestamp && containerOf(pod)?.started,
      );
    await expect.poll(pods).toHaveLength(count);
  }

  exec(ordinal: number, ...command: readonly string[]): Promise<string> {
    return this.namespace.run("kubectl", "exec", `quorate-${ordinal}`, "--", ...command);
  }

  /** The output of `quorate why`, whatever its exit status is. */
  why(ordinal: number): Promise<string> {
    return this.exec(ordinal, "quorate", "why").catch(String);
  }

  /** Such as "quorate-0 ready", "quorate-1 not ready" or "quorate-2 outdated". */
  async podStates(): Promise<readonly string[]> {
    const { metadata, status } = await this.namespace.get<StatefulSet>(
      "statefulsets/quorate",
      "apis/apps/v1",
    );
    const revision = status.observedGeneration === metadata.generation ? status.updateRevision : undefined;
    return (await this.namespace.pods()).map((pod) => {
      const { name, labels, deletionTimestamp } = pod.metadata;
      if (deletionTimestamp !== undefined) return `${name} terminating`;
      if (labels["controller-revision-hash"] !== revision) return `${name} outdated`;
      return `${name} ${containerOf(pod)?.ready ? "ready" : "not ready"}`;
    });
  }
}
