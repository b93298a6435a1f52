/**
 * What a member without data does first: it finds out who it is. It forms a new cluster with the members that the flags,
 * DNS or a discovery service name, or it joins a running one.
 */

import { isTestedEtcd } from "../../base/etcd/version.js";
import type { Logger } from "../../base/logger.js";
import type { ClusterDirectory } from "../../core/ports/peer-rpcs.js";
import { formatId } from "../../member/ids.js";
import { type MemberIdentity, stretched } from "../../member/settings.js";
import type { InitialMember } from "../../member/start/bootstrap.js";
import { describeByHttp } from "../../net/etcd-peer/etcd-rpcs.js";
import { askAt } from "../../net/peer/ask.js";
import { speaksOtherProtocol } from "../../net/peer/refusal-status.js";
import { ConfigError, DiscoveryError } from "../flags/config-error.js";
import type { ServerConfig } from "../flags/server-config.js";
import type { PeerDialers } from "../network/peer-connector.js";
import { patientResolver } from "./host-resolver.js";
import { foundingOf, parseInitialCluster } from "./initial-cluster.js";
import { type AskDirectory, askAll, identityOfEmpty, joinCluster, otherUrls } from "./join.js";
import { findInitialCluster } from "./resolve.js";
import { findSuccessor, type Predecessor, type Successor } from "./successor.js";

export interface BootstrapDeps extends Omit<PeerDialers, "connectAt"> {
  /** Ends the wait for host names that are not known yet. */
  readonly stopSignal: AbortSignal;
  readonly logger: Logger;
}

interface Founding extends MemberIdentity {
  readonly initialMembers: readonly InitialMember[];
  /** Peer URLs of the others. */
  readonly otherUrls: readonly string[];
}

/** Time for the others to say that this member has been there before, ms; etcd's. They may not have started yet. */
const knownTimeoutMs = 1_000;
/** Time for one member of a running cluster to answer a new one, ms; etcd's. */
export const joinTimeoutMs = 10_000;

/** Who a member without a log is. `dataId`: if it has told the others one. */
export type NewIdentity = MemberIdentity & { readonly dataId?: string };

/** A self-managed member has no log, and must wait to bootstrap or join (auto/start-managed.ts). */
export class NoIdentity extends Error {}

export class Bootstrap {
  private founding: Promise<Founding> | undefined;

  constructor(
    private readonly config: ServerConfig,
    private readonly deps: BootstrapDeps,
    /** The member as which a removed one comes back (successor.ts). */
    private readonly comesAs?: NewIdentity,
  ) {}

  /** Which member of which cluster this is, for a member without a log. Throws DiscoveryError or NoIdentity. */
  async identity(): Promise<NewIdentity> {
    if (this.comesAs !== undefined) return this.comesAs;
    if (this.config.bootstrap.state === "auto") throw new NoIdentity();
    try {
      if (this.config.bootstrap.state === "existing") return await this.join();
      const { memberId, clusterId, otherUrls } = await this.found();
      const own = { memberId, clusterId };
      const answers = await askAll(otherUrls, this.asker(knownTimeoutMs));
      const { name, advertisePeerUrls: peerUrls } = this.config;
      return identityOfEmpty({ name, own, peerUrls }, answers);
    } catch (error) {
      throw error instanceof ConfigError ? new DiscoveryError(error.message) : error;
    }
  }

  /** The learner that `member repair` has added in place of this member, if the members at `urls` know one. */
  async successor(
    predecessor: Omit<Predecessor, "peerUrls">,
    urls: readonly string[],
  ): Promise<Successor | undefined> {
    const answers = await askAll(urls, this.asker(knownTimeoutMs));
    return findSuccessor({ ...predecessor, peerUrls: this.config.advertisePeerUrls }, answers);
  }

  /** As `Surroundings.describeAt`. */
  describeAt(url: string): Promise<ClusterDirectory> {
    return this.asker(joinTimeoutMs)(url);
  }

  /** The peer URLs of the others in the flags. */
  async configuredUrls(): Promise<readonly string[]> {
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
      const { initialMembers } = foundingOf(parseInitialCluster(initialCluster), token);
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

  private async join(): Promise<MemberIdentity> {
    const { cluster, resolveHost } = await this.initialCluster();
    return joinCluster(this.config.name, cluster, { ask: this.asker(joinTimeoutMs), resolveHost });
  }

  /** Asks once only: a second answer of DNS could differ. */
  private found(): Promise<Founding> {
    this.founding ??= this.findInitialMembers();
    return this.founding;
  }

  private async findInitialMembers(): Promise<Founding> {
    const { name, bootstrap } = this.config;
    const { cluster } = await this.initialCluster();
    const { initialMembers, clusterId } = foundingOf(cluster, bootstrap.token);
    const memberId = initialMembers.find((member) => member.name === name)!.id;
    return { memberId, clusterId, initialMembers, otherUrls: otherUrls(name, cluster) };
  }

  private async initialCluster() {
    const { logger, stopSignal } = this.deps;
    const resolveHost = patientResolver(stopSignal, logger);
    return { cluster: await findInitialCluster(this.config, resolveHost, logger), resolveHost };
  }

  private asker(defaultMs: number): AskDirectory {
    const timeoutMs = stretched(defaultMs, this.config.member);
    const { connect, openRequest } = this.deps;
    return async (url) => {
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
    };
  }
}
