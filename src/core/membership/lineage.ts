/**
 * Tells apart data that do not belong together. Ids of members and clusters come from URLs and flags, so a member comes back under the
 * same ids after its disk was lost, or after it was restored from a backup. Its log begins like the others', and would continue with their
 * entries.
 *
 * So each data directory has a random id. Members remember the ids of the others, and speak with nobody whose data are not those that
 * they know. Members that were restored know each other no more. They compare what they were restored from.
 *
 * Example: m1, m2 and m3 form a cluster. The disk of m3 is lost, and m3 is restored from last night's backup. It has a new id, so m1 and
 * m2 refuse it. Where all three are restored from one file, they begin without memories and agree on the backup.
 */
import type { MemberId } from "../../base/brand.js";
import type { MemberRecord } from "./member-record.js";

/** Where the data of a member come from. */
export interface Lineage {
  /** Random: of this data directory. */
  readonly dataId: string;
  /**
   * Of the backup with which the cluster began; the same for all members that were restored from it. "" if it began without one.
   * Undefined for a new member that has met no other yet: it takes over what that one has.
   */
  readonly backupId: string | undefined;
}

/** To be kept with the data. */
export interface LineageRecord extends Lineage {
  /** False for data of a release that did not write the id into its log. */
  readonly inLog: boolean;
  /** The data of the other members, by the hexadecimal id of the member. */
  readonly known: Readonly<Record<string, string>>;
}

export class Acquaintances implements Lineage {
  /** Why another member refused this one last. */
  refusal: string | undefined;

  constructor(
    private record: LineageRecord,
    /** Keeps the record. It changes when this member meets another one for the first time. */
    private readonly keep: (record: LineageRecord) => void,
  ) {}

  get dataId(): string {
    return this.record.dataId;
  }

  get backupId(): string | undefined {
    return this.record.backupId;
  }

  /**
   * This member meets `peer`. Returns the reason why they must not speak with each other, or undefined if they may. `member` is what the
   * log says about the peer. `hasQuorum`: this member works in a majority, without the peer, so its data are the newer ones. Peers of other
   * programs and of older releases have no lineage.
   */
  meet(
    peer: MemberId,
    lineage: Lineage | undefined,
    member: MemberRecord | undefined,
    hasQuorum = false,
  ): string | undefined {
    if (lineage === undefined) return undefined;
    const name = `member ${peer.toString(16)}${member?.name ? ` (${member.name})` : ""}`;
    const { record } = this;
    const id = peer.toString(16);
    const known = record.known[id];
    // A member that has never served clients may begin again: it has acknowledged nothing.
    const hasServed = (member?.clientUrls.length ?? 0) > 0;
    if (known !== undefined && known !== lineage.dataId && hasServed) {
      return (
        `${name} has other data than before: they were lost, or restored from a backup; ${repairOf(id)}` +
        (hasQuorum ? quorumText : ", or restore all members from one file")
      );
    }
    // The log of a new member names nobody, until it gets the log of the others.
    const backupId = record.backupId ?? (member === undefined ? lineage.backupId : "");
    if (lineage.backupId !== undefined && backupId !== lineage.backupId) {
      const problem = `${name} was not restored from the same backup as this member`;
      if (hasQuorum) return `${problem}; ${repairOf(id)}${quorumText}`;
      return (
        `${problem}; if the other members have a quorum, repair the one that was restored ("etcdctl member repair"); ` +
        "otherwise restore all members from one file, with the same flags"
      );
    }
    if (known !== lineage.dataId || backupId !== record.backupId) {
      this.record = { ...record, backupId, known: { ...record.known, [id]: lineage.dataId } };
      this.keep(this.record);
    }
    return undefined;
  }
}

const repairOf = (id: string): string =>
  `run "etcdctl member repair ${id}" at a member that has kept its data`;
const quorumText = ": those members have a quorum and the newer data";
