/** The plan of a cluster, and the flags and the process of one member. process-cluster.ts runs whole clusters. */
import { join } from "node:path";
import { type MemberTlsFiles, type TlsFiles, writeTlsFiles } from "../certificates/certificates.js";
import { type HttpAnswer, httpGet } from "../clients/http-get.js";
import { freePorts } from "../network/ports.js";
import { patienceMs } from "../patience.js";
import { makeTempDir, type TempDir } from "../temp-dir.js";
import { type ProcessExit, TestProcess } from "./child-process.js";
import { isAtLeast, type ServerBinary } from "./server-binary.js";

const healthPollMs = 20;
const stopGraceMs = 10_000;

/** Settings of one member. */
export interface MemberPlan {
  readonly name: string;
  readonly dataDir: string;
  readonly clientPort: number;
  /** Port on which it listens for the other members. */
  readonly peerPort: number;
  /** Port to which the other members connect. It differs from `peerPort` when there is a relay between them. */
  readonly advertisedPeerPort: number;
  /** Absent: plain TCP. Present: TLS for clients and between members; both must have a certificate. */
  readonly tls?: MemberTlsFiles;
  /** With TLS, clients need no certificate. */
  readonly anyClient?: boolean;
}

/** Names, ports and directories of the members of a cluster that is not running yet. */
export interface ClusterPlan {
  readonly members: readonly MemberPlan[];
  /** Undefined without TLS. All members use the same files. */
  readonly tls: TlsFiles | undefined;
  readonly directory: TempDir;
}

interface PlanOptions {
  readonly withTls: boolean;
  readonly anyClient?: boolean;
  readonly behindRelays?: boolean;
  readonly directory?: TempDir | undefined;
}

export async function planCluster(
  count: number,
  options: PlanOptions = { withTls: false },
): Promise<ClusterPlan & AsyncDisposable> {
  const directory = options.directory ?? (await makeTempDir("cluster"));
  const tls = options.withTls ? await writeTlsFiles(directory.path) : undefined;
  const ports = await freePorts(3 * count);
  const members = Array.from({ length: count }, (_, index) => ({
    name: `m${index + 1}`,
    dataDir: join(directory.path, `m${index + 1}`),
    clientPort: ports[3 * index]!,
    peerPort: ports[3 * index + 1]!,
    advertisedPeerPort: ports[3 * index + (options.behindRelays ? 2 : 1)]!,
    ...(tls === undefined ? {} : { tls }),
    ...(options.anyClient ? { anyClient: true } : {}),
  }));
  return { members, tls, directory, [Symbol.asyncDispose]: directory.remove };
}

export function clientEndpoint(member: MemberPlan): string {
  return `127.0.0.1:${member.clientPort}`;
}

function scheme(member: MemberPlan): "http" | "https" {
  return member.tls === undefined ? "http" : "https";
}

export function clientUrl(member: MemberPlan): string {
  return `${scheme(member)}://${clientEndpoint(member)}`;
}

/** Where the other members reach it. */
export function advertisedPeerUrl(member: MemberPlan): string {
  return `${scheme(member)}://127.0.0.1:${member.advertisedPeerPort}`;
}

/** Flags for TLS. Clients and peers get the same server certificate. */
function tlsArgs(tls: MemberTlsFiles, anyClient: boolean): readonly string[] {
  const own = (prefix: "" | "peer-"): readonly string[] => [
    ...[`--${prefix}cert-file`, tls.server.cert],
    ...[`--${prefix}key-file`, tls.server.key],
  ];
  const others = (prefix: "" | "peer-"): readonly string[] => [
    ...[`--${prefix}trusted-ca-file`, tls.ca],
    `--${prefix}client-cert-auth`,
  ];
  return [...own(""), ...(anyClient ? [] : others("")), ...own("peer-"), ...others("peer-")];
}

/** Command line that starts `member` in a new cluster of `members`. */
export function memberArgs(
  binary: ServerBinary,
  member: MemberPlan,
  members: readonly MemberPlan[],
): readonly string[] {
  const client = clientUrl(member);
  const args = [
    ...["--name", member.name],
    ...["--data-dir", member.dataDir],
    ...["--listen-client-urls", client],
    ...["--advertise-client-urls", client],
    ...["--listen-peer-urls", `${scheme(member)}://127.0.0.1:${member.peerPort}`],
    ...["--initial-advertise-peer-urls", advertisedPeerUrl(member)],
    ...["--initial-cluster", members.map((of) => `${of.name}=${advertisedPeerUrl(of)}`).join(",")],
    ...["--initial-cluster-state", "new"],
    ...(member.tls === undefined ? [] : tlsArgs(member.tls, member.anyClient === true)),
  ];
  // Before 3.5, etcd logged JSON only with this flag.
  return isAtLeast(binary.version, 3, 5) ? args : [...args, "--logger", "zap"];
}

/** The flags of `snapshot restore` for a cluster of `member` alone, at exactly the restored revision. */
export function restoreFlagsOf(member: MemberPlan): readonly string[] {
  const peerUrl = advertisedPeerUrl(member);
  return [
    "--bump-revision=0",
    `--name=${member.name}`,
    `--data-dir=${member.dataDir}`,
    `--initial-cluster=${member.name}=${peerUrl}`,
    `--initial-advertise-peer-urls=${peerUrl}`,
  ];
}

export class RunningMember implements AsyncDisposable {
  constructor(
    readonly plan: MemberPlan,
    readonly process: TestProcess,
  ) {}

  get endpoint(): string {
    return clientEndpoint(this.plan);
  }

  url(path: string): string {
    return `${clientUrl(this.plan)}${path}`;
  }

  /** Sends one GET to the member's client address, with a client certificate if it uses TLS. */
  get(path: string, timeoutMs?: number): Promise<HttpAnswer> {
    return httpGet(this.url(path), timeoutMs, this.plan.tls);
  }

  /** Resolves when /health reports success, which needs a linearizable read. Rejects if the process ends earlier. */
  healthy(timeoutMs = patienceMs): Promise<void> {
    return this.answers("/health", timeoutMs);
  }

  /** The same for a member of a cluster that may be a standby. */
  ready(timeoutMs = patienceMs): Promise<void> {
    return this.answers("/readyz?exclude=takes_writes", timeoutMs);
  }

  private async answers(path: string, timeoutMs: number): Promise<void> {
    const deadline = Date.now() + timeoutMs;
    while (this.process.running && Date.now() < deadline) {
      const answer = await this.get(path).catch(() => undefined);
      if (answer?.status === 200) return;
      await new Promise((resolve) => setTimeout(resolve, healthPollMs));
    }
    const why = this.process.running ? `is not healthy after ${timeoutMs} ms` : "ended before it was healthy";
    throw new Error(`${this.plan.name} ${why}:\n${this.process.stderr.tail(40)}`);
  }

  stop(): Promise<ProcessExit> {
    return this.process.stop(stopGraceMs);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.process.kill();
  }
}

export function startMember(
  binary: ServerBinary,
  member: MemberPlan,
  options: { readonly members: readonly MemberPlan[]; readonly extraArgs: readonly string[] },
): RunningMember {
  const args = [...memberArgs(binary, member, options.members), ...options.extraArgs];
  return new RunningMember(member, new TestProcess(binary.path, args));
}
