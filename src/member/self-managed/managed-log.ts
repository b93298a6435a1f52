/**
 * Reads and writes what the log says about self-managed membership. Each automatic change is logged before it is made. So it is in the
 * audit log, and is refused while a member runs etcd.
 */
import { isStoreError, StoreError, storeError } from "../../base/etcd/errors.js";
import { ownRequest } from "../../core/apply/own-requests.js";
import { RequestField } from "../../core/apply/raft-request.js";
import type { Caller } from "../../core/auth/caller.js";
import { requireOwnProgram } from "../../core/membership/own-program.js";
import { changeText, firstRecord } from "../../core/membership/self-managed-record.js";
import type { SelfManagedPort } from "../../core/ports/self-managed.js";
import { memberChangeOf } from "../../core/self-managed/leader-steps.js";
import type { ManagedCluster } from "../../core/self-managed/size.js";
import { type AutomaticChange, LifecycleEntry } from "../../gen/lifecycle.js";
import type { ChangeDecisions } from "../cluster/change-decisions.js";
import type { ClusterControl } from "../cluster/cluster-control.js";
import type { ClusterIdentity } from "../cluster/cluster-identity.js";
import type { PartContext } from "../context.js";
import type { MemberRequests } from "../requests/requests.js";
import type { Settings, Timers } from "../settings.js";

export type SelfManagedOptions = Settings<"clusterId" | "memberId" | "name" | "requestTimeoutMs"> & Timers;

export interface SelfManagedDeps extends PartContext<"core" | "peers" | "clock" | "logger" | "fail"> {
  readonly reachability: { readonly hasOtherScheme: boolean };
  readonly publisher: { readonly clientUrls: readonly string[] | undefined };
  readonly port: SelfManagedPort;
  readonly cluster: ClusterControl;
  readonly identity: ClusterIdentity;
  readonly decisions: ChangeDecisions;
  readonly requests: MemberRequests;
}

export const logCaller = "member/lifecycle";

export class ManagedLog {
  constructor(private readonly deps: SelfManagedDeps) {}

  view(): ManagedCluster {
    const { core, port, peers, clock } = this.deps;
    const { membership, confState } = core.state;
    const { initialMembers } = port;
    const size = Math.max(initialMembers.length, confState.voters.length);
    return {
      members: membership.members(),
      plans: membership.plans,
      excluded: membership.excluded,
      record: membership.selfManaged ?? firstRecord(size, initialMembers.length),
      initialMembers,
      nowMs: clock.nowMs(),
      isReachable: (id) => peers.about(id).isActive,
    };
  }

  /** Errors: as `write` would give them while a member runs etcd. */
  checkPrograms(): void {
    requireOwnProgram(this.deps.core.state.membership, ownRequest(RequestField.Lifecycle)!.subject);
  }

  /** Errors: those of `propose`. */
  async write(step: LifecycleEntry["step"], caller: Caller): Promise<void> {
    const { size: firstSize, fileSize: firstFileSize } = this.view().record;
    const body = LifecycleEntry.encode({ firstSize, firstFileSize, step }).finish();
    await this.deps.requests.propose(RequestField.Lifecycle, body, caller);
  }

  /** Calls `act` with the newest state, between other changes of the members. Errors: NotLeader, and those of `serialized`. */
  asLeader<Result>(timeoutMs: number, act: (caller: Caller) => Promise<Result>): Promise<Result> {
    const { decisions, requests, identity, core } = this.deps;
    return decisions.serialized(timeoutMs, async (caller) => {
      await requests.linearize(caller);
      if (core.raft.state.role !== "leader") throw storeError("NotLeader");
      identity.checkServing();
      return act(caller);
    });
  }

  /** Call it only within `asLeader`. Errors: NotLeader, and those of `decideNext`. */
  async carryOut(automatic: AutomaticChange, caller: Caller): Promise<void> {
    const { decisions, logger } = this.deps;
    const change = memberChangeOf(automatic);
    if (change !== undefined) await decisions.checkAutomatic(change);
    await this.write({ $case: "change", value: automatic }, caller);
    logger.info(logCaller, "changing the membership automatically", { change: changeText(automatic) });
    if (change === undefined) return;
    const decision = await decisions.decideNext({ change, isRepeated: false }, caller);
    if (decision === "notLeader") throw storeError("NotLeader");
  }
}

/** Why a step has failed, for an operator. Throws an error that is no StoreError. */
export function failureReason(error: unknown): string {
  if (!(error instanceof StoreError)) throw error;
  const text = error.shown[1].replace(/^etcdserver: /, "");
  if (isStoreError(error, "Unhealthy")) return "too few voters have been connected to each other for 5 s";
  return isStoreError(error, "TooManyLearners")
    ? "there would be too many learners; see --max-learners"
    : text;
}
