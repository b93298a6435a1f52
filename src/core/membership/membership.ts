/**
 * The members of the cluster with their names and URLs. (The raft module knows only ids and votes.) It refuses invalid
 * changes. Only applied log entries change it, so all members have the same list at the same index.
 */
import { assert } from "../../base/assert.js";
import type { Index, MemberId } from "../../base/brand.js";
import { bytesToLatin1, utf8Bytes } from "../../base/bytes.js";
import { storeError } from "../../base/etcd/errors.js";
import type { StateRecords } from "../../base/state-records.js";
import { type AutomaticChange, LifecycleEntry, LifecycleRecord } from "../../gen/lifecycle.js";
import {
  decodeEtcdSince,
  decodeMember,
  encodeMember,
  idKey,
  type LearnerPlan,
  type MemberRecord,
  readPlan,
} from "./member-record.js";
import { type ExcludedMember, type Removal, RemovedMembers } from "./removed-members.js";
import { recordAfter } from "./self-managed-record.js";

export const memberPrefix = "member/";
/** What the leader shall do with a learner (change.ts). */
export const planPrefix = "plan/";
export const clusterVersionKey = "cluster/version";
/** The version that a downgrade leads to. Absent: there is none. */
export const downgradeKey = "cluster/downgrade";
export const featureVersionKey = "cluster/level";
export const selfManagedKey = "cluster/lifecycle";

/** The feature version of a log that has no record of one. */
const firstFeatureVersion = 1;

/** The members of raft's configuration, by their roles there. */
interface Roles {
  readonly voters: readonly MemberId[];
  readonly learners: readonly MemberId[];
  /** Voters of the configuration that a joint one replaces. */
  readonly votersOutgoing: readonly MemberId[];
  /** The outgoing voters that are learners afterwards. */
  readonly learnersNext: readonly MemberId[];
}

/** What a member writes into the log when it starts. */
interface PublishedAttributes extends Pick<MemberRecord, "name" | "clientUrls"> {
  /** Index of the entry that says that the member runs etcd; 0: it does not. */
  readonly etcdSince: Index;
}

export class Membership {
  /** Only for reports: it is not stored, so a restart or a snapshot forgets it. */
  lastRemovedVoter: MemberRecord | undefined;
  private readonly byId = new Map<MemberId, MemberRecord>();
  private readonly removed: RemovedMembers;
  private readonly planned = new Map<MemberId, LearnerPlan>();
  /** The members that run etcd, with the index of the log from which on that is known. */
  private readonly etcds = new Map<MemberId, Index>();
  private version: string | undefined;
  private downgrade: string | undefined;
  private ownFeatureVersion = firstFeatureVersion;
  private managed: LifecycleRecord | undefined;

  constructor(private readonly deps: { readonly records: StateRecords }) {
    for (const [, bytes] of deps.records.listState(memberPrefix)) {
      const member = decodeMember(bytes);
      this.byId.set(member.id, member);
      const etcdSince = decodeEtcdSince(bytes);
      if (etcdSince > 0) this.etcds.set(member.id, etcdSince);
    }
    this.removed = new RemovedMembers(deps);
    for (const [key, bytes] of deps.records.listState(planPrefix)) {
      this.planned.set(BigInt(`0x${key.slice(planPrefix.length)}`), readPlan(bytesToLatin1(bytes)));
    }
    const textOf = (key: string): string | undefined => {
      const bytes = deps.records.getState(key);
      return bytes === undefined ? undefined : bytesToLatin1(bytes);
    };
    this.version = textOf(clusterVersionKey);
    this.downgrade = textOf(downgradeKey);
    this.ownFeatureVersion = Number(textOf(featureVersionKey) ?? firstFeatureVersion);
    const managed = deps.records.getState(selfManagedKey);
    this.managed = managed && LifecycleRecord.decode(managed);
  }

  /** The members in ascending order of id, as etcd lists them. */
  members(): readonly MemberRecord[] {
    return [...this.byId.values()].sort((a, b) => (a.id < b.id ? -1 : 1));
  }

  member(id: MemberId): MemberRecord | undefined {
    return this.byId.get(id);
  }

  removedIds(): readonly MemberId[] {
    return this.removed.ids();
  }

  isRemoved(id: MemberId): boolean {
    return this.removed.has(id);
  }

  /** The members that an operator has removed or replaced, and has not added again. */
  get excluded(): readonly ExcludedMember[] {
    return this.removed.excluded;
  }

  /** True if a member runs etcd, as far as the log tells: each member writes its name there when it starts. */
  get hasEtcd(): boolean {
    return this.etcds.size > 0;
  }

  /** Index of the log from which on some member runs etcd; 0 if none does. */
  get etcdSince(): Index {
    return this.hasEtcd ? Math.min(...this.etcds.values()) : 0;
  }

  runsEtcd(id: MemberId): boolean {
    return this.etcds.has(id);
  }

  /** The learners that the leader shall give a vote by itself. */
  get plans(): ReadonlyMap<MemberId, LearnerPlan> {
    return this.planned;
  }

  /** A version such as "3.7.0"; undefined until a leader has set it through the log. */
  get clusterVersion(): string | undefined {
    return this.version;
  }

  /** A version such as "3.6.0"; undefined if no downgrade is under way. */
  get downgradeTarget(): string | undefined {
    return this.downgrade;
  }

  /** The feature version that a member needs for what the log has had so far (apply/own-requests.ts). */
  get featureVersion(): number {
    return this.ownFeatureVersion;
  }

  /** Undefined until the log has an entry of self-managed membership. */
  get selfManaged(): LifecycleRecord | undefined {
    return this.managed;
  }

  /** Throws the same StoreError as etcd: MemberExist (also for a removed id), PeerURLExist. */
  checkAdd({ id, peerUrls }: MemberRecord): void {
    if (this.removed.has(id) || this.byId.has(id)) throw storeError("MemberExist");
    this.checkUrlsFree(peerUrls, id);
  }

  /** Throws PeerURLExist if another member than `except` has one of these URLs. */
  checkUrlsFree(peerUrls: readonly string[], except?: MemberId): void {
    for (const other of this.byId.values()) {
      if (other.id !== except && other.peerUrls.some((url) => peerUrls.includes(url))) {
        throw storeError("PeerURLExist");
      }
    }
  }

  /** Throws TooManyLearners if there are `learnersMax` already. Members that are left out do not count. */
  checkLearners(learnersMax: number, except?: MemberId): void {
    const learners = this.members().filter(({ id, isLearner }) => isLearner && id !== except);
    if (learners.length >= learnersMax) throw storeError("TooManyLearners");
  }

  /** Throws MemberNotFound or MemberNotLearner. */
  checkPromote(id: MemberId): void {
    if (!this.require(id).isLearner) throw storeError("MemberNotLearner");
  }

  /** Throws MemberNotFound or PeerURLExist. */
  checkUpdate(id: MemberId, peerUrls: readonly string[]): void {
    this.require(id);
    this.checkUrlsFree(peerUrls, id);
  }

  add(member: MemberRecord, plan?: LearnerPlan): void {
    this.checkAdd(member);
    this.put(member);
    this.removed.readmit(member.peerUrls);
    if (plan !== undefined) this.setPlan(member.id, plan);
  }

  promote(id: MemberId): void {
    this.checkPromote(id);
    this.put({ ...this.require(id), isLearner: false });
    this.setPlan(id, undefined);
  }

  remove(id: MemberId, removal: Removal): void {
    const member = this.require(id);
    if (!member.isLearner) this.lastRemovedVoter = member;
    this.byId.delete(id);
    this.etcds.delete(id);
    this.removed.add(member, removal);
    this.deps.records.setState(idKey(memberPrefix, id), undefined);
    this.setPlan(id, undefined);
  }

  /**
   * Takes over the roles of raft's configuration, after a change of several members at once. A member that has no role any more
   * is removed and excluded, because only `member replace` makes such a change.
   */
  follow({ voters, learners, votersOutgoing, learnersNext }: Roles): void {
    for (const { id, isLearner } of this.members()) {
      if (voters.includes(id)) {
        if (isLearner) this.promote(id);
      } else if (learners.includes(id)) {
        if (!isLearner) this.put({ ...this.require(id), isLearner: true });
      } else if (!votersOutgoing.includes(id) && !learnersNext.includes(id)) this.remove(id, "excluded");
    }
  }

  /** Replaces the peer URLs. A learner stays a learner (etcd 3.6.12 promoted it by accident). */
  updatePeerUrls(id: MemberId, peerUrls: readonly string[]): void {
    this.checkUpdate(id, peerUrls);
    this.put({ ...this.require(id), peerUrls: [...peerUrls].sort() });
  }

  /** Stores the name and client URLs that a member published. Ignored if the member was removed meanwhile. */
  setAttributes(id: MemberId, { name, clientUrls, etcdSince }: PublishedAttributes): void {
    const member = this.byId.get(id);
    if (member === undefined) return;
    if (etcdSince === 0) this.etcds.delete(id);
    else if (!this.etcds.has(id)) this.etcds.set(id, etcdSince);
    this.put({ ...member, name, clientUrls: [...clientUrls] });
  }

  setClusterVersion(version: string): void {
    this.version = version;
    this.deps.records.setState(clusterVersionKey, utf8Bytes(version));
  }

  setDowngradeTarget(target: string | undefined): void {
    this.downgrade = target;
    this.deps.records.setState(downgradeKey, target === undefined ? undefined : utf8Bytes(target));
  }

  /** Applies a `LifecycleEntry`. Returns the change that it announces. */
  applySelfManaged(body: Uint8Array): AutomaticChange | undefined {
    const entry = LifecycleEntry.decode(body);
    this.managed = recordAfter(this.managed, entry, this.members());
    this.deps.records.setState(selfManagedKey, LifecycleRecord.encode(this.managed).finish());
    return entry.step?.$case === "change" ? entry.step.value : undefined;
  }

  /** An entry of this feature version is applied. */
  raiseFeatureVersion(featureVersion: number): void {
    if (featureVersion <= this.ownFeatureVersion) return;
    this.ownFeatureVersion = featureVersion;
    this.deps.records.setState(featureVersionKey, utf8Bytes(String(featureVersion)));
  }

  private setPlan(id: MemberId, plan: LearnerPlan | undefined): void {
    if (plan === undefined && !this.planned.delete(id)) return;
    assert(plan === undefined || this.byId.has(id), "only a member has a plan");
    if (plan !== undefined) this.planned.set(id, plan);
    const bytes = plan && utf8Bytes(plan.replaces.toString(16));
    this.deps.records.setState(idKey(planPrefix, id), bytes);
  }

  private put(member: MemberRecord): void {
    assert(!this.removed.has(member.id), "a removed id never returns");
    this.byId.set(member.id, member);
    this.deps.records.setState(
      idKey(memberPrefix, member.id),
      encodeMember(member, this.etcds.get(member.id)),
    );
  }

  private require(id: MemberId): MemberRecord {
    const member = this.byId.get(id);
    if (member === undefined) throw storeError("MemberNotFound");
    return member;
  }
}
