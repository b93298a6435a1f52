/** `-w fields`: prints one `"Name" : value` per line. */

import { hexId, Quoter, quoteBytes, quoteText } from "../../base/go/format.js";
import { AlarmType, PermissionType, type ResponseHeader, type WatchEvent } from "../../client/index.js";
import type { KeyValue } from "../../gen/kv.js";
import type { Chunk } from "../standard-output.js";
import {
  answersOf,
  type EndpointHash,
  type EndpointHealth,
  type EndpointStatus,
  type Parts,
  type Printable,
  type Render,
} from "./printable.js";

export const renderFields: Render = (item, hex) => {
  const own = ownParts(item, hex);
  if (own === undefined) return undefined;
  if ("response" in item) return Iterator.concat(headerLines(item.response.header, hex), own);
  return item.kind === "watch" ? Iterator.concat(headerLines(item.answer.header, hex), own) : own;
};

/** What follows the header of a response. */
function ownParts(item: Printable, hex: boolean): Parts | undefined {
  switch (item.kind) {
    case "get": {
      const { kvs, more, count } = item.response;
      return Iterator.concat(pairParts("", kvs, hex), [field("More", more), field("Count", count)]);
    }
    case "put":
      return pairParts("Prev", [item.response.prevKv], hex);
    case "del": {
      const { deleted, prevKvs } = item.response;
      return Iterator.concat([field("Deleted", deleted)], pairParts("Prev", prevKvs, hex));
    }
    case "txn": {
      const answers = item.response.responses.flatMap(answersOf).values();
      const parts = answers.flatMap((answer) => renderFields(answer, hex, Number.POSITIVE_INFINITY)!);
      return Iterator.concat([field("Succeeded", item.response.succeeded)], parts);
    }
    case "memberList":
      return item.response.members.flatMap((member) => [
        field("ID", idText(member.ID, hex)),
        field("Name", quoteText(member.name)),
        ...member.peerURLs.map((url) => field("PeerURL", quoteText(url))),
        ...member.clientURLs.map((url) => field("ClientURL", quoteText(url))),
        field("IsLearner", member.isLearner),
        "\n",
      ]);
    case "endpointHealth":
      return item.items.flatMap(healthLines);
    case "endpointStatus":
      return item.items.flatMap((status) => statusLines(status, hex));
    case "endpointHashKv":
      return item.items.flatMap((hash) => hashLines(hash, hex));
    case "snapshotStatus": {
      const { hash, revision, totalKey, totalSize, version } = item.status;
      const size = [field("Keys", totalKey), field("Size", totalSize), field("Version", version)];
      return [field("Hash", hash), field("Revision", revision), ...size];
    }
    case "fileHash": {
      const { hash, hashRevision, compactRevision } = item.result;
      const revisions = [field("Hash revision", hashRevision), field("Compact revision", compactRevision)];
      return [field("Hash", hash), ...revisions];
    }
    case "alarm":
      return item.response.alarms.flatMap(({ memberID, alarm }) => [
        field("MemberID", idText(memberID, hex)),
        field("AlarmType", AlarmType[alarm] ?? alarm),
        "\n",
      ]);
    case "watch":
      return eventParts(item.answer.events, hex);
    case "leaseGrant":
    case "leaseKeepAlive":
      return [field("ID", leaseText(item.response.ID, hex)), field("TTL", item.response.TTL)];
    case "leaseRevoke":
    case "done":
      return [];
    case "leaseTimeToLive": {
      const { ID, TTL, grantedTTL, keys } = item.response;
      const own = [field("ID", leaseText(ID, hex)), field("TTL", TTL), field("GrantedTTL", grantedTTL)];
      return Iterator.concat(
        own,
        keys.values().map((key) => field("Key", quoteBytes(key))),
      );
    }
    case "leaseList":
      return item.response.leases.values().map(({ ID }) => field("ID", leaseText(ID, hex)));
    case "roleGet":
      return item.response.perm.flatMap(({ permType, key, rangeEnd }) => [
        // etcdctl prints two spaces here.
        field("PermType", ` ${PermissionType[permType] ?? permType}`),
        field("Key", quoteBytes(key)),
        field("RangeEnd", quoteBytes(rangeEnd)),
      ]);
    case "roleList":
      return [`"Roles" :${item.response.roles.map((role) => ` ${quoteText(role)}`).join("")}\n`];
    default:
      return undefined;
  }
}

function field(name: string, value: string | number | bigint | boolean): string {
  return `"${name}" : ${value}\n`;
}

function idText(id: bigint, hex: boolean): string {
  return hex ? hexId(id) : String(id);
}

function leaseText(id: bigint, hex: boolean): string {
  return hex ? hexId(id, 16) : String(id);
}

function headerLines(header: ResponseHeader | undefined, hex: boolean): string[] {
  const revision = header?.revision ?? 0n;
  return [
    field("ClusterID", idText(header?.clusterId ?? 0n, hex)),
    field("MemberID", idText(header?.memberId ?? 0n, hex)),
    // Responses that do not concern keys have no revision.
    ...(revision > 0n ? [field("Revision", revision)] : []),
    field("RaftTerm", header?.raftTerm ?? 0n),
  ];
}

function* eventParts(events: readonly WatchEvent[], hex: boolean): Generator<Chunk> {
  const quoter = new Quoter();
  for (const { type, kv, prevKv } of events) {
    yield field("Type", type.toUpperCase());
    yield* pairParts("Prev", [prevKv], hex, quoter);
    yield* pairParts("", [kv], hex, quoter);
  }
}

function* pairParts(
  prefix: "" | "Prev",
  kvs: readonly (KeyValue | undefined)[],
  hex: boolean,
  quoter = new Quoter(),
): Generator<Chunk> {
  for (const kv of kvs) {
    if (kv === undefined) continue;
    yield `"${prefix}Key" : `;
    yield quoter.quote(kv.key);
    yield `\n"${prefix}CreateRevision" : ${kv.createRevision}\n"${prefix}ModRevision" : ${kv.modRevision}\n`;
    yield `"${prefix}Version" : ${kv.version}\n"${prefix}Value" : `;
    yield quoter.quote(kv.value);
    yield `\n"${prefix}Lease" : ${leaseText(kv.lease, hex)}\n`;
  }
}

function healthLines(item: EndpointHealth): string[] {
  return [
    field("Endpoint", quoteText(item.endpoint)),
    field("Health", item.health),
    field("Took", item.took),
    field("Error", item.error),
    "\n",
  ];
}

function statusLines({ endpoint, response }: EndpointStatus, hex: boolean): string[] {
  return [
    ...headerLines(response.header, hex),
    field("Version", quoteText(response.version)),
    field("StorageVersion", quoteText(response.storageVersion)),
    field("DBSize", response.dbSize),
    field("DBSizeInUse", response.dbSizeInUse),
    field("DBSizeQuota", response.dbSizeQuota),
    field("Leader", response.leader),
    field("IsLearner", response.isLearner),
    field("RaftIndex", response.raftIndex),
    field("RaftAppliedIndex", response.raftAppliedIndex),
    field("Errors", `[${response.errors.join(" ")}]`),
    field("Endpoint", quoteText(endpoint)),
    field("DowngradeTargetVersion", quoteText(response.downgradeInfo?.targetVersion ?? "")),
    field("DowngradeEnabled", response.downgradeInfo?.enabled ?? false),
    ...(response.backup === undefined ? [] : [field("BackupAgeSeconds", response.backup.ageSeconds)]),
    "\n",
  ];
}

function hashLines({ endpoint, response }: EndpointHash, hex: boolean): string[] {
  return [
    ...headerLines(response.header, hex),
    field("Endpoint", quoteText(endpoint)),
    field("Hash", response.hash),
    field("HashRevision", response.hashRevision),
    "\n",
  ];
}
