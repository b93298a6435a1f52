/**
 * Finds out whether the processes at the peer URLs belong to this member's cluster.
 *
 * Example: m1 and m2 lose their disks while m0 is down, and bootstrap an empty cluster with the old ids. When m0 answers again, they stop
 * serving, until m0 is removed or joins them. m0 keeps running, whatever they tell it.
 *
 * A caller can claim anything, so only answers count. A process that starts at a peer URL need not call, so this member asks again each
 * election timeout, but only while an initial member is awaited, a link is refused, or a stranger calls.
 */

import type { MemberId } from "../../base/brand.js";
import { StoreError } from "../../base/etcd/errors.js";
import { LoggedReasons } from "../../base/logged-reasons.js";
import { ownServer } from "../../core/auth/caller.js";
import {
  type Conflict,
  calledConflict,
  foreignConflict,
  stopError,
  survivorConflict,
  twinConflict,
} from "../../core/identity/conflicts.js";
import { hasGrownFrom, isLater, type OwnList } from "../../core/identity/later-list.js";
import type { KnownPeers, OwnData } from "../../core/identity/lineage.js";
import {
  answeringMember,
  hasJoined,
  isAwaited,
  isOnOldVolume,
  isTwin,
  type Kinship,
  kinshipOf,
  maySurvive,
  sharesUrl,
} from "../../core/identity/origin.js";
import type { Watermarks } from "../../core/identity/watermarks.js";
import { type MemberRecord, votersOf } from "../../core/membership/member-record.js";
import type { ClusterDirectory, MemberOrigin } from "../../core/ports/peer-rpcs.js";
import type { Peer } from "../../core/ports/peer-transport.js";
import type { SelfManagedPort } from "../../core/ports/self-managed.js";
import type { PartContext } from "../context.js";
import type { IdentityChecks } from "../contract.js";
import type { MemberRequests } from "../requests/requests.js";
import type { Settings, Timers } from "../settings.js";
import { formatId } from "./ids.js";
import { findLaterCluster } from "./later-cluster.js";

const caller = "member/identity";
/** A refused caller comes back within `limits.peerRetryMsMax`. It is forgotten after this many election timeouts. */
const strangerLooks = 10;

interface IdentityDeps extends PartContext<"core" | "driver" | "peers" | "describeAt" | "logger" | "fail"> {
  readonly knownPeers: KnownPeers;
  readonly watermarks: Pick<Watermarks, "read" | "lacked">;
  readonly requests: Pick<MemberRequests, "linearize" | "withdraw">;
  readonly removed: () => void;
  readonly selfManaged?: Pick<SelfManagedPort, "initialMembers" | "survey"> | undefined;
}

export class ClusterIdentity implements IdentityChecks {
  /** Another process has answered with these data at the stored peer URL. That one's restart ends no stop. */
  isTwin = false;
  /** The members that have answered the last search, and that the log does not know. */
  unlisted: readonly MemberRecord[] = [];
  private rollback: Conflict | undefined;
  private replacement: Conflict | undefined;
  /** The last answers of the peers that run in another cluster. */
  private readonly foreign = new Map<MemberId, ClusterDirectory>();
  /** The peers whose answer is outstanding. */
  private readonly asked = new Set<MemberId>();
  private readonly logged = new LoggedReasons();
  private readonly listeners = new Set<(error: Error | undefined) => void>();
  /** The last caller that the log did not know. */
  private called: { readonly by: Peer; looksLeft: number } | undefined;
  /** An answer of the cluster that has continued on a later member list. Its silence ends no stop. */
  private later: ClusterDirectory | undefined;
  private isSearching = false;
  private wasStopped = false;
  private isClosed = false;

  constructor(
    private readonly options: Settings<"memberId" | "clusterId"> & Timers,
    private readonly deps: IdentityDeps,
  ) {
    let ticks = 0;
    deps.driver.onTick(() => {
      this.announce();
      if (ticks++ % options.electionTicks === 0) this.look();
    });
  }

  get origin(): MemberOrigin {
    return this.deps.knownPeers.origin(this.options.memberId, this.membership);
  }

  get data(): OwnData {
    if (!this.isNew) return this.origin;
    return this.origin.isRestored ? undefined : "empty";
  }

  get list(): OwnList & { readonly origin: MemberOrigin } {
    const { membership, origin } = this;
    const { formerForcedIds } = this.deps.knownPeers;
    const [members, removed] = [membership.members(), membership.removedIds()];
    return { clusterId: this.options.clusterId, members, removed, origin, formerForcedIds };
  }

  get isOutdated(): boolean {
    return this.later !== undefined;
  }

  /** True if this process must not take part in Raft. */
  get isExcluded(): boolean {
    return this.isTwin || this.rollback !== undefined;
  }

  get stopReason(): string | undefined {
    // Each request of a client comes here.
    if (this.isTwin) return 'it is a copy of a member that runs elsewhere; see "quorate why"';
    if (this.rollback) return 'it has started on an old copy of its volume; see "quorate why"';
    if (this.replacement) return 'a restored cluster has replaced its own; see "quorate why"';
    if (this.later !== undefined)
      return 'its cluster has continued on a later member list; see "quorate why"';
    if (!this.deps.knownPeers.knowsSurvivors) return undefined;
    const [survivor] = this.survivors;
    return survivor && `${survivor.name} has the data of an earlier cluster; see "quorate why"`;
  }

  checkServing(): void {
    if (this.stopReason !== undefined) throw stopError(this.stopReason);
  }

  onChange(listener: (error: Error | undefined) => void): () => void {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  conflicts(): readonly Conflict[] {
    const members = this.membership.members();
    if (this.isTwin)
      return members.filter(({ id }) => id === this.options.memberId).map((own) => twinConflict(own));
    if (this.rollback !== undefined) return [this.rollback];
    if (this.replacement !== undefined) return [this.replacement];
    const twins = members.flatMap((member) => {
      const { twinUrls } = this.deps.peers.about(member.id);
      return twinUrls ? twinConflict(member, twinUrls) : [];
    });
    return [...this.dataConflicts(), ...twins];
  }

  /** Takes the answer of the process at this member's own stored peer URL. */
  readOwnUrl({ origin }: ClusterDirectory): void {
    if (isTwin(origin, this.origin)) this.stopAsTwin();
  }

  stopAsTwin(): void {
    if (this.isTwin || this.isClosed) return;
    this.isTwin = true;
    this.stop({});
  }

  /** Also updates the report. */
  stopAsRolledBack(conflict: Conflict): void {
    const isNew = !this.isExcluded;
    this.rollback = conflict;
    if (isNew) this.stop({});
  }

  /** Undefined ends the stop. */
  setReplaced(conflict: Conflict | undefined): void {
    const isNew = this.replacement === undefined && conflict !== undefined;
    this.replacement = conflict;
    if (isNew && !this.isClosed) this.stop({});
  }

  private dataConflicts(): readonly Conflict[] {
    if (this.foreign.size === 0 && this.stopReason === undefined && this.called === undefined) return [];
    const own = this.membership.member(this.options.memberId);
    if (own === undefined) return [];
    const { list, survivors, later, called, isOutdated } = this;
    const initialMembers = this.deps.selfManaged?.initialMembers;
    const beside = (peers: ClusterDirectory) => ({ single: { ...list, isOutdated }, peers, initialMembers });
    if (later !== undefined) return [foreignConflict(own, beside(later))];
    for (const answer of this.foreign.values()) {
      // The cluster that has stopped because of this member may know it under another id.
      const listed = answer.members.find((member) => sharesUrl(member, own));
      if (listed && answer.origin?.survivors.includes(listed.id))
        return [survivorConflict(listed, beside(answer))];
    }
    // A member without a cluster has nothing to choose: it needs a repair, which its links say.
    if (!list.members.some(hasJoined)) return [];
    const sides = { peers: list, initialMembers };
    if (survivors.length > 0)
      return survivors.map((member) =>
        survivorConflict(member, { ...sides, single: this.foreign.get(member.id) }),
      );
    const foreign = list.members.filter(({ id }) => this.foreign.has(id));
    if (foreign.length === 0) return called && this.isOnlyVoter ? [calledConflict(own, called.by)] : [];
    const answerOf = ({ id }: MemberRecord) => this.foreign.get(id)!;
    if (this.isOutvotedBy(foreign.filter((member) => !isOnOldVolume(answerOf(member)))))
      return [foreignConflict(own, beside(answerOf(foreign[0]!)))];
    return foreign.map((member) => foreignConflict(member, { ...sides, single: answerOf(member) }));
  }

  /** The process at `url` says that this member was removed. It says so again at each call, so silence can be ignored. */
  async hearRemoval(peer: MemberId, url: string): Promise<void> {
    const answer = await this.describe([url]);
    if (answer === undefined) return;
    const kinship = this.kinshipOf(peer, answer);
    // Only etcd cannot show that it knows this member's cluster.
    const isBelieved = kinship === "unknown" ? answer.origin === undefined : kinship !== "foreign";
    if (isBelieved || this.yieldsTo(answer)) this.deps.removed();
    else if (kinship === "foreign") this.noteForeign(peer, answer);
  }

  /** The same for the answer of a process that need not be a peer. */
  readRemoval(answer: ClusterDirectory): void {
    const { clusterId, memberId } = this.options;
    // A member that was restored alone has the cluster id of its flags, and not the random one of its peers.
    const isComparable = answer.clusterId === clusterId || this.data === undefined;
    if (this.isClosed || !isComparable || !answer.removed?.includes(memberId)) return;
    const kinship = kinshipOf(answer.origin, this.origin);
    if (kinship === "own" || kinship === "forced" || this.yieldsTo(answer)) this.deps.removed();
  }

  noteCaller(by: Peer): void {
    if (this.isStranger(by.id)) this.called = { by, looksLeft: strangerLooks };
  }

  close(): void {
    this.isClosed = true;
  }

  private get membership() {
    return this.deps.core.state.membership;
  }

  private get isOnlyVoter(): boolean {
    const voters = votersOf(this.membership.members());
    return voters.length === 1 && voters[0]!.id === this.options.memberId;
  }

  private isStranger(id: MemberId): boolean {
    return this.membership.member(id) === undefined && !this.membership.isRemoved(id);
  }

  /** True until a leader has sent an entry: the log has one for each initial member. */
  private get isNew(): boolean {
    return this.deps.core.raft.state.log.lastIndex() <= this.membership.members().length;
  }

  /**
   * A new member has no cluster of its own yet. If it was restored, it yields only to a repair: an old member may have removed its id long
   * before the restore.
   */
  private yieldsTo({ members }: ClusterDirectory): boolean {
    if (this.data === "empty") return true;
    const own = this.membership.member(this.options.memberId);
    if (!this.isNew || own === undefined) return false;
    return members.some((member) => member.isLearner && !hasJoined(member) && sharesUrl(member, own));
  }

  /** An old volume can list more voters than the cluster has today, so a quorum of the peers' own list counts too. */
  private isOutvotedBy(foreign: readonly MemberRecord[]): boolean {
    const members = this.membership.members();
    const votersIn = (list: readonly MemberRecord[]): number => votersOf(list).length;
    const areQuorumOf = (list: readonly MemberRecord[]): boolean => 2 * votersIn(foreign) > votersIn(list);
    if (areQuorumOf(members)) return true;
    const linked = members.filter(({ id }) => this.deps.peers.about(id).isActive);
    if (votersIn(foreign) <= votersIn(linked)) return false;
    return foreign.every(({ id }) => areQuorumOf(this.foreign.get(id)!.members));
  }

  private get survivors(): readonly MemberRecord[] {
    return this.origin.survivors.map((id) => this.membership.member(id)!);
  }

  private look(): void {
    const { peers, logger, fail } = this.deps;
    if (this.called && (this.called.looksLeft-- === 0 || !this.isStranger(this.called.by.id)))
      this.called = undefined;
    this.searchLaterCluster().catch(fail);
    // Without a quorum, nobody can log in with a password to ask a survivor.
    for (const { text, advice } of this.conflicts())
      if (this.logged.isNew(text)) logger.warn(caller, text, { advice });
    const others = this.membership.members().filter(({ id }) => id !== this.options.memberId);
    // Then all are asked, because another member may have seen the awaited one.
    const isIncomplete = others.some((member) => isAwaited(member) && !peers.about(member.id).isActive);
    for (const member of others) {
      const { id } = member;
      const isDoubtful = isAwaited(member) || this.foreign.has(id) || peers.about(id).problem?.isRefusal;
      if (!(isIncomplete || isDoubtful) || this.asked.has(id)) continue;
      this.asked.add(id);
      this.examine(member).then(() => this.asked.delete(id), fail);
    }
  }

  private async searchLaterCluster(): Promise<void> {
    if (this.isSearching || this.isOutdated) return;
    this.isSearching = true;
    const heard = [...(await this.askUnlisted()), ...this.foreign.values()];
    const answering = heard.flatMap((answer) => answeringMember(answer) ?? []);
    this.unlisted = answering.filter(({ id }) => this.isStranger(id));
    for (const answer of heard) if (isLater(answer, this.list)) this.readRemoval(answer);
    const deps = { ...this.deps, own: () => this.list, catchUp: () => this.catchUp() };
    if (!this.isClosed) this.later = await findLaterCluster(heard, deps);
    this.isSearching = false;
    if (this.isOutdated && !this.isClosed) this.stop({});
  }

  /** The peers in an old list may all be gone, and the only voter has none. */
  private async askUnlisted(): Promise<readonly ClusterDirectory[]> {
    const [{ called }, { selfManaged }] = [this, this.deps];
    const asksFlags = selfManaged && (called || (this.isOnlyVoter && selfManaged.initialMembers.length > 1));
    const asked = asksFlags ? await selfManaged.survey() : [];
    const answer = called && (await this.describe(called.by.urls));
    const own = this.membership.member(this.options.memberId);
    return answer && (own === undefined || hasGrownFrom(answer, own)) ? [...asked, answer] : asked;
  }

  private async examine(member: MemberRecord): Promise<void> {
    const { id, peerUrls } = member;
    const answer = await this.describe(peerUrls);
    const kinship = answer && this.kinshipOf(id, answer);
    if (kinship === "foreign" && answer?.members.some(hasJoined)) this.noteForeign(id, answer);
    else this.foreign.delete(id);
    if (answer === undefined) return;
    if (kinship === "own") {
      this.deps.knownPeers.noteOwn(id);
      for (const survivor of answer.origin!.survivors) this.stopFor(survivor);
    } else if (
      maySurvive(member, answer, this.list) &&
      (kinship === "foreign" || (await this.hasOtherLog(answer)))
    )
      this.stopFor(id);
  }

  /** The proof that needs no ids: a member has joined there, and the newest state of this cluster says that it never has. */
  private async hasOtherLog({ members, origin }: ClusterDirectory): Promise<boolean> {
    if (origin?.isRestored) return true;
    const isUnheardOf = ({ id }: MemberRecord): boolean =>
      !hasJoined(this.membership.member(id)) && !this.membership.isRemoved(id);
    return (await this.catchUp()) && members.filter(hasJoined).some(isUnheardOf);
  }

  /** False if this member reaches no quorum. */
  private async catchUp(): Promise<boolean> {
    try {
      await this.deps.requests.linearize(ownServer);
      return true;
    } catch (error) {
      if (error instanceof StoreError) return false;
      throw error;
    }
  }

  private kinshipOf(peer: MemberId, { clusterId, origin }: ClusterDirectory): Kinship {
    if (clusterId !== this.options.clusterId) return "foreign";
    const kinship = kinshipOf(origin, this.origin);
    return kinship === "unknown" && this.deps.knownPeers.hasOtherData(peer) ? "foreign" : kinship;
  }

  private stopFor(id: MemberId): void {
    const member = this.membership.member(id);
    if (this.isClosed || id === this.options.memberId || member === undefined || !isAwaited(member)) return;
    if (this.deps.knownPeers.noteSurvivor(id)) this.stop({ "remote-peer-id": formatId(id) });
  }

  private stop(fields: Readonly<Record<string, string>>): void {
    const { requests, logger } = this.deps;
    logger.warn(caller, "stopped serving", { ...fields, reason: this.stopReason });
    requests.withdraw(({ way }) => way === "grpc" || way === "json", stopError(this.stopReason!));
    this.announce();
  }

  private announce(): void {
    const reason = this.stopReason;
    if ((reason !== undefined) === this.wasStopped) return;
    this.wasStopped = reason !== undefined;
    const error = reason === undefined ? undefined : stopError(reason);
    for (const listener of [...this.listeners]) listener(error);
  }

  private noteForeign(peer: MemberId, answer: ClusterDirectory): void {
    if (!this.foreign.has(peer))
      this.deps.logger.warn(caller, 'a peer runs in another cluster; see "quorate why"', {
        "remote-peer-id": formatId(peer),
      });
    this.foreign.set(peer, answer);
    // A new member lets the peer refuse it, because that one knows the remedy.
    if (!this.isNew) this.deps.knownPeers.noteForeign(peer, answer.origin?.dataId);
  }

  /** Undefined for silence. */
  async describe(urls: readonly string[]): Promise<ClusterDirectory | undefined> {
    const answer = await Promise.any(urls.map((url) => this.deps.describeAt(url))).catch(() => undefined);
    return this.isClosed ? undefined : answer;
  }
}
