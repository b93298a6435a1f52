/**
 * The members that have left the cluster. Their ids are stored forever: a member that returned with its old id could vote twice in one term
 * (etcd-io/etcd #12227).
 *
 * The record of one that an operator has removed or replaced also has its peer URLs, so that a self-managed cluster does not admit it under a
 * new id. Only a leader's answer to a join depends on them, and never the result of an entry. So they need no feature version: release 0.7
 * reads only the key of the record. A restore passes them on (core/member/former-members.ts).
 */
import type { MemberId } from "../../base/brand.js";
import { emptyBytes } from "../../base/bytes.js";
import type { StateRecords } from "../../base/state-records.js";
import { Exclusion } from "../../gen/lifecycle.js";
import { idKey, type MemberRecord } from "./member-record.js";

export const removedPrefix = "removed/";
/** Part of the effect of a log entry. With five hosts replaced each week, the oldest exclusion ends after four years. */
export const exclusionsKept = 1_000;

/** "excluded": only `member add` admits it again. "may return": it leaves for a smaller size, a rebuild or a forced cluster. */
export type Removal = "excluded" | "may return";

export type ExcludedMember = Pick<MemberRecord, "id" | "peerUrls">;

export class RemovedMembers {
  private readonly removed = new Set<MemberId>();
  /** Oldest first. */
  private exclusions: readonly ExcludedMember[];

  constructor(private readonly deps: { readonly records: StateRecords }) {
    const stored: (ExcludedMember & Exclusion)[] = [];
    for (const [key, bytes] of deps.records.listState(removedPrefix)) {
      const id = BigInt(`0x${key.slice(removedPrefix.length)}`);
      this.removed.add(id);
      if (bytes.length > 0) stored.push({ id, ...Exclusion.decode(bytes) });
    }
    this.exclusions = stored
      .sort((a, b) => a.ordinal - b.ordinal)
      .map(({ id, peerUrls }) => ({ id, peerUrls }));
  }

  get excluded(): readonly ExcludedMember[] {
    return this.exclusions;
  }

  ids(): readonly MemberId[] {
    return [...this.removed];
  }

  has(id: MemberId): boolean {
    return this.removed.has(id);
  }

  add({ id, peerUrls }: ExcludedMember, removal: Removal): void {
    // The last removal at a URL decides. Release 0.7 may have added this member, and it ends no exclusion.
    this.readmit(peerUrls);
    this.removed.add(id);
    const exclusion = { ordinal: this.removed.size, peerUrls: [...peerUrls] };
    this.store(id, removal === "excluded" ? Exclusion.encode(exclusion).finish() : emptyBytes);
    if (removal !== "excluded") return;
    this.exclusions = [...this.exclusions, { id, peerUrls }];
    this.forget(this.exclusions.slice(0, -exclusionsKept));
  }

  /** Ends the exclusions at any of these URLs. */
  readmit(peerUrls: readonly string[]): void {
    this.forget(this.exclusions.filter((one) => one.peerUrls.some((url) => peerUrls.includes(url))));
  }

  private forget(ended: readonly ExcludedMember[]): void {
    for (const { id } of ended) this.store(id, emptyBytes);
    this.exclusions = this.exclusions.filter((one) => !ended.includes(one));
  }

  private store(id: MemberId, value: Uint8Array): void {
    this.deps.records.setState(idKey(removedPrefix, id), value);
  }
}
