/**
 * Writes the member's name and client URLs into the log, and the cluster's version where it has none. Repeats that
 * until the log has both.
 */

import { StoreError } from "../../base/etcd/errors.js";
import { sleepAt } from "../../base/etcd/failpoint.js";
import { RequestField } from "../../core/apply/raft-request.js";
import { ownServer } from "../../core/auth/caller.js";
import type { Membership } from "../../core/membership/membership.js";
import { ClusterMemberAttrSetRequest, ClusterVersionSetRequest } from "../../gen/membership.js";
import type { PartContext } from "../context.js";
import type { MemberRequests } from "../requests/requests.js";
import type { Settings } from "../settings.js";
import { pause } from "../timers/pause.js";

const caller = "member/publisher";
/** Pause after a failure. A member with too many requests refuses the next one at once. */
const retryMs = 100;

export class Publisher {
  /** What this member advertises, also while the log lacks it. Undefined before `run`. */
  clientUrls: readonly string[] | undefined;
  private stopped = false;

  constructor(
    private readonly options: Settings<"memberId" | "name" | "clusterVersion">,
    private readonly deps: PartContext<"core" | "peers" | "clock" | "logger"> & {
      readonly requests: MemberRequests;
    },
  ) {}

  /** Resolves when the name and the URLs stand in the log, or after `stop`. */
  async run(clientUrls: readonly string[]): Promise<void> {
    this.clientUrls = clientUrls;
    await sleepAt("beforePublishing");
    await this.until(
      () => this.isPublished(clientUrls),
      () => this.publish(clientUrls),
    );
  }

  /** Resolves when the cluster has a version, or after `stop`. */
  async runForVersion(): Promise<void> {
    await this.until(
      () => this.membership.clusterVersion !== undefined,
      () => (this.setsVersion() ? this.setVersion() : pause(this.deps.clock, retryMs)),
    );
  }

  stop(): void {
    this.stopped = true;
  }

  private async until(done: () => boolean, attempt: () => Promise<void>): Promise<void> {
    while (!this.stopped) {
      try {
        // Waits for a leader, and for everything that it has committed.
        await this.deps.requests.linearize(ownServer);
        if (done()) return;
        await attempt();
      } catch (error) {
        if (!(error instanceof StoreError)) throw error;
        if (this.stopped) return;
        this.deps.logger.warn(caller, "failed to publish local member; retrying", { error: error.message });
        await pause(this.deps.clock, retryMs);
      }
    }
  }

  private isPublished(clientUrls: readonly string[]): boolean {
    const own = this.membership.member(this.options.memberId);
    return own?.name === this.options.name && own.clientUrls.join() === clientUrls.join();
  }

  private async publish(clientUrls: readonly string[]): Promise<void> {
    const { memberId, name } = this.options;
    const body = ClusterMemberAttrSetRequest.encode({
      memberID: memberId,
      memberAttributes: { name, clientUrls: [...clientUrls] },
    }).finish();
    await this.deps.requests.propose(RequestField.ClusterMemberAttrSet, body, ownServer);
    this.deps.logger.info(caller, "published local member to cluster through raft", {
      "local-member-id": memberId.toString(16),
    });
  }

  /**
   * Only the leader knows the versions of all members. Another member could set one at which some of them must stop. With etcd members,
   * the releases of all decide (cluster-versions.ts).
   */
  private setsVersion(): boolean {
    const { core, peers } = this.deps;
    return (
      core.raft.state.role === "leader" &&
      !this.membership.members().some(({ id }) => peers.about(id).program === "etcd")
    );
  }

  private get membership(): Membership {
    return this.deps.core.state.membership;
  }

  private async setVersion(): Promise<void> {
    const { clusterVersion } = this.options;
    const body = ClusterVersionSetRequest.encode({ ver: clusterVersion }).finish();
    await this.deps.requests.propose(RequestField.ClusterVersionSet, body, ownServer);
    this.deps.logger.info(caller, "set cluster version", { "cluster-version": clusterVersion });
  }
}
