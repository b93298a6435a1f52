/** A cluster of real processes. Each member can be killed, paused, isolated and restarted. */
import { setTimeout as delay } from "node:timers/promises";
import { type AuthOptions, connect, type QuorateClient } from "../../src/client/index.js";
import { patienceMs } from "../../test/support/patience.js";
import { type ProcessExit, TestProcess } from "../../test/support/processes/child-process.js";
import {
  advertisedPeerUrl,
  type ClusterPlan,
  clientEndpoint,
  type MemberPlan,
  memberArgs,
  planCluster,
  RunningMember,
} from "../../test/support/processes/cluster.js";
import type { ServerBinary } from "../../test/support/processes/server-binary.js";
import { logMessage } from "../../test/support/processes/server-log.js";
import { within } from "../../test/support/within.js";
import type { Access } from "./access.js";
import { Certificates } from "./certificates.js";

/** The network of the members: the loopback device, or one that the scenario builds. */
export interface Ground {
  endpoint(member: MemberPlan): string;
  /** The command line that starts a member in this network. */
  command(member: MemberPlan, path: string, args: readonly string[]): readonly string[];
  remove(): Promise<void>;
}

export interface VictimOptions {
  readonly count: number;
  readonly extraArgs: readonly string[];
  readonly ground: (plan: ClusterPlan) => Promise<Ground>;
  /** TLS for clients and between members, with certificates that can be renewed. */
  readonly withTls?: boolean;
  /** Runs on the last members, in place of the server of the others. */
  readonly other?: { readonly binary: ServerBinary; readonly count: number } | undefined;
  /** The members advertise peer ports on which they do not listen. The ground must relay them. */
  readonly behindRelays?: boolean;
  /** The members follow another cluster, so they are healthy without taking writes. */
  readonly isStandby?: boolean;
}

export async function loopback(): Promise<Ground> {
  return { endpoint: clientEndpoint, command: (_, path, args) => [path, ...args], remove: async () => {} };
}

class PlacedMember extends RunningMember {
  constructor(
    plan: MemberPlan,
    process: TestProcess,
    private readonly address: string,
  ) {
    super(plan, process);
  }

  override get endpoint(): string {
    return this.address;
  }

  override url(path: string): string {
    return `${this.plan.tls === undefined ? "http" : "https"}://${this.address}${path}`;
  }
}

const leaderPollMs = 50;
const errorLevel = /"level":"(error|dpanic|panic|fatal)"/;

export class Victims {
  private readonly running: RunningMember[];
  /** Error lines of processes that have ended. */
  private readonly endedErrors: string[] = [];

  private operator: AuthOptions | undefined;

  private constructor(
    /** The server that each member runs at its next start. */
    private readonly binaries: ServerBinary[],
    private readonly plan: ClusterPlan,
    private readonly ground: Ground,
    /** Undefined without TLS. */
    readonly certificates: Certificates | undefined,
    private readonly options: Pick<VictimOptions, "extraArgs" | "isStandby">,
    firstEnv: Readonly<Record<string, string>>,
  ) {
    this.running = plan.members.map((_, at) => this.spawn(at, firstEnv, []));
  }

  /** Starts all members without waiting for them. `env` applies to this first start only. */
  static async launch(
    binary: ServerBinary,
    options: VictimOptions,
    env: Readonly<Record<string, string>>,
  ): Promise<Victims> {
    const open = await planCluster(options.count, {
      withTls: false,
      behindRelays: options.behindRelays ?? false,
    });
    try {
      const certificates = options.withTls === true ? await Certificates.issue(open) : undefined;
      const plan = { ...open, members: certificates?.members ?? open.members };
      const ground = await options.ground(plan);
      const { other } = options;
      const binaries = plan.members.map((_, at) =>
        other !== undefined && at >= options.count - other.count ? other.binary : binary,
      );
      return new Victims(binaries, plan, ground, certificates, options, env);
    } catch (error) {
      await open.directory.remove();
      throw error;
    }
  }

  /** Starts all members and waits until each answers linearizable reads. */
  static async start(binary: ServerBinary, options: VictimOptions): Promise<Victims> {
    const victims = await Victims.launch(binary, options, {});
    try {
      await victims.allHealthy();
    } catch (error) {
      await victims.destroy();
      throw error;
    }
    return victims;
  }

  get count(): number {
    return this.running.length;
  }

  /** From now on, requests of the scenario itself need this user. */
  logInAs(operator: AuthOptions): void {
    this.operator = operator;
  }

  /** What clients of the whole cluster pass to `connect`. */
  get access(): Access {
    const { endpoints, certificates, operator } = this;
    const tls = certificates && { tls: () => certificates.forClient };
    return { endpoints, ...tls, ...(operator && { auth: operator }) };
  }

  get endpoints(): readonly string[] {
    return this.plan.members.map((member) => this.ground.endpoint(member));
  }

  get urls(): readonly string[] {
    return this.running.map((member) => member.url(""));
  }

  endpoint(at: number): string {
    return this.endpoints[at]!;
  }

  member(at: number): MemberPlan {
    return this.plan.members[at]!;
  }

  /** The present or last process of member `at`. */
  process(at: number): TestProcess {
    return this.running[at]!.process;
  }

  others(at: number): readonly number[] {
    return this.running.map((_, other) => other).filter((other) => other !== at);
  }

  /** Sends SIGKILL, so that the member can write nothing more. Resolves when the process has ended. */
  async kill(at: number): Promise<void> {
    await this.running[at]!.process.kill();
  }

  /** Kills all members at the same time. */
  async killAll(): Promise<void> {
    await Promise.all(this.running.map((member) => member.process.kill()));
  }

  signal(at: number, name: NodeJS.Signals): void {
    this.running[at]!.process.signal(name);
  }

  /** Sends SIGTERM and waits for the end of the process. */
  stop(at: number): Promise<ProcessExit> {
    return this.running[at]!.stop();
  }

  /** Resolves when the process has ended by itself. Rejects with its log after `timeoutMs`. */
  async died(at: number, timeoutMs: number): Promise<ProcessExit> {
    const victim = this.process(at);
    try {
      return await within(timeoutMs, `end of ${this.member(at).name}`, victim.exited);
    } catch (error) {
      throw new Error(`${(error as Error).message}; it logged:\n${victim.stderr.tail(20)}`);
    }
  }

  /** Starts a member that has ended. One that runs stays: two faults may end together. `args` and `env` apply to this start only. */
  restart(at: number, env: Readonly<Record<string, string>> = {}, args: readonly string[] = []): void {
    if (this.process(at).running) return;
    this.endedErrors.push(...errorLinesOf(this.running[at]!));
    this.running[at] = this.spawn(at, env, args);
  }

  /** Starts all members that have ended, and waits until all are healthy. */
  async restartAll(): Promise<void> {
    for (let at = 0; at < this.count; at++) this.restart(at);
    await this.allHealthy();
  }

  /** Member `at` runs this server from its next start on. */
  replaceBinary(at: number, binary: ServerBinary): void {
    this.binaries[at] = binary;
  }

  /** Starts a member that is not counted here. `knownUrls`: the peer URLs in the cluster's list, which must have this one. */
  startGuest(plan: MemberPlan, knownUrls: readonly string[]): TestProcess {
    const all = [...this.plan.members, plan];
    const members = all.filter((member) => knownUrls.includes(advertisedPeerUrl(member)));
    return this.run(plan, this.binaries[0]!, members, ["--initial-cluster-state", "existing"]);
  }

  async healthy(at: number, timeoutMs?: number): Promise<void> {
    const member = this.running[at]!;
    await (this.options.isStandby ? member.ready(timeoutMs) : member.healthy(timeoutMs));
  }

  async allHealthy(timeoutMs?: number): Promise<void> {
    await Promise.all(this.running.map((_, at) => this.healthy(at, timeoutMs)));
  }

  /** Resolves when the present process of member `at` has logged `message`. */
  async logged(at: number, message: string): Promise<void> {
    const seen = this.process(at).stderr.waitFor(`"${message}"`, (line) => logMessage(line) === message);
    await within(patienceMs, `"${message}" in the log of ${this.member(at).name}`, seen);
  }

  hasLogged(at: number, message: string): boolean {
    return this.process(at).stderr.lines.some((line) => logMessage(line) === message);
  }

  connect(): QuorateClient {
    return connect({ ...this.access, timeouts: { callMs: 30_000 } });
  }

  /** A client of member `at` alone. */
  connectTo(at: number): QuorateClient {
    return connect({ ...this.access, endpoints: [this.endpoint(at)] });
  }

  /** Waits until a member of `among` reports that it leads, and returns it. */
  async leader(
    among: readonly number[] = this.running.map((_, at) => at),
    timeoutMs = patienceMs,
  ): Promise<number> {
    const deadline = Date.now() + timeoutMs;
    while (Date.now() < deadline) {
      const leads = await Promise.all(among.map((at) => this.leads(at)));
      const found = leads.indexOf(true);
      if (found >= 0) return among[found]!;
      await delay(leaderPollMs);
    }
    throw new Error("no member reports that it leads");
  }

  /** Hands leadership to member `at`. */
  async makeLeader(at: number): Promise<void> {
    const leader = await this.leader();
    if (leader === at) return;
    await using client = this.connectTo(leader);
    await using other = this.connectTo(at);
    const { header } = await other.maintenance.status();
    await client.maintenance.moveLeader(header!.memberId);
  }

  /**
   * Whether member `at` reports that it leads; false if it does not answer. It asks for the metrics, which need no user: a login
   * takes a second under load, and the leader may be another one by then.
   */
  async leads(at: number): Promise<boolean> {
    const metrics = await this.running[at]!.get("/metrics", 1_000).catch(() => undefined);
    return /^etcd_server_is_leader 1$/m.test(metrics?.body ?? "");
  }

  /** All lines that the members logged as errors. */
  errorLines(): readonly string[] {
    return [...this.endedErrors, ...this.running.flatMap(errorLinesOf)];
  }

  /** Ignores the errors that a scenario has caused on purpose. */
  forgiveErrors(at: number): void {
    this.process(at).stderr.lines.length = 0;
  }

  async destroy(): Promise<void> {
    await this.killAll();
    this.certificates?.close();
    try {
      await this.ground.remove();
    } finally {
      await this.plan.directory.remove();
    }
  }

  private spawn(
    at: number,
    env: Readonly<Record<string, string>>,
    startArgs: readonly string[],
  ): RunningMember {
    const { members } = this.plan;
    const member = members[at]!;
    const started = this.run(member, this.binaries[at]!, members, startArgs, env);
    return new PlacedMember(member, started, this.ground.endpoint(member));
  }

  private run(
    member: MemberPlan,
    binary: ServerBinary,
    members: readonly MemberPlan[],
    startArgs: readonly string[],
    env: Readonly<Record<string, string>> = {},
  ): TestProcess {
    const args = [...memberArgs(binary, member, members), ...this.options.extraArgs, ...startArgs];
    const [command, ...rest] = this.ground.command(member, binary.path, args);
    return new TestProcess(command!, rest, { env });
  }
}

function errorLinesOf(member: RunningMember): readonly string[] {
  return member.process.stderr.lines.filter((line) => errorLevel.test(line));
}
