/** The hosts that one manifest describes, and their client. */
import type { QuorateClient } from "../../../src/client/client.js";
import { Dice } from "../../support/dice.js";
import { keyPrefix } from "./copies.js";
import { Host } from "./host.js";
import type { MemberClient } from "./system/client.js";
import type { Namespace } from "./system/net.js";
import type { Programs } from "./system/runtime.js";
import type { World } from "./world.js";

const timeoutMs = 1_000;

export interface Manifest {
  /** The first three numbers of the addresses. */
  readonly subnet: string;
  readonly members: number;
  readonly flags: readonly string[];
}

export class Site {
  hosts: readonly Host[];
  /** The keys of its acknowledged writes. */
  readonly written: string[] = [];
  private readonly library: ReturnType<Programs["client"]>;
  private readonly clients = new Map<Host, QuorateClient>();

  /** `name` is one letter. */
  constructor(
    protected readonly world: World,
    readonly name: string,
    readonly namespace: Namespace,
    readonly manifest: Manifest,
  ) {
    this.hosts = Array.from({ length: manifest.members }, (_, at) => this.newHost(at + 1));
    for (const host of this.hosts) host.flags = [initialCluster(this.hosts), ...manifest.flags];
    this.library = this.hosts[0]!.spawn({}, () => {}).programs.client();
  }

  get endpoints(): string {
    return this.hosts.map(({ clientUrl }) => clientUrl).join();
  }

  newHost(number: number): Host {
    return new Host(this.world, this.name, `m${number}`, this.namespace, `${this.manifest.subnet}.${number}`);
  }

  start(): void {
    for (const host of this.hosts) host.start();
  }

  async beginEmpty(): Promise<void> {
    await Promise.all(this.hosts.map((host) => host.beginEmpty()));
  }

  stop(): void {
    for (const host of this.hosts) host.stop();
  }

  /** Writes at any member, until the run ends. */
  async keepWriting(): Promise<never> {
    const dice = Dice.of(this.world.options.seed, `client ${this.name}`);
    for (;;) {
      await this.world.pause(dice.exponential(0.7));
      await this.write(dice.pick(this.hosts));
    }
  }

  /** Returns the key if the write was acknowledged. */
  async write(host: Host): Promise<string | undefined> {
    const { copies, trace } = this.world;
    const key = copies.nextKey(this.name);
    if ((await this.ask(host, ({ kv }) => kv.put(key, "", { timeoutMs }))) === undefined) return undefined;
    trace.detail(`${host.label} acknowledges ${key}`);
    copies.owed.add(key);
    this.world.writes++;
    this.written.push(key);
    return key;
  }

  /** All keys. Undefined if the member does not serve the read. */
  async read(host: Host, { serializable = false } = {}): Promise<string[] | undefined> {
    const answer = await this.ask(host, ({ kv }) =>
      kv.get(keyPrefix, { prefix: true, serializable, timeoutMs }),
    );
    return answer?.kvs.map(({ key }) => String(key));
  }

  /** True if all members are voters of one cluster, which serves writes and reads. */
  async isWhole(): Promise<boolean> {
    const key = await this.write(this.hosts[0]!);
    if (key === undefined) return false;
    for (const host of this.hosts) if (!(await this.read(host))?.includes(key)) return false;
    return (
      (await this.members(this.hosts[0]!)).filter(({ isLearner }) => !isLearner).length === this.hosts.length
    );
  }

  /** Empty if the member does not answer. */
  async members(host: Host) {
    return (await this.ask(host, ({ cluster }) => cluster.memberList({ timeoutMs })))?.members ?? [];
  }

  /** A new connection, which the caller closes. */
  async connect(host: Host): Promise<MemberClient> {
    return (await this.library).connectTo(host.clientUrl);
  }

  /** Undefined if the call fails. */
  async ask<Answer>(
    host: Host,
    call: (client: QuorateClient) => Promise<Answer>,
  ): Promise<Answer | undefined> {
    if (!this.clients.has(host)) this.clients.set(host, (await this.connect(host)).client);
    return call(this.clients.get(host)!).catch((error: Error) => {
      this.world.trace.detail(`${host.label} fails a call: ${error.message}`);
      return undefined;
    });
  }
}

export function initialCluster(hosts: readonly Host[]): string {
  return `--initial-cluster=${hosts.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join()}`;
}
