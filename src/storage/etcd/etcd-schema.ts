/** The buckets of etcd's database and the encodings of their small records (server/storage/schema). */
import type { MemberId } from "../../base/brand.js";
import { allocateBytes, utf8Bytes, viewOf } from "../../base/bytes.js";
import type { MemberRecord } from "../../core/membership/member-record.js";
import type { ConfState } from "../../core/raft/types.js";
import { SnapshotError } from "./snapshot-error.js";

/** An etcd member that takes over a file stops when it needs one that is missing, so each file has all of them. */
export const etcdBuckets = [
  "key",
  "meta",
  "lease",
  "alarm",
  "cluster",
  "members",
  "members_removed",
  "auth",
  "authUsers",
  "authRoles",
] as const;

export type BucketName =
  | (typeof etcdBuckets)[number]
  /** This bucket is our own, and etcd ignores it. */
  | "quorateLimits"
  | "quorateMembers"
  | "quorateStandby";

/** Keys of the bucket `meta`. */
export const metaKeys = {
  /** The newest log entry whose effects the file contains, and its term. */
  index: "consistent_index",
  term: "term",
  confState: "confState",
  storageVersion: "storageVersion",
  /** The newest compaction that was decided, and the newest that is finished: a revision key. */
  scheduledCompaction: "scheduledCompactRev",
  finishedCompaction: "finishedCompactRev",
} as const;

/** Keys of the bucket `auth`. */
export const authKeys = { enabled: "authEnabled", revision: "authRevision" } as const;

/** Key of the cluster version in the bucket `cluster`. */
export const clusterVersionKey = "clusterVersion";
/** Key of the downgrade under way, in the same bucket. */
export const downgradeKey = "downgrade";

/** Big-endian, as the keys of leases and the numbers in `meta`. */
export function encodeUint64(value: number | bigint): Uint8Array {
  const bytes = allocateBytes(8);
  new DataView(bytes.buffer, bytes.byteOffset, 8).setBigUint64(0, BigInt(value));
  return bytes;
}

/** Errors: SnapshotError if the bytes are too few. */
export function decodeUint64(bytes: Uint8Array): number {
  if (bytes.length < 8) throw new SnapshotError(`a number has ${bytes.length} bytes instead of 8`);
  return Number(viewOf(bytes).getBigUint64(0));
}

/** The key of a member, which is also that of a removed one. */
export function encodeMemberKey(id: MemberId): Uint8Array {
  return utf8Bytes(id.toString(16));
}

/** JSON, written by hand because a JavaScript number cannot hold an id. */
export function encodeMemberJson(member: MemberRecord): Uint8Array {
  const { id, peerUrls, isLearner, name, clientUrls } = member;
  const fields = [`"id":${id}`, `"peerURLs":${JSON.stringify(peerUrls)}`];
  if (isLearner) fields.push('"isLearner":true');
  if (name !== "") fields.push(`"name":${JSON.stringify(name)}`);
  if (clientUrls.length > 0) fields.push(`"clientURLs":${JSON.stringify(clientUrls)}`);
  return utf8Bytes(`{${fields.join()}}`);
}

interface EtcdMember {
  readonly id: string;
  readonly peerURLs?: readonly string[];
  readonly isLearner?: boolean;
  readonly name?: string;
  readonly clientURLs?: readonly string[];
}

/** The answer of etcd's peer port to `GET /members`: a list of what the database has for each. Errors: SyntaxError. */
export function decodeMemberList(json: string): readonly MemberRecord[] {
  // A number of JavaScript would round the id. In a string, the quotes would have backslashes.
  const members: readonly EtcdMember[] = JSON.parse(json.replace(/"id":(\d+)/g, '"id":"$1"'));
  return members.map(({ id, peerURLs = [], isLearner = false, name = "", clientURLs = [] }) => ({
    id: BigInt(id),
    peerUrls: peerURLs,
    isLearner,
    name,
    clientUrls: clientURLs,
  }));
}

/** Errors: SyntaxError. */
export function decodeMemberJson(json: string): MemberRecord {
  return decodeMemberList(`[${json}]`)[0]!;
}

/** The version that a downgrade leads to; undefined if none is under way. Errors: SyntaxError. */
export function decodeDowngradeJson(json: string): string | undefined {
  const downgrade = JSON.parse(json);
  return downgrade.enabled === true ? downgrade["target-version"] : undefined;
}

export function encodeDowngradeJson(target: string): Uint8Array {
  return utf8Bytes(JSON.stringify({ "target-version": target, enabled: true }));
}

export function encodeConfStateJson(confState: ConfState): Uint8Array {
  const { voters, learners, votersOutgoing, learnersNext, autoLeave } = confState;
  const lists = { voters, learners, voters_outgoing: votersOutgoing, learners_next: learnersNext };
  const fields = Object.entries(lists)
    .filter(([, ids]) => ids.length > 0)
    .map(([name, ids]) => `"${name}":[${ids.join()}]`);
  return utf8Bytes(`{${[...fields, `"auto_leave":${autoLeave}`].join()}}`);
}
