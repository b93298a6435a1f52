/** What the leader of a self-managed cluster does unasked: it gathers the findings for `upkeepSteps`, and carries those out. */
import type { Index, MemberId } from "../../base/brand.js";
import { type Caller, ownServer } from "../../core/auth/caller.js";
import type { MemberRecord } from "../../core/membership/member-record.js";
import { changeText } from "../../core/membership/self-managed-record.js";
import {
  learnerStallMs,
  surplusOf,
  type UpkeepStep,
  upkeepSteps,
} from "../../core/self-managed/leader-steps.js";
import { isAutomatic, type ManagedCluster } from "../../core/self-managed/size.js";
import { foundingTerm } from "../start/bootstrap.js";
import {
  failureReason,
  type ManagedLog,
  type SelfManagedDeps,
  type SelfManagedOptions,
} from "./managed-log.js";
import type { SizeFile } from "./size-file.js";

export class LeaderUpkeep {
  /** What the last look has left undone, and why. */
  waits: readonly string[] = [];
  private learner: { readonly id: MemberId; readonly match: Index; readonly sinceMs: number } | undefined;
  /** A new cluster logs its size at once. One that has switched to `auto` does so with its first change; until then its size follows its voters. */
  private readonly isNewCluster: boolean;

  constructor(
    private readonly options: SelfManagedOptions,
    private readonly deps: SelfManagedDeps & { readonly log: ManagedLog; readonly file: SizeFile },
  ) {
    this.isNewCluster = deps.core.raft.state.term === foundingTerm;
  }

  async look(): Promise<void> {
    const { core, cluster, log } = this.deps;
    const waits: string[] = [];
    if (core.raft.state.role !== "leader" || cluster.isCutOff) this.learner = undefined;
    else {
      if (this.isNewCluster && core.state.membership.selfManaged === undefined)
        await log.write(undefined, ownServer).catch(failureReason);
      const fileSize = await this.newFileSize(waits);
      if (this.steps(fileSize).length > 0)
        await log
          .asLeader(this.options.requestTimeoutMs, (caller) =>
            this.takeFirst(this.steps(fileSize), waits, caller),
          )
          .catch((error: unknown) => waits.push(`automatic changes wait: ${failureReason(error)}`));
    }
    this.waits = waits;
  }

  private async newFileSize(waits: string[]): Promise<number | undefined> {
    const { file, log, cluster } = this.deps;
    const { size } = file;
    if (size === 0 || size === log.view().record.fileSize || cluster.isCutOff) return undefined;
    const dissenters = await file.dissenters(size);
    if (dissenters.length === 0) return size;
    waits.push(`the size ${size} is not yet in the --cluster-size-file of ${dissenters.join(", ")}`);
    return undefined;
  }

  private steps(fileSize: number | undefined): readonly UpkeepStep[] {
    const view = this.deps.log.view();
    const corrupt = this.deps.core.state.alarms.list("CORRUPT").map(({ memberId }) => memberId);
    return upkeepSteps(view, { fileSize, corrupt, stalled: this.stalledLearner(view) });
  }

  private async takeFirst(steps: readonly UpkeepStep[], waits: string[], caller: Caller): Promise<void> {
    const { log, cluster } = this.deps;
    const view = log.view();
    waits.push(...steps.flatMap((step) => (step.kind === "wait" ? [step.reason] : [])));
    const step = steps.find((one) => one.kind !== "wait");
    if (step === undefined) return;
    if (step.kind === "shrunk") return log.write({ $case: "shrunk", value: view.record.size }, caller);
    // The next leader decides about this member.
    if (step.change.member === this.options.memberId)
      return cluster.handOver((id) => !surplusOf(view).some((member) => member.id === id));
    await log
      .carryOut(step.change, caller)
      .catch((error: unknown) => waits.push(`not yet ${changeText(step.change)}: ${failureReason(error)}`));
  }

  private stalledLearner(view: ManagedCluster): MemberRecord | undefined {
    const { core, clock } = this.deps;
    const { tracker, log } = core.raft.state;
    const learner = view.members.find((member) => isAutomatic(member, view));
    const progress = learner && tracker.progress.get(learner.id);
    if (learner === undefined || progress === undefined) return undefined;
    const [{ id }, { match, state }, nowMs] = [learner, progress, clock.monotonicMs()];
    const isInSync = view.isReachable(id) && match >= log.committed;
    if (this.learner?.id !== id || this.learner.match !== match || isInSync)
      this.learner = { id, match, sinceMs: nowMs };
    const isReceiving = view.isReachable(id) && state === "snapshot";
    return !isReceiving && nowMs - this.learner.sinceMs >= learnerStallMs ? learner : undefined;
  }
}
