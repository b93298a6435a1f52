/**
 * The membership of a cluster whose backup is being restored. The new cluster has its own members, but a member that an operator had
 * removed must not return to it. So a restore follows the old membership too, from the snapshot through the archived log.
 */
import { StoreError } from "../../base/etcd/errors.js";
import type { StateRecords } from "../../base/state-records.js";
import { LifecycleRecord } from "../../gen/lifecycle.js";
import { decodeRaftRequest, RequestField, requestFieldOf } from "../apply/raft-request.js";
import { sharesUrl } from "../identity/origin.js";
import type { MemberRecord } from "../membership/member-record.js";
import { Membership, memberPrefix, selfManagedKey } from "../membership/membership.js";
import { type ExcludedMember, RemovedMembers } from "../membership/removed-members.js";
import { firstRecord } from "../membership/self-managed-record.js";
import { ConfChangeType } from "../raft/changes/conf-change.js";
import { entryConfChange } from "../raft/codec.js";
import type { Entry } from "../raft/types.js";
import { changeMembership } from "./conf-changes.js";

export class FormerMembers {
  private readonly stored = new Map<string, Uint8Array>();
  private loaded: Membership | undefined;

  /** Takes a state record of the snapshot. All come before the first entry. */
  setState(key: string, value: Uint8Array): void {
    this.stored.set(key, value);
  }

  /** Takes any committed entry after the snapshot. */
  apply(entry: Entry): void {
    const { membership } = this;
    const change = entryConfChange(entry);
    if (change === undefined) {
      if (requestFieldOf(entry.data) === RequestField.Lifecycle)
        membership.applySelfManaged(decodeRaftRequest(entry.data).body);
      return;
    }
    try {
      if (change.version === 1) changeMembership(change, membership, Number.POSITIVE_INFINITY);
      // As in `Membership.follow`.
      else
        for (const { type, nodeId } of change.changes)
          if (type === ConfChangeType.RemoveNode) membership.remove(nodeId, "excluded");
    } catch (error) {
      // The cluster has refused this change too.
      if (!(error instanceof StoreError)) throw error;
    }
  }

  /** Flags that stay are no operator. So a self-managed restore leaves out the initial members that were removed. */
  stillWanted(initialMembers: readonly MemberRecord[]): readonly MemberRecord[] {
    return initialMembers.filter((member) => !this.excluded.some((one) => sharesUrl(one, member)));
  }

  /** Stores the exclusions in the new cluster, whose members are `members`. Its log must not have begun. */
  passOnExclusions(records: StateRecords, members: readonly MemberRecord[]): void {
    const removed = new RemovedMembers({ records });
    for (const { id, peerUrls } of this.excluded) {
      // Ids derive from flags, so a listed member can have that of the removed one. Only the URLs of this record count then.
      const isTaken = members.some((member) => member.id === id);
      removed.add({ id: isTaken ? BigInt.asUintN(64, ~id) : id, peerUrls }, "excluded");
    }
  }

  /** Keeps a size below the number of initial members, if these are the flags of the same cluster. Its leader then shrinks it again. */
  passOnSize(records: StateRecords, initialMembers: readonly MemberRecord[]): void {
    const { selfManaged: old } = this.membership;
    const isListed = (member: MemberRecord): boolean => initialMembers.some((one) => sharesUrl(one, member));
    if (old === undefined || old.size >= initialMembers.length || !this.membership.members().every(isListed))
      return;
    const isShrinking = old.size < [...records.listState(memberPrefix)].length;
    const record = { ...firstRecord(old.size, old.fileSize), isShrinking };
    records.setState(selfManagedKey, LifecycleRecord.encode(record).finish());
  }

  /** `member update` can move a member to the URL of a removed one. */
  private get excluded(): readonly ExcludedMember[] {
    const members = this.membership.members();
    return this.membership.excluded.filter((one) => !members.some((member) => sharesUrl(member, one)));
  }

  private get membership(): Membership {
    const { stored } = this;
    // Only the object is read again, so it need not store its changes.
    const records: StateRecords = {
      getState: (key) => stored.get(key),
      setState: () => {},
      listState: (prefix) => [...stored].filter(([key]) => key.startsWith(prefix)),
    };
    this.loaded ??= new Membership({ records });
    return this.loaded;
  }
}
