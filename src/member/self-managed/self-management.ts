/** Self-managed membership at a running member (--initial-cluster-state=auto): its commands, its report and its timers. */
import { StoreError } from "../../base/etcd/errors.js";
import { quorumOf } from "../../base/quorum.js";
import type { Caller } from "../../core/auth/caller.js";
import { forceCommand } from "../../core/identity/conflicts.js";
import { hasJoined, sharesUrl } from "../../core/identity/origin.js";
import type { MemberChange } from "../../core/membership/change.js";
import { type MemberRecord, votersOf } from "../../core/membership/member-record.js";
import { changeText } from "../../core/membership/self-managed-record.js";
import type { PeerAnswers } from "../../core/ports/peer-rpcs.js";
import { type Blocker, blockerAdvice } from "../../core/self-managed/blockers.js";
import {
  changeRefusal,
  countedMembers,
  isAtInitialUrl,
  relistAdvice,
  sizeRefusal,
} from "../../core/self-managed/size.js";
import type { MembershipProblem, MembershipReport, SharedFlags } from "../../gen/trouble.js";
import { askOthers } from "../cluster/ask-others.js";
import { planIntervalMs } from "../cluster/learner-plans.js";
import { canBeAlone } from "../start/lone-log.js";
import { repeat } from "../timers/repeat.js";
import type { SelfManaged } from "./contract.js";
import { Joins } from "./joins.js";
import { LeaderUpkeep } from "./leader-upkeep.js";
import { logCaller, ManagedLog, type SelfManagedDeps, type SelfManagedOptions } from "./managed-log.js";
import { RebuildForecast } from "./rebuild-forecast.js";
import { SizeFile } from "./size-file.js";
import { urlsAfterMove } from "./stored-urls.js";

export interface SelfManagedPart extends SelfManaged {
  readonly answers: Pick<PeerAnswers, "join" | "sizeFile" | "joinFlags">;
  /** What would stop this member from rebuilding another one. */
  readonly blockers: readonly Blocker[];
  /** Checks an operator's change. Errors: FailedPrecondition if it breaks a rule of self-managed membership; those of `linearize`. */
  checkChange(change: MemberChange, caller: Caller): Promise<void>;
  /** Starts the timers. Call the result to stop them. */
  start(): () => void;
}

const removedAdvice =
  "Start the other members that have data. This one cannot continue alone, because its log removes it, or has not added it yet";

export class SelfManagement implements SelfManagedPart {
  readonly answers: SelfManagedPart["answers"] = {
    join: (request) => this.joins.answer(request),
    sizeFile: () => this.file.size,
    joinFlags: () => ({ isAuto: true, token: this.deps.port.token }),
  };
  private readonly log: ManagedLog;
  private readonly file: SizeFile;
  private readonly joins: Joins;
  private readonly upkeep: LeaderUpkeep;
  private readonly forecast: RebuildForecast;
  private logged: readonly string[] = [];
  private lackedQuorum = false;

  constructor(
    private readonly options: SelfManagedOptions,
    private readonly deps: SelfManagedDeps,
  ) {
    this.log = new ManagedLog(deps);
    this.file = new SizeFile(options, deps);
    this.joins = new Joins(options, { ...deps, log: this.log });
    this.upkeep = new LeaderUpkeep(options, { ...deps, log: this.log, file: this.file });
    this.forecast = new RebuildForecast(options, { ...deps, log: this.log, joins: this.joins });
  }

  get blockers(): readonly Blocker[] {
    return this.forecast.blockers;
  }

  start(): () => void {
    // Apart, because a disk or a peer can hold up all but the last. No event tells of a change in a mounted file.
    const looks = [
      () => this.file.read(),
      () => this.upkeep.look(),
      () => this.forecast.look(),
      () => this.observe(),
    ];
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

  async checkChange(change: MemberChange, caller: Caller): Promise<void> {
    await this.deps.requests.linearize(caller);
    const reason = changeRefusal(change, this.log.view());
    if (reason !== undefined) throw refusal(reason);
  }

  sharedFlags(members: readonly MemberRecord[]): SharedFlags | undefined {
    const { core, port } = this.deps;
    const voters = votersOf(members);
    // Only a leader of ours admits a process, and a second voter must start before there is one again.
    if (core.state.membership.hasEtcd || voters.filter(hasJoined).length < quorumOf(voters.length))
      return undefined;
    // With this list, the new member would find no cluster, and could bootstrap another one.
    if (!voters.some((voter) => hasJoined(voter) && isAtInitialUrl(voter, port))) return undefined;
    const entries = port.initialMembers.flatMap(({ name, peerUrls }) =>
      peerUrls.map((url) => `${name}=${url}`),
    );
    return { initialCluster: entries.join(), token: port.token };
  }

  async force(dataId: string): Promise<void> {
    const { core, cluster, identity, peers, port, logger } = this.deps;
    const { name, memberId, heartbeatMs, electionTicks } = this.options;
    if (dataId !== identity.origin.dataId)
      throw refusal(`${name} has other data; run the command at the member that has printed it`);
    if (!this.hasData) throw refusal(`${name} has not received the data of its cluster`);
    const others = { memberId, members: cluster.members(), peers };
    const stored = core.state.membership.member(memberId)?.peerUrls ?? [];
    const [answers, peerUrls] = await Promise.all([
      askOthers("vitals", undefined, heartbeatMs * electionTicks, others),
      urlsAfterMove(stored, identity.origin, port),
    ]);
    if (!this.lacksQuorum && !identity.isExcluded)
      throw refusal(`${name} has a leader or reaches a quorum, so nothing needs force`);
    if (this.isRemovedInLog)
      throw refusal(`${name} was removed, or has not joined yet; force another member`);
    for (const { id, answer } of answers) {
      if (answer === "silent") continue;
      const other = core.state.membership.member(id)?.name;
      if (answer.hasLeader) throw refusal(`${other} still has a leader`);
      if (answer.applied > core.applied) throw refusal(`${other} has newer data; force that member instead`);
    }
    logger.warn(logCaller, "forcing a new cluster at an operator's command", { "data-id": dataId });
    if (peerUrls !== undefined)
      logger.warn(logCaller, "replacing the stored peer URLs, which do not lead to this member", {
        "stored-peer-urls": stored,
        "peer-urls": peerUrls,
      });
    port.force(peerUrls);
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
    const { identity, cluster } = this.deps;
    const members = cluster.members();
    if (members.some(hasJoined)) return identity.data !== "empty";
    // Nobody has joined a restored cluster before its first leader. A peer that refuses the backup has data too, which may be newer.
    const isRefused = members.some(({ id }) => cluster.about(id).problem?.isRefusal);
    return identity.origin.isRestored && members.length > 0 && !isRefused;
  }

  /** A member stops once it has applied its removal. Without a quorum, it may never get that far. */
  private get isRemovedInLog(): boolean {
    const { raft, applied, state } = this.deps.core;
    return !canBeAlone(raft.state.log, { ...this.options, applied, confState: state.confState });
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
      ...waits.map((text) => ({
        code: "membership_waiting",
        text,
        advice: "The cluster continues by itself when that has changed",
      })),
      ...this.sizeProblems(),
      ...this.listProblems(),
      ...this.blockers.map(({ cause, reason, advice = blockerAdvice[cause] }) => ({
        code: "rebuild_blocked",
        text: `A member that loses its data might not be rebuilt: ${reason}`,
        advice,
      })),
    ];
  }

  private quorumProblems(): readonly MembershipProblem[] {
    const { core, identity, publisher } = this.deps;
    // Without a quorum, the member list lacks new client URLs. Until these are known, no port takes the command.
    const { clientUrls } = publisher;
    if (clientUrls === undefined || !this.lacksQuorum || !this.hasData || identity.isExcluded) return [];
    const { name } = this.options;
    const command = forceCommand(identity.origin.dataId, clientUrls);
    const code = "quorum_lost";
    const text = `${name} has data up to revision ${core.state.mvcc.revision}, but reaches no quorum`;
    // The others probably run with the same mistake, and force would give up their writes.
    if (this.deps.reachability.hasOtherScheme)
      return [{ code, text, advice: "Restart the members with the scheme of their stored peer URLs" }];
    if (this.isRemovedInLog) return [{ code, text, advice: removedAdvice }];
    const who = core.state.auth.enabled ? " (add --user root; that login needs no quorum)" : "";
    const advice = `Start the other members that have data. Only if their data are lost for good, continue without the writes that ${name} lacks${who}: ${command}`;
    return [{ code, text, advice }];
  }

  private sizeProblems(): readonly MembershipProblem[] {
    const view = this.log.view();
    const { size, isShrinking } = view.record;
    const count = countedMembers(view).length;
    if (count === size || isShrinking || this.deps.cluster.leader !== this.options.memberId) return [];
    const missing = view.initialMembers.filter(
      (one) => !view.members.some((member) => sharesUrl(member, one)),
    );
    const excluded = missing.filter((one) => view.excluded.some((member) => sharesUrl(member, one)));
    const start =
      excluded.length > 0 ? "Add the removed members again, or start others" : "Start the missing members";
    const remedy = count < size ? `${start}, which join by themselves` : "Remove members";
    const shown = missing.map((one) => (excluded.includes(one) ? `${one.name} (removed)` : one.name));
    const names = count < size && missing.length > 0 ? `, without ${shown.join(", ")}` : "";
    const text = `The cluster's size is ${size}, but its member count is ${count}${names}`;
    return [{ code: "size_mismatch", text, advice: `${remedy}, or change the size: quorate member scale N` }];
  }

  /** A live migration, a member with other flags or two commands at once can pass by `checkChange`. */
  private listProblems(): readonly MembershipProblem[] {
    const view = this.log.view();
    const counted = countedMembers(view);
    const unlisted = counted.filter((member) => !isAtInitialUrl(member, view));
    if (counted.length < view.record.size || unlisted.length < quorumOf(counted.length)) return [];
    const text =
      "A quorum of the members is not in --initial-cluster, so empty initial members could bootstrap a second cluster";
    return [{ code: "initial_cluster_outdated", text, advice: `Restart ${relistAdvice}` }];
  }

  private observe(): void {
    // At an ordinary start, the first look can come before the links. The log must not advise force then.
    const isNew = this.lacksQuorum && !this.lackedQuorum;
    this.lackedQuorum = this.lacksQuorum;
    if (isNew) return;
    const problems = this.problems();
    for (const { text, advice } of problems)
      if (!this.logged.includes(text)) this.deps.logger.warn(logCaller, text, { advice });
    this.logged = problems.map(({ text }) => text);
  }
}

export function refusal(reason: string): StoreError {
  return new StoreError({ code: "Other", status: "FailedPrecondition", text: `etcdserver: ${reason}` });
}
