/**
 * The version that the cluster works at (membership/cluster-version.ts), and its downgrade. The leader raises or lowers it
 * through the log. It asks the other members only while something can change.
 */

import { StoreError, storeError } from "../../base/etcd/errors.js";
import { oldestClusterVersion } from "../../base/etcd/version.js";
import { RequestField } from "../../core/apply/raft-request.js";
import { type Caller, ownServer } from "../../core/auth/caller.js";
import {
  nextClusterVersion,
  offeredVersion,
  readClusterVersion,
  versionBelow,
} from "../../core/membership/cluster-version.js";
import type { Membership } from "../../core/membership/membership.js";
import { ClusterVersionSetRequest, DowngradeInfoSetRequest } from "../../gen/membership.js";
import type { PartContext } from "../context.js";
import type { Versions } from "../contract.js";
import type { MemberRequests } from "../requests/requests.js";
import { type Settings, scaledWaitMs, type Timers } from "../settings.js";
import { askOthers } from "./ask-others.js";

const caller = "member/cluster-versions";
/** The same interval as in etcd. */
export const versionIntervalMs = 4_000;
const answerMsMax = 1_000;

export class ClusterVersions implements Versions {
  private announced: string | undefined;

  constructor(
    private readonly options: Settings<"memberId" | "clusterVersion"> & Timers,
    private readonly deps: PartContext<"core" | "peers" | "logger"> & { readonly requests: MemberRequests },
  ) {}

  async validateDowngrade(target: string, caller: Caller): Promise<string> {
    const wanted = readClusterVersion(target);
    if (wanted === undefined) throw storeError("WrongDowngradeVersionFormat");
    await this.deps.requests.linearize(caller);
    const current = this.current();
    if (wanted !== versionBelow(current)) throw storeError("InvalidDowngradeTargetVersion");
    if (this.membership.downgradeTarget !== undefined) throw storeError("DowngradeInProcess");
    return current;
  }

  async enableDowngrade(target: string, caller: Caller): Promise<string> {
    await this.validateDowngrade(target, caller);
    const releases = await this.releases();
    if (releases.includes("silent")) throw storeError("Unhealthy");
    await this.setDowngrade(readClusterVersion(target), caller);
    return this.current();
  }

  async cancelDowngrade(caller: Caller): Promise<string> {
    await this.deps.requests.linearize(caller);
    if (this.membership.downgradeTarget !== undefined) await this.setDowngrade(undefined, caller);
    return this.current();
  }

  /** Call it every `versionIntervalMs`, but not while an earlier call is under way. */
  async look(): Promise<void> {
    this.announce();
    const { clusterVersion, downgradeTarget } = this.membership;
    const isSettled = clusterVersion === this.options.clusterVersion && downgradeTarget === undefined;
    // The first leader of our own members sets the first version (start/publisher.ts).
    const current = clusterVersion ?? (this.membership.hasEtcd ? oldestClusterVersion : undefined);
    if (!isSettled && current !== undefined) await this.lead(() => this.decide(current));
  }

  /**
   * Ends a downgrade when all members have its target release. Call it every --downgrade-check-time, but not while an earlier call is under
   * way.
   */
  async endDowngrade(): Promise<void> {
    const { downgradeTarget } = this.membership;
    if (downgradeTarget !== undefined) await this.lead(() => this.endIfComplete(downgradeTarget));
  }

  /** Calls `act` if this member leads. */
  private async lead(act: () => Promise<void>): Promise<void> {
    if (this.deps.core.raft.state.role !== "leader") return;
    try {
      await act();
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      this.deps.logger.warn(caller, "failed to update cluster version", { error: error.message });
    }
  }

  private get membership(): Membership {
    return this.deps.core.state.membership;
  }

  /** Errors: ClusterVersionUnavailable. */
  private current(): string {
    const { clusterVersion } = this.membership;
    if (clusterVersion === undefined) throw storeError("ClusterVersionUnavailable");
    return clusterVersion;
  }

  private async decide(current: string): Promise<void> {
    const { requests, logger } = this.deps;
    const releases = await this.releases();
    if (releases.includes("silent")) return;
    const { downgradeTarget } = this.membership;
    const next = nextClusterVersion({ current, releases, downgradeTarget });
    if (next !== undefined) {
      const body = ClusterVersionSetRequest.encode({ ver: next }).finish();
      await requests.propose(RequestField.ClusterVersionSet, body, ownServer);
      logger.info(caller, "updated cluster version", { from: current, to: next });
    }
  }

  private async endIfComplete(target: string): Promise<void> {
    const releases = await this.releases();
    if (releases.some((release) => release !== target)) return;
    this.deps.logger.info(caller, "the cluster has been downgraded", { "cluster-version": target });
    await this.setDowngrade(undefined, ownServer);
  }

  private async setDowngrade(target: string | undefined, caller: Caller): Promise<void> {
    const body = DowngradeInfoSetRequest.encode({
      enabled: target !== undefined,
      ver: target ?? "",
    }).finish();
    await this.deps.requests.propose(RequestField.DowngradeInfoSet, body, caller);
  }

  /** The releases of all members, this one first. "silent": the member did not answer. */
  private async releases(): Promise<readonly string[]> {
    const { memberId } = this.options;
    const others = { memberId, members: this.membership.members(), peers: this.deps.peers };
    const heard = await askOthers("describe", undefined, scaledWaitMs(answerMsMax, this.options), others);
    const own = offeredVersion(this.options.clusterVersion, this.membership);
    return [own, ...heard.map(({ answer }) => (answer === "silent" ? answer : answer.release))];
  }

  /** Operators wait for this line, as in etcd. */
  private announce(): void {
    const { clusterVersion, downgradeTarget } = this.membership;
    const ready = downgradeTarget === clusterVersion ? downgradeTarget : undefined;
    if (ready === this.announced) return;
    this.announced = ready;
    if (ready === undefined) return;
    const fields = { "target-version": ready, "server-version": this.options.clusterVersion };
    this.deps.logger.info(caller, "The server is ready to downgrade", fields);
  }
}
