/**
 * What a member does once it knows that it runs on an old copy of its volume (core/identity/watermarks.ts). It has no links and serves no
 * data. It keeps asking the other members, until they have a leader that rebuilds it, or an operator forces a cluster.
 *
 * If it has written beside other old volumes, no rebuild would continue its data. It then waits until an operator gives up one side.
 */
import { limits } from "../../base/limits.js";
import type { Vitals } from "../../core/health/vitals.js";
import { foreignConflict, type RollbackFindings, rollbackConflict } from "../../core/identity/conflicts.js";
import { isLater, type OwnList } from "../../core/identity/later-list.js";
import { isSameProcess, kinshipOf } from "../../core/identity/origin.js";
import { RolledBackError, type Watermarks } from "../../core/identity/watermarks.js";
import type { MemberRecord } from "../../core/membership/member-record.js";
import type { ClusterDirectory } from "../../core/ports/peer-rpcs.js";
import type { SelfManagedPort } from "../../core/ports/self-managed.js";
import type { PartContext } from "../context.js";
import type { Settings, Timers } from "../settings.js";
import { type RepeatedTask, repeat } from "../timers/repeat.js";
import type { ClusterIdentity } from "./cluster-identity.js";

interface RolledBackDeps extends PartContext<"core" | "peers" | "clock" | "fail"> {
  readonly watermarks: Watermarks;
  readonly identity: Pick<
    ClusterIdentity,
    "origin" | "list" | "unlisted" | "isTwin" | "describe" | "readOwnUrl" | "readRemoval" | "stopAsRolledBack"
  >;
  readonly selfManaged?: Pick<SelfManagedPort, "initialMembers"> | undefined;
}

interface Survey {
  readonly list: OwnList;
  readonly others: readonly Answers[];
}

interface Answers {
  readonly member: MemberRecord;
  readonly directory: ClusterDirectory | undefined;
  /** In place of `directory`, if the process has another cluster's data, or a log that has diverged. */
  readonly foreign?: ClusterDirectory;
  readonly vitals: Vitals | undefined;
}

export class RolledBackMember {
  private task: RepeatedTask | undefined;
  /** How many looks have found a leader since one found that there is none. */
  private ledLooks = 0;

  constructor(
    private readonly options: Settings<"memberId" | "name" | "requestTimeoutMs"> & Timers,
    private readonly deps: RolledBackDeps,
  ) {
    const electionMs = options.heartbeatMs * options.electionTicks;
    deps.watermarks.onRollback(() => {
      this.report(deps.identity.list, undefined);
      this.task = repeat(electionMs, (isStopped) => this.look(isStopped), deps);
      void this.task.now();
    });
  }

  stop(): void {
    this.task?.stop();
  }

  private get own(): MemberRecord | undefined {
    return this.deps.core.state.membership.member(this.options.memberId);
  }

  private othersIn(members: readonly MemberRecord[]): readonly MemberRecord[] {
    return members.filter(({ id }) => id !== this.options.memberId);
  }

  private report({ members }: OwnList, others: RollbackFindings["others"]): void {
    const { identity, watermarks, selfManaged } = this.deps;
    const { memberId: id, name } = this.options;
    const own = { id, name, members, origin: identity.origin };
    const findings = { own, lacked: watermarks.lacked!, others };
    identity.stopAsRolledBack(rollbackConflict(findings, selfManaged?.initialMembers));
  }

  /** False unless a member with a diverged log has seen this one further. */
  private reportDiverged(others: readonly Answers[]): boolean {
    const { identity, watermarks, selfManaged } = this.deps;
    const peers = others.find(({ foreign }) => foreign && watermarks.lackedAt(foreign))?.foreign;
    if (peers === undefined || this.own === undefined) return false;
    const single = { ...identity.list, isRolledBack: true };
    const initialMembers = selfManaged?.initialMembers;
    identity.stopAsRolledBack(foreignConflict(this.own, { single, peers, initialMembers }));
    return true;
  }

  private async look(isStopped: () => boolean): Promise<void> {
    const { core, identity, watermarks, selfManaged } = this.deps;
    const [atOwnUrl, { list, others }] = await Promise.all([
      identity.describe(this.own?.peerUrls ?? []),
      this.survey(identity.list),
    ]);
    if (isStopped()) return;
    if (atOwnUrl !== undefined) identity.readOwnUrl(atOwnUrl);
    if (identity.isTwin || this.reportDiverged(others)) return;
    const removal = others.find(({ directory }) => directory?.removed?.includes(this.options.memberId));
    // The others refuse a removed member, so they would seem to be down.
    if (removal === undefined) this.report(list, others);
    else identity.readRemoval(removal.directory!);
    const led = others.find(({ vitals }) => vitals?.hasLeader)?.directory;
    // A follower still counts on a leader that has only just failed.
    if (led !== undefined) this.ledLooks++;
    else if (others.some(({ vitals }) => vitals)) this.ledLooks = 0;
    if (led === undefined || this.ledLooks < 2) return;
    // The next start of a self-managed member joins again.
    if (selfManaged !== undefined) throw new RolledBackError(watermarks.lacked!);
    // No repair works beside etcd: this member would be removed, and exit.
    if (core.state.membership.hasEtcd) return;
    // A repair ends with a vote, which only an operator gives to a learner.
    if (led.members.some(({ id, isLearner }) => id === this.options.memberId && isLearner)) return;
    // A copy at another address must not have its original removed.
    if (isSameProcess(atOwnUrl?.origin, identity.origin))
      await Promise.all(this.othersIn(led.members).map((member) => this.askForRepair(member)));
  }

  /** Asks the members of the latest list that it finds: one that was added after the copy may have the newest data. */
  private async survey(list: OwnList): Promise<Survey> {
    const known = new Map([...this.deps.identity.unlisted, ...list.members].map((one) => [one.id, one]));
    const others = await Promise.all(this.othersIn([...known.values()]).map((member) => this.ask(member)));
    const later = others.find(({ directory }) => directory && isLater(directory, list));
    if (later === undefined) return { list, others };
    const { members, removed = [] } = later.directory!;
    return this.survey({ ...list, members, removed });
  }

  private async ask(member: MemberRecord): Promise<Answers> {
    const { peers, identity } = this.deps;
    const { id, peerUrls: urls } = member;
    const directory = await identity.describe(urls);
    if (directory === undefined) return { member, directory, vitals: undefined };
    const { clusterId, origin } = identity.list;
    if (directory.clusterId !== clusterId || kinshipOf(directory.origin, origin) === "foreign")
      return { member, directory: undefined, foreign: directory, vitals: undefined };
    // It runs, so its answer is worth any wait.
    const asking = peers.askUnlinked({ id, urls }, "vitals", undefined, limits.peerAnswerMsMax);
    return { member, directory, vitals: await asking.catch(() => undefined) };
  }

  /** Only the leader carries it out, with the checks of `member repair`. The next look then finds the removal. */
  private async askForRepair({ id, peerUrls: urls }: MemberRecord): Promise<void> {
    const { memberId, requestTimeoutMs } = this.options;
    const change = { kind: "repair", id: memberId, peerUrls: this.own!.peerUrls } as const;
    await this.deps.peers
      .askUnlinked({ id, urls }, "changeMembers", { change, isRepeated: false }, requestTimeoutMs)
      .catch(() => {}); // The next look asks again.
  }
}
