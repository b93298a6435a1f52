/** Self-managed membership at a running member (--initial-cluster-state=auto): its commands, its report and its timers. */
import { StoreError } from "../../base/etcd/errors.js";
import { shell } from "../../base/printed-text.js";
import { quorumOf } from "../../base/quorum.js";
import type { Caller } from "../../core/auth/caller.js";
import { hasJoined } from "../../core/identity/origin.js";
import { countedMembers, sizeRefusal } from "../../core/lifecycle/size.js";
import { changeText } from "../../core/membership/lifecycle-record.js";
import type { PeerAnswers } from "../../core/ports/peer-rpcs.js";
import type { MembershipProblem, MembershipReport } from "../../gen/trouble.js";
import { askOthers } from "../ask-others.js";
import { planIntervalMs } from "../cluster/learner-plans.js";
import type { Lifecycle } from "../contract.js";
import { repeat } from "../repeat.js";
import { Joins } from "./joins.js";
import { LeaderUpkeep } from "./leader-upkeep.js";
import { type LifecycleDeps, type LifecycleOptions, logCaller, ManagedLog } from "./managed-log.js";
import { SizeFile } from "./size-file.js";

export interface MemberLifecycle extends Lifecycle {
  readonly answers: Pick<PeerAnswers, "join" | "sizeFile">;
  /** Starts the timers. Call the result to stop them. */
  start(): () => void;
}

export class SelfManagement implements MemberLifecycle {
  readonly answers: MemberLifecycle["answers"] = {
    join: (request) => this.joins.answer(request),
    sizeFile: () => this.file.size,
  };
  private readonly log: ManagedLog;
  private readonly file: SizeFile;
  private readonly joins: Joins;
  private readonly upkeep: LeaderUpkeep;
  private logged: readonly string[] = [];

  constructor(
    private readonly options: LifecycleOptions,
    private readonly deps: LifecycleDeps,
  ) {
    this.log = new ManagedLog(deps);
    this.file = new SizeFile(options, deps);
    this.joins = new Joins(options, { ...deps, log: this.log });
    this.upkeep = new LeaderUpkeep(options, { ...deps, log: this.log, file: this.file });
  }

  start(): () => void {
    // Apart, because a disk or a quorum can hold up each of the first two. No event tells of a change in a mounted file.
    const looks = [() => this.file.read(), () => this.upkeep.look(), () => this.observe()];
    const tasks = looks.map((look) => repeat(planIntervalMs, look, this.deps));
    return () => {
      for (const task of tasks) task.stop();
    };
  }

  async scale(size: number, caller: Caller): Promise<void> {
    await this.deps.requests.linearize(caller);
    const reason = sizeRefusal(size, this.log.view());
    if (reason !== undefined) throw refusal(reason);
    await this.log.write({ $case: "scale", value: size }, caller);
    this.deps.logger.info(logCaller, "set the cluster size", { size });
  }

  async force(dataId: string): Promise<void> {
    const { core, cluster, identity, peers, port, logger } = this.deps;
    const { name, memberId, heartbeatMs, electionTicks } = this.options;
    if (dataId !== identity.origin.dataId)
      throw refusal(`${name} has other data; run the command at the member that has printed it`);
    if (!this.hasData) throw refusal(`${name} has not received the data of its cluster`);
    const others = { memberId, members: cluster.members(), peers };
    const answers = await askOthers("vitals", undefined, heartbeatMs * electionTicks, others);
    if (!this.lacksQuorum) throw refusal(`${name} has a leader or reaches a quorum, so nothing needs force`);
    for (const { id, answer } of answers) {
      if (answer === "silent") continue;
      const other = core.state.membership.member(id)?.name;
      if (answer.hasLeader) throw refusal(`${other} still has a leader`);
      if (answer.applied > core.applied) throw refusal(`${other} has newer data; force that member instead`);
    }
    logger.warn(logCaller, "forcing a new cluster at an operator's command", { "data-id": dataId });
    port.force();
  }

  report(): MembershipReport {
    const { size, changes } = this.log.view().record;
    return {
      size,
      problems: this.problems(),
      changes: changes.map((change) => ({ atMs: change.atMs, text: changeText(change) })),
    };
  }

  private get hasData(): boolean {
    return this.deps.identity.data !== "empty" && this.deps.cluster.members().some(hasJoined);
  }

  private get lacksQuorum(): boolean {
    const { core, cluster } = this.deps;
    const { voters, votersOutgoing } = core.state.confState;
    const isShort = (ids: typeof voters): boolean =>
      ids.length > 0 && ids.filter((id) => cluster.about(id).isActive).length < quorumOf(ids.length);
    return cluster.isWithoutLeader && (isShort(voters) || isShort(votersOutgoing));
  }

  private problems(): MembershipProblem[] {
    const waits = [...this.joins.waiting(), ...this.upkeep.waits, this.file.problem ?? []].flat();
    return [
      ...this.quorumProblems(),
      ...waits.map((text) => ({ text, advice: "The cluster continues by itself when that has changed" })),
      ...this.sizeProblems(),
    ];
  }

  private quorumProblems(): readonly MembershipProblem[] {
    if (!this.lacksQuorum || !this.hasData) return [];
    const { core, identity } = this.deps;
    const { name, memberId } = this.options;
    const endpoints = core.state.membership.member(memberId)?.clientUrls.join() ?? "";
    const command = `quorate member force ${identity.origin.dataId}${endpoints && shell` --endpoints=${endpoints}`}`;
    const text = `${name} has data up to revision ${core.state.mvcc.revision}, but reaches no quorum`;
    const who = core.state.auth.enabled ? " (as root: --user works without a quorum)" : "";
    const advice = `Start the other members. Only if their data are lost for good, continue without the writes that ${name} lacks${who}: ${command}`;
    return [{ text, advice }];
  }

  private sizeProblems(): readonly MembershipProblem[] {
    const view = this.log.view();
    const { size, isShrinking } = view.record;
    const count = countedMembers(view).length;
    if (count === size || isShrinking || this.deps.cluster.leader !== this.options.memberId) return [];
    const remedy = count < size ? "Start the missing members, which join by themselves" : "Remove members";
    const text = `The cluster's size is ${size}, but its member count is ${count}`;
    return [{ text, advice: `${remedy}, or change the size: quorate member scale N` }];
  }

  private observe(): void {
    this.log.noteReleases();
    const problems = this.problems();
    for (const { text, advice } of problems)
      if (!this.logged.includes(text)) this.deps.logger.warn(logCaller, text, { advice });
    this.logged = problems.map(({ text }) => text);
  }
}

export function refusal(reason: string): StoreError {
  return new StoreError({ code: "Other", status: "FailedPrecondition", text: `etcdserver: ${reason}` });
}
