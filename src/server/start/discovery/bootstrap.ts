/** Finds the members that the flags, DNS or a discovery service name, and asks them in either peer protocol. */

import { isTestedEtcd } from "../../../base/etcd/version.js";
import type { Logger } from "../../../base/logger.js";
import type { ClusterDirectory } from "../../../core/ports/peer-rpcs.js";
import type { Disk } from "../../../core/start/disk.js";
import type { MemberReport, Round } from "../../../core/start/next-step.js";
import type { PeerReport } from "../../../core/start/waiting.js";
import { LostStatus } from "../../../http2/client/client-call.js";
import { RpcStatus } from "../../../http2/rpc.js";
import { formatId } from "../../../member/cluster/ids.js";
import { type MemberIdentity, scaledWaitMs } from "../../../member/settings.js";
import type { InitialMember } from "../../../member/start/bootstrap.js";
import { describeByHttp } from "../../../net/etcd-peer/etcd-rpcs.js";
import { askAt } from "../../../net/peer/ask.js";
import { speaksOtherProtocol } from "../../../net/peer/refusal-status.js";
import { askProcess } from "../../../net/peer/waiting.js";
import { ConfigError, DiscoveryError } from "../../flags/config-error.js";
import type { ServerConfig } from "../../flags/server-config.js";
import { urlTexts } from "../../flags/urls.js";
import type { PeerDialers } from "../../network/peer-connector.js";
import { patientResolver } from "./host-resolver.js";
import { type InitialCluster, newClusterOf, parseInitialCluster } from "./initial-cluster.js";
import { matchMembers } from "./join.js";
import { findInitialCluster } from "./resolve.js";

interface BootstrapDeps extends Omit<PeerDialers, "connectAt"> {
  /** Ends the wait for host names that are not known yet. */
  readonly stopSignal: AbortSignal;
  readonly logger: Logger;
}

interface NewCluster extends MemberIdentity {
  readonly initialMembers: readonly InitialMember[];
  /** Peer URLs of the others. */
  readonly otherUrls: readonly string[];
}

/** Time for the others to say that this member has been there before, ms; etcd's. They may not have started yet. */
const knownTimeoutMs = 1_000;
/** Time for one member of a running cluster to answer a new one, ms; etcd's. */
export const joinTimeoutMs = 10_000;

export class Bootstrap {
  private founding: Promise<NewCluster> | undefined;

  constructor(
    private readonly config: ServerConfig,
    private readonly deps: BootstrapDeps,
  ) {}

  /** `StartPorts.hear` for the states new and existing. `urls`: from the data of a removed or forcing member. Errors: DiscoveryError. */
  async hear(
    disk: Disk,
    urls: readonly string[] | undefined,
    isEnough: (answers: readonly MemberReport[]) => boolean,
  ): Promise<Pick<Round, "answers" | "initial">> {
    try {
      if (urls || disk.kind !== "empty")
        return { answers: await this.askAll(urls ?? (await this.configuredUrls())) };
      if (this.config.bootstrap.state === "existing") return { answers: await this.askOneByOne(isEnough) };
      const { memberId, clusterId, otherUrls } = await this.found();
      const answers = await this.askAll(otherUrls, (url, error) => this.askWaiting(url, error));
      return { answers, initial: { memberId, clusterId } };
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error;
      // Damage is the more important error.
      if (disk.kind !== "empty") return { answers: [] };
      throw new DiscoveryError(error.message);
    }
  }

  /** See `SharedPorts.describeAt`. */
  describeAt(url: string): Promise<ClusterDirectory> {
    return this.ask(url, joinTimeoutMs);
  }

  /** The peer URLs of the others in the flags. */
  private async configuredUrls(): Promise<readonly string[]> {
    // To ask a discovery service again could count this member twice.
    if (this.config.bootstrap.discovery !== undefined) return [];
    const { cluster } = await this.initialCluster();
    return otherUrls(this.config.name, cluster);
  }

  /**
   * The founding members, if `own` is one of them. Undefined if it joined later: its log comes from the others. The flags may then
   * be wrong, because this is not the first start.
   */
  async initialMembers(own: MemberIdentity): Promise<readonly InitialMember[] | undefined> {
    const { state, initialCluster, token } = this.config.bootstrap;
    if (state === "existing") return undefined;
    if (state === "auto") {
      // The cluster id is random, but only initial members have ids that derive from the flags.
      const { initialMembers } = newClusterOf(parseInitialCluster(initialCluster), token);
      return initialMembers.some(({ id }) => id === own.memberId) ? initialMembers : undefined;
    }
    try {
      const { clusterId, memberId, initialMembers } = await this.found();
      return clusterId === own.clusterId && memberId === own.memberId ? initialMembers : undefined;
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error;
      const fields = { "cluster-id": formatId(own.clusterId), error: error.message };
      this.deps.logger.warn(
        "server/bootstrap",
        "the log is still empty; waiting for the other members",
        fields,
      );
      return undefined;
    }
  }

  /** `orElse`: asks again where no member has answered. */
  private async askAll(
    urls: readonly string[],
    orElse = (_url: string, error: unknown): Promise<PeerReport> => Promise.reject(error),
  ): Promise<readonly PeerReport[]> {
    const hear = (url: string) =>
      this.ask(url, knownTimeoutMs).then(
        (directory) => heardAt(url, directory),
        (error: unknown) => orElse(url, error),
      );
    return (await Promise.all(urls.map((url) => hear(url).catch(() => [])))).flat();
  }

  /** A process that has refused a call may wait beside backups which only it can see. A silent one is not asked twice. */
  private async askWaiting(url: string, refusal: unknown): Promise<PeerReport> {
    if (!(refusal instanceof RpcStatus) || refusal instanceof LostStatus) throw refusal;
    const timeoutMs = scaledWaitMs(knownTimeoutMs, this.config.member);
    const channel = await this.deps.connect(url, timeoutMs);
    const answer = await askProcess(channel, { timeoutMs, metadata: {} }, "").finally(() => channel.close());
    return { ...answer, at: { url }, name: undefined };
  }

  /** A silent member, or a host that DNS has forgotten, costs many seconds. So this asks and resolves no more than it must. */
  private async askOneByOne(isEnough: (answers: readonly MemberReport[]) => boolean) {
    const { name } = this.config;
    const { cluster, resolveHost } = await this.initialCluster();
    const answers: MemberReport[] = [];
    for (const url of otherUrls(name, cluster)) {
      const directory = await this.describeAt(url).catch((error: unknown) => {
        if (error instanceof ConfigError) throw error;
      });
      if (directory === undefined) continue;
      const heard = heardAt(url, directory);
      if (isEnough([heard])) return [heard];
      answers.push({ ...heard, match: await matchMembers(name, cluster, directory, resolveHost) });
      if (isEnough(answers)) break;
    }
    return answers;
  }

  /** Asks once only: a second answer of DNS could differ. */
  private found(): Promise<NewCluster> {
    this.founding ??= this.findInitialMembers();
    return this.founding;
  }

  private async findInitialMembers(): Promise<NewCluster> {
    const { name, bootstrap } = this.config;
    const { cluster } = await this.initialCluster();
    const { initialMembers, clusterId } = newClusterOf(cluster, bootstrap.token);
    const memberId = initialMembers.find((member) => member.name === name)!.id;
    return { memberId, clusterId, initialMembers, otherUrls: otherUrls(name, cluster) };
  }

  private async initialCluster() {
    const { logger, stopSignal } = this.deps;
    const resolveHost = patientResolver(stopSignal, logger);
    return { cluster: await findInitialCluster(this.config, resolveHost, logger), resolveHost };
  }

  private async ask(url: string, defaultMs: number): Promise<ClusterDirectory> {
    const timeoutMs = scaledWaitMs(defaultMs, this.config.member);
    const { connect, openRequest } = this.deps;
    try {
      return await askAt([url], "describe", undefined, { connect, metadata: {}, timeoutMs });
    } catch (error) {
      if (!speaksOtherProtocol(error)) throw error;
    }
    const { etcdRelease, ...directory } = await describeByHttp({ open: openRequest, url, timeoutMs });
    if (!this.config.untestedEtcd && !isTestedEtcd(etcdRelease)) {
      throw new ConfigError(
        `the member at ${url} runs etcd ${etcdRelease}, which was not tested with this release; --allow-untested-etcd joins it`,
      );
    }
    return directory;
  }
}

function heardAt(url: string, directory: ClusterDirectory): MemberReport {
  return { kind: "member", at: { url }, name: undefined, directory };
}

/** The peer URLs of all members but `name`, in sorted order. */
function otherUrls(name: string, cluster: InitialCluster): readonly string[] {
  return [...cluster].flatMap(([other, urls]) => (other === name ? [] : urlTexts(urls))).sort();
}
