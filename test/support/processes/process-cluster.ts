/** A cluster of real processes, ours or etcd's, for tests, fault scenarios and the benchmark. */
import { type AuthOptions, connect, type QuorateClient } from "../../../src/client/index.js";
import type { TlsFiles } from "../certificates/certificates.js";
import { RenewableCertificates } from "../certificates/renewable-certificates.js";
import { type Access, accessTo } from "../clients/access.js";
import { type RelayThread, startRelayThread } from "../network/relay-thread.js";
import { patienceMs } from "../patience.js";
import { poll } from "../polling.js";
import type { TempDir } from "../temp-dir.js";
import { within } from "../within.js";
import { type ProcessExit, TestProcess } from "./child-process.js";
import {
  advertisedPeerUrl,
  type ClusterPlan,
  clientEndpoint,
  clientUrl,
  type MemberPlan,
  memberArgs,
  planCluster,
  RunningMember,
} from "./cluster.js";
import type { ServerBinary } from "./server-binary.js";
import { logMessage } from "./server-log.js";

/** What a test builds around the members, such as relays, disks and clocks. */
export interface Environment {
  /** The command line that starts a member. Default: `path` and `args`. */
  command?(member: MemberPlan, path: string, args: readonly string[]): readonly string[];
  /** The working directory of the members. */
  readonly cwd?: string;
  /** Called when all members have ended. */
  remove?(): Promise<void>;
}

export interface ClusterOptions {
  readonly count: number;
  /** Flags for each start of each member. */
  readonly extraArgs?: readonly string[];
  /**
   * TLS for clients and between members. With "mutual" and "renewable", clients need a certificate. With "renewable", each member
   * has its own files, which `certificates` replaces. Default: plain TCP.
   */
  readonly tls?: "server" | "mutual" | "renewable" | undefined;
  /** Relays delay all data between members by this time, in each direction. */
  readonly linkDelayMs?: number | undefined;
  /** The members advertise peer ports on which they do not listen. The environment must relay them. */
  readonly behindRelays?: boolean;
  readonly environment?: (plan: ClusterPlan) => Promise<Environment> | Environment;
  /** Runs on the last members, in place of the server of the others. */
  readonly other?: { readonly binary: ServerBinary; readonly count: number } | undefined;
  /** The members follow another cluster, so they are healthy without accepting writes. */
  readonly isStandby?: boolean;
  /** Holds all files, and is removed with the cluster. Default: a new temporary directory. */
  readonly directory?: TempDir;
}

type Variables = Readonly<Record<string, string>>;

const leaderPollMs = 50;
const errorLevel = /"level":"(error|dpanic|panic|fatal)"/;

/** A parameter `at` is the index of a member in `plans`. */
export class ProcessCluster implements AsyncDisposable {
  /** The present or last process of each member that was started. */
  readonly running = new Map<MemberPlan, RunningMember>();
  /** The server that each member runs at its next restart. */
  private readonly binaries = new Map<MemberPlan, ServerBinary>();
  /** Error lines of processes that have been replaced. */
  private readonly endedErrors: string[] = [];
  private readonly clients: QuorateClient[] = [];
  private readonly relays: RelayThread[] = [];
  private readonly guests: TestProcess[] = [];
  private environment: Environment = {};
  private operator: AuthOptions | undefined;

  private constructor(
    private readonly layout: ClusterPlan,
    private readonly options: ClusterOptions,
    /** Only with `tls: "renewable"`. */
    readonly certificates: RenewableCertificates | undefined,
  ) {}

  /** Prepares ports, files and the environment, and starts no member. */
  static async prepare(options: ClusterOptions): Promise<ProcessCluster> {
    const { tls, linkDelayMs, directory } = options;
    const plain = await planCluster(options.count, {
      withTls: tls === "server" || tls === "mutual",
      anyClient: tls === "server",
      behindRelays: options.behindRelays === true || linkDelayMs !== undefined,
      directory,
    });
    let cluster: ProcessCluster | undefined;
    try {
      const certificates = tls === "renewable" ? await RenewableCertificates.issue(plain) : undefined;
      const layout = { ...plain, members: certificates?.members ?? plain.members };
      cluster = new ProcessCluster(layout, options, certificates);
      if (linkDelayMs !== undefined)
        for (const { advertisedPeerPort, peerPort } of layout.members)
          cluster.relays.push(await startRelayThread(advertisedPeerPort, peerPort, linkDelayMs));
      cluster.environment = (await options.environment?.(layout)) ?? {};
      return cluster;
    } catch (error) {
      await (cluster?.destroy() ?? plain.directory.remove());
      throw error;
    }
  }

  /** Starts all members without waiting for them. `env` applies to this first start only. */
  static async launch(
    binary: ServerBinary,
    options: ClusterOptions,
    env: Variables = {},
  ): Promise<ProcessCluster> {
    const cluster = await ProcessCluster.prepare(options);
    const { count, other } = options;
    for (const [at, member] of cluster.plans.entries()) {
      const isOther = other !== undefined && at >= count - other.count;
      cluster.startMember(isOther ? other.binary : binary, member, cluster.plans, [], env);
    }
    return cluster;
  }

  /** Starts all members and waits until each answers linearizable reads. */
  static async start(binary: ServerBinary, options: ClusterOptions): Promise<ProcessCluster> {
    const cluster = await ProcessCluster.launch(binary, options);
    try {
      await cluster.allHealthy();
    } catch (error) {
      await cluster.destroy();
      throw error;
    }
    return cluster;
  }

  get plans(): readonly MemberPlan[] {
    return this.layout.members;
  }

  get count(): number {
    return this.plans.length;
  }

  /** The present or last process of each planned member that was started. */
  get members(): readonly RunningMember[] {
    return this.plans.flatMap((plan) => this.running.get(plan) ?? []);
  }

  /** The files that all members share with `tls: "server"` or `"mutual"`. */
  get tls(): TlsFiles | undefined {
    return this.layout.tls;
  }

  /** "host:port" of each member's client address. */
  get endpoints(): readonly string[] {
    return this.plans.map(clientEndpoint);
  }

  get urls(): readonly string[] {
    return this.plans.map(clientUrl);
  }

  /** What clients of the whole cluster pass to `connect`. */
  get access(): Access {
    const { endpoints, certificates, operator } = this;
    const access = certificates ? { endpoints, tls: () => certificates.forClient } : accessTo(this.plans);
    return { ...access, ...(operator && { auth: operator }) };
  }

  /** From now on, `access` has this user. */
  logInAs(operator: AuthOptions): void {
    this.operator = operator;
  }

  plan(at: number): MemberPlan {
    return this.plans[at]!;
  }

  endpoint(at: number): string {
    return clientEndpoint(this.plan(at));
  }

  /** The present or last process of member `at`. */
  process(at: number): TestProcess {
    return this.member(at).process;
  }

  others(at: number): readonly number[] {
    return [...this.plans.keys()].filter((other) => other !== at);
  }

  /** Starts `member` with `members` as its --initial-cluster. `args` and `env` apply to this start only. */
  startMember(
    binary: ServerBinary,
    member: MemberPlan,
    members: readonly MemberPlan[],
    args: readonly string[],
    env: Variables = {},
  ): RunningMember {
    const ended = this.running.get(member);
    if (ended !== undefined) this.endedErrors.push(...errorLinesOf(ended));
    const started = this.spawn(binary, member, members, args, env);
    this.running.set(member, started);
    this.binaries.set(member, binary);
    return started;
  }

  /** Starts a member that runs until the caller or `destroy` ends it. `knownUrls`: the peer URLs in the cluster's list, which must have this one. */
  startGuest(guest: MemberPlan, knownUrls: readonly string[]): TestProcess {
    const members = [...this.plans, guest].filter((member) => knownUrls.includes(advertisedPeerUrl(member)));
    const { process } = this.spawn(
      this.binary(0),
      guest,
      members,
      ["--initial-cluster-state", "existing"],
      {},
    );
    this.guests.push(process);
    return process;
  }

  /** Starts a member that has ended. One that runs stays: two faults may end together. `args` and `env` apply to this start only. */
  restart(at: number, env: Variables = {}, args: readonly string[] = []): void {
    if (!this.process(at).running) this.startMember(this.binary(at), this.plan(at), this.plans, args, env);
  }

  /** Starts all members that have ended, and waits until all are healthy. */
  async restartAll(): Promise<void> {
    for (const at of this.plans.keys()) this.restart(at);
    await this.allHealthy();
  }

  /** Member `at` runs this server from its next restart on. */
  replaceBinary(at: number, binary: ServerBinary): void {
    this.binaries.set(this.plan(at), binary);
  }

  /** Sends SIGKILL, so that the member can write nothing more. Resolves when the process has ended. */
  async kill(at: number): Promise<void> {
    await this.process(at).kill();
  }

  /** Kills all members at the same time. */
  async killAll(): Promise<void> {
    // A process that could not be started has nothing to end.
    await Promise.allSettled([...this.running.values()].map(({ process }) => process.kill()));
  }

  signal(at: number, name: NodeJS.Signals): void {
    this.process(at).signal(name);
  }

  /** Sends SIGTERM and waits for the end of the process. */
  stop(at: number): Promise<ProcessExit> {
    return this.member(at).stop();
  }

  /** Resolves when the process has ended by itself. Rejects with its log after `timeoutMs`. */
  async died(at: number, timeoutMs: number): Promise<ProcessExit> {
    const { exited, stderr } = this.process(at);
    try {
      return await within(timeoutMs, `end of ${this.plan(at).name}`, exited);
    } catch (error) {
      throw new Error(`${(error as Error).message}; it logged:\n${stderr.tail(20)}`);
    }
  }

  async healthy(at: number, timeoutMs?: number): Promise<void> {
    const member = this.member(at);
    await (this.options.isStandby ? member.ready(timeoutMs) : member.healthy(timeoutMs));
  }

  async allHealthy(): Promise<void> {
    await Promise.all(this.plans.map((_, at) => this.healthy(at)));
  }

  /** Throws the last log lines of a member that has ended. */
  expectAllRun(): void {
    for (const { plan, process } of this.running.values())
      if (!process.running) throw new Error(`${plan.name} has ended:\n${process.stderr.tail(40)}`);
  }

  /** Resolves when the present process of member `at` has logged `message`. */
  async logged(at: number, message: string): Promise<void> {
    const seen = this.process(at).stderr.waitFor(`"${message}"`, (line) => logMessage(line) === message);
    await within(patienceMs, `"${message}" in the log of ${this.plan(at).name}`, seen);
  }

  /** All lines that the members logged as errors. */
  errorLines(): readonly string[] {
    return [...this.endedErrors, ...[...this.running.values()].flatMap(errorLinesOf)];
  }

  /** Ignores the errors that a scenario has caused on purpose. */
  forgiveErrors(at: number): void {
    this.process(at).stderr.lines.length = 0;
  }

  connect(): QuorateClient {
    return connect({ ...this.access, timeouts: { callMs: 30_000 } });
  }

  /** A client of member `at` alone. */
  connectTo(at: number): QuorateClient {
    return connect({ ...this.access, endpoints: [this.endpoint(at)] });
  }

  /** A client of `member` alone, which closes with the cluster. */
  clientOf(member: MemberPlan, auth?: AuthOptions): QuorateClient {
    const client = connect({ ...accessTo([member]), auth });
    this.clients.push(client);
    return client;
  }

  /** Waits until a member of `among` reports that it leads, and returns it. */
  leader(among: readonly number[] = [...this.plans.keys()], timeoutMs = patienceMs): Promise<number> {
    const find = async () => among[(await Promise.all(among.map((at) => this.leads(at)))).indexOf(true)];
    return poll(find, { timeoutMs, pauseMs: leaderPollMs }, () => "no member reports that it leads");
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
    const metrics = await this.member(at)
      .get("/metrics", 1_000)
      .catch(() => undefined);
    return /^etcd_server_is_leader 1$/m.test(metrics?.body ?? "");
  }

  /** Kills all members, without a clean stop, and removes their environment and files. */
  async destroy(): Promise<void> {
    for (const client of this.clients) await client.close();
    await this.killAll();
    await Promise.all(this.guests.map((guest) => guest.kill()));
    await Promise.all(this.relays.map((relay) => relay.stop()));
    this.certificates?.close();
    try {
      await this.environment.remove?.();
    } finally {
      await this.layout.directory.remove();
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.destroy();
  }

  private member(at: number): RunningMember {
    return this.running.get(this.plan(at))!;
  }

  private binary(at: number): ServerBinary {
    return this.binaries.get(this.plan(at))!;
  }

  private spawn(
    binary: ServerBinary,
    member: MemberPlan,
    members: readonly MemberPlan[],
    startArgs: readonly string[],
    env: Variables,
  ): RunningMember {
    const { environment, options } = this;
    const args = [...memberArgs(binary, member, members), ...(options.extraArgs ?? []), ...startArgs];
    const [command, ...rest] = environment.command?.(member, binary.path, args) ?? [binary.path, ...args];
    return new RunningMember(member, new TestProcess(command!, rest, { env, cwd: environment.cwd }));
  }
}

function errorLinesOf(member: RunningMember): readonly string[] {
  return member.process.stderr.lines.filter((line) => errorLevel.test(line));
}
