/**
 * Computes the ids of members and clusters like etcd: the first eight bytes of a SHA-1, big-endian. Members
 * of both systems therefore get the same ids from the same flags.
 */
import { createHash } from "node:crypto";
import type { ClusterId, MemberId } from "../../base/brand.js";

/**
 * Computes the id of a member from its peer URLs.
 *
 * - For a founding member, `clusterToken` is added.
 * - For a member that joins a running cluster, the token is "" and `unixSeconds` is the current time. A new
 *   member therefore gets another id than a removed member with the same URLs.
 */
export function memberIdOf(
  peerUrls: readonly string[],
  clusterToken: string,
  unixSeconds?: number,
): MemberId {
  return firstEightBytes(Buffer.from(`${[...peerUrls].sort().join("")}${clusterToken}${unixSeconds ?? ""}`));
}

export function clusterIdOf(memberIds: readonly MemberId[]): ClusterId {
  const sorted = [...memberIds].sort((a, b) => (a < b ? -1 : a > b ? 1 : 0));
  const bytes = Buffer.alloc(8 * sorted.length);
  sorted.forEach((id, at) => {
    bytes.writeBigUInt64BE(id, 8 * at);
  });
  return firstEightBytes(bytes);
}

/** The id of a self-managed cluster. It is as random as the data ids in the agreement of its initial members. */
export function agreedClusterId(agreement: string): ClusterId {
  return firstEightBytes(Buffer.from(agreement));
}

/** Formats an id for log lines and responses: lower-case hexadecimal without leading zeros. */
export function formatId(id: bigint): string {
  return id.toString(16);
}

function firstEightBytes(input: Buffer): bigint {
  return createHash("sha1").update(input).digest().readBigUInt64BE(0);
}
