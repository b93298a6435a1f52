/** The place of each state record of a store in etcd's file. */

import { AssertionError } from "../../base/assert.js";
import type { Revision } from "../../base/brand.js";
import { bytesToLatin1, emptyBytes, utf8Bytes } from "../../base/bytes.js";
import { alarmPrefix } from "../../core/apply/alarms.js";
import { usageLimitsKey } from "../../core/apply/usage-limits.js";
import { decodeRevision } from "../../core/auth/auth-store.js";
import { authRecords } from "../../core/auth/records.js";
import { decodeLease, encodeLease, Lease } from "../../core/lease/lease.js";
import { leasePrefix } from "../../core/lease/lease-table.js";
import {
  confStateKey,
  decodeNumber,
  finishedCompactionKey,
  revisionKey,
  scheduledCompactionKey,
} from "../../core/member/replicated-state.js";
import { decodeMember } from "../../core/membership/member-record.js";
import {
  clusterVersionKey,
  downgradeKey,
  featureVersionKey,
  memberPrefix,
  planPrefix,
  selfManagedKey,
} from "../../core/membership/membership.js";
import { removedPrefix } from "../../core/membership/removed-members.js";
import { revisionKeyBytes, revisionKeyMemory, writeRevisionKey } from "../../core/mvcc/revision-key.js";
import { decodeConfState } from "../../core/raft/codec.js";
import { replicationKey } from "../../core/timelines/record.js";
import { Role as RoleRecord, User as UserRecord } from "../../gen/auth.js";
import { AlarmMember, AlarmType } from "../../gen/etcdserver.js";
import {
  authKeys,
  type BucketName,
  encodeConfStateJson,
  encodeDowngradeJson,
  encodeMemberJson,
  encodeMemberKey,
  encodeUint64,
  downgradeKey as etcdDowngradeKey,
  clusterVersionKey as etcdVersionKey,
  metaKeys,
} from "./etcd-schema.js";

export interface BucketPair {
  readonly bucket: BucketName;
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

/** Undefined for a record that etcd's file does not have. */
export function pairOfState(key: string, value: Uint8Array): BucketPair | undefined {
  const slash = key.indexOf("/") + 1;
  const id = (): bigint => BigInt(`0x${key.slice(key.lastIndexOf("/") + 1)}`);
  switch (key.slice(0, slash)) {
    case leasePrefix: {
      // With its full time: an etcd that starts from this would give it only the time left, at each renewal.
      const { id: lease, ttlSeconds } = decodeLease(value);
      return { bucket: "lease", key: encodeUint64(lease), value: encodeLease(new Lease(lease, ttlSeconds)) };
    }
    case memberPrefix:
      return { bucket: "members", key: encodeMemberKey(id()), value: encodeMemberJson(decodeMember(value)) };
    case planPrefix:
      return undefined;
    case removedPrefix:
      return { bucket: "members_removed", key: encodeMemberKey(id()), value: utf8Bytes("removed") };
    case alarmPrefix: {
      const alarm = key.startsWith("NOSPACE", slash) ? AlarmType.NOSPACE : AlarmType.CORRUPT;
      return {
        bucket: "alarm",
        key: AlarmMember.encode({ memberID: id(), alarm }).finish(),
        value: emptyBytes,
      };
    }
  }
  if (key.startsWith(authRecords.users)) {
    return { bucket: "authUsers", key: UserRecord.decode(value).name, value };
  }
  if (key.startsWith(authRecords.roles)) {
    return { bucket: "authRoles", key: RoleRecord.decode(value).name, value };
  }
  switch (key) {
    case authRecords.enabled:
      return { bucket: "auth", key: utf8Bytes(authKeys.enabled), value: Uint8Array.of(1) };
    case authRecords.revision:
      return {
        bucket: "auth",
        key: utf8Bytes(authKeys.revision),
        value: encodeUint64(decodeRevision(value)),
      };
    case usageLimitsKey:
      return { bucket: "quorateLimits", key: utf8Bytes("all"), value };
    case clusterVersionKey:
      return { bucket: "cluster", key: utf8Bytes(etcdVersionKey), value };
    case downgradeKey: {
      const json = encodeDowngradeJson(bytesToLatin1(value));
      return { bucket: "cluster", key: utf8Bytes(etcdDowngradeKey), value: json };
    }
    case confStateKey:
      return metaPair(metaKeys.confState, encodeConfStateJson(decodeConfState(value)));
    case scheduledCompactionKey:
      return compactionPair(metaKeys.scheduledCompaction, decodeNumber(value, 0));
    case finishedCompactionKey:
      // A view may leave out the dead revisions of a later compaction (snapshot.ts).
      return undefined;
    case selfManagedKey:
      return ownMemberPair(key, value);
    case featureVersionKey:
      // A restored cluster has a log of its own.
      return undefined;
    case replicationKey:
      return { bucket: "quorateStandby", key: utf8Bytes("state"), value };
    case revisionKey:
      // etcd finds it in its keys, or as the compacted revision (snapshot.ts).
      return undefined;
    default:
      throw new AssertionError(`a backup has no place for the state record ${key}`);
  }
}

/** The record of a removed member, if it has more than etcd's file can say. */
export function exclusionPair(key: string, value: Uint8Array): BucketPair | undefined {
  return key.startsWith(removedPrefix) && value.length > 0 ? ownMemberPair(key, value) : undefined;
}

function ownMemberPair(key: string, value: Uint8Array): BucketPair {
  return { bucket: "quorateMembers", key: utf8Bytes(key), value };
}

export function metaPair(key: string, value: Uint8Array): BucketPair {
  return { bucket: "meta", key: utf8Bytes(key), value };
}

export function compactionPair(name: string, revision: Revision): BucketPair {
  const key = revisionKeyMemory();
  writeRevisionKey(key, revision, 0);
  return metaPair(name, key.subarray(0, revisionKeyBytes));
}
