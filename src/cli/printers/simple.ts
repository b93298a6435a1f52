/** `-w simple`: for humans and line-based scripts. Keys and values are printed as raw bytes. */

import { emptyBytes, zeroByte } from "../../base/bytes.js";
import { hexId } from "../../base/go/format.js";
import { escapeControls } from "../../base/text/printed-text.js";
import { timestampText } from "../../base/text/quantities.js";
import type { KeyRange } from "../../client/bytes.js";
import {
  AlarmType,
  type Permission,
  PermissionType,
  prefixEnd,
  type ResponseHeader,
} from "../../client/index.js";
import type { ListedService } from "../../client/recipes/index.js";
import type { LeaseTimeToLiveResponse } from "../../gen/etcdserver.js";
import type { KeyValue } from "../../gen/kv.js";
import { answersOf, type Printable, type Render } from "./printable.js";
import { alignedLines, rowsOf } from "./rows.js";

const newline = Buffer.from("\n");
const space = Buffer.from(" ");
const hexDigits = Buffer.from("0123456789abcdef");
const eventLines = { put: line("PUT"), delete: line("DELETE") } as const;

/** All parts are bytes, so that the host escapes none of them. */
export const renderSimple: Render = (item, hex) => partsOf(item, hex);

function* partsOf(item: Printable, hex: boolean): Generator<Uint8Array> {
  switch (item.kind) {
    case "get":
      return yield* pairParts(item.response.kvs, hex, item.valueOnly);
    case "put":
      yield line("OK");
      return yield* pairParts([item.response.prevKv], hex);
    case "del":
      yield line(String(item.response.deleted));
      return yield* pairParts(item.response.prevKvs, hex);
    case "txn":
      yield line(item.response.succeeded ? "SUCCESS" : "FAILURE");
      for (const answer of item.response.responses.flatMap(answersOf)) {
        yield newline;
        yield* partsOf(answer, hex);
      }
      return;
    case "watch":
      for (const { type, kv, prevKv } of item.answer.events) {
        yield eventLines[type];
        yield* pairParts([prevKv, kv], hex);
      }
      return;
    case "leaseTimeToLive":
      return yield* timeToLiveParts(item.response, item.withKeys);
    case "leaseList":
      yield line(`found ${item.response.leases.length} leases`);
      for (const { ID } of item.response.leases) yield line(leaseId(ID));
      return;
    case "rows":
      for (const text of alignedLines(item)) yield line(text);
      return;
    default:
      yield* shortParts(item);
  }
}

type LongKind = "get" | "put" | "del" | "txn" | "watch" | "leaseTimeToLive" | "leaseList" | "rows";

function shortParts(item: Exclude<Printable, { readonly kind: LongKind }>): Uint8Array[] {
  switch (item.kind) {
    case "memberAdd": {
      const { header, member } = item.response;
      const role = member?.isLearner === true ? " as learner " : " ";
      return [line(`Member ${paddedId(member?.ID)} added${role}to cluster ${paddedId(header?.clusterId)}`)];
    }
    case "memberRemove":
      return [memberLine(item.id, "removed from", item.response.header)];
    case "memberUpdate":
      return [memberLine(item.id, "updated in", item.response.header)];
    case "memberPromote":
      return [memberLine(item.id, "promoted in", item.response.header)];
    case "endpointHealth":
      // The command prints unhealthy endpoints to standard error.
      return item.items
        .filter(({ error }) => error === "")
        .map(({ endpoint, took }) =>
          line(`${endpoint} is healthy: successfully committed proposal: took = ${took}`),
        );
    case "memberList":
    case "endpointStatus":
    case "endpointHashKv":
    case "snapshotStatus":
    case "fileHash":
      return rowsOf(item)!.rows.map((row) => line(row.join(", ")));
    case "moveLeader":
      return [line(`Leadership transferred from ${hexId(item.leader)} to ${hexId(item.target)}`)];
    case "downgrade":
      return [line(`Downgrade ${item.action} success, cluster version ${item.response.version}`)];
    case "alarm":
      return item.response.alarms.map((alarm) => {
        // Protobuf's text format omits fields that are zero.
        const member = alarm.memberID === 0n ? [] : [`memberID:${alarm.memberID}`];
        const kind = alarm.alarm === AlarmType.NONE ? [] : [`alarm:${AlarmType[alarm.alarm]}`];
        return line([...member, ...kind].join(" "));
      });
    case "leaseGrant":
      return [line(`lease ${leaseId(item.response.ID)} granted with TTL(${item.response.TTL}s)`)];
    case "leaseRevoke":
      return [line(`lease ${leaseId(item.id)} revoked`)];
    case "leaseKeepAlive":
      return [line(`lease ${leaseId(item.response.ID)} keepalived with TTL(${item.response.TTL})`)];
    case "done":
      return [line(escapeControls(item.text))];
    case "authStatus": {
      const { enabled, authRevision } = item.response;
      return [line(`Authentication Status: ${enabled}`), line(`AuthRevision: ${authRevision}`)];
    }
    case "userGet":
      return [line(`User: ${item.user}`), line(["Roles:", ...item.response.roles].join(" "))];
    case "userList":
      return item.response.users.map(line);
    case "roleGet":
      return roleParts(item.role, item.response.perm);
    case "roleList":
      return item.response.roles.map(line);
    case "authCheck": {
      const { user, access, range, grants } = item;
      const answer = `User ${user} ${grants.length === 0 ? "may not" : "may"} ${access}:`;
      return [
        line(answer),
        ...permissionParts(range),
        ...grants.flatMap(({ role, permission }) => [
          line(`By role ${role}, ${PermissionType[permission.permType]?.toLowerCase()}:`),
          ...permissionParts(permission),
        ]),
      ];
    }
    case "serviceList":
      return item.services.flatMap(serviceLines).map((text) => line(escapeControls(text)));
    case "service":
      return item.service.instances.map((each) => line(escapeControls(each.address)));
  }
}

function serviceLines({ name, instances, unavailable = [] }: ListedService): readonly string[] {
  return [
    ...instances.map(({ address }) => `${name} ${address}`),
    ...unavailable.map(
      ({ address, state, hostName, sinceMs, reason }) =>
        `${name} ${address} ${state} on ${hostName} since ${timestampText(sinceMs)}: ${reason}`,
    ),
  ];
}

function line(text: string): Uint8Array {
  return Buffer.from(`${text}\n`);
}

/** Formats an id with leading spaces, 16 characters wide. */
function paddedId(id: bigint | undefined): string {
  return hexId(id ?? 0n).padStart(16);
}

function memberLine(id: bigint, what: string, header: ResponseHeader | undefined): Uint8Array {
  return line(`Member ${paddedId(id)} ${what} cluster ${paddedId(header?.clusterId)}`);
}

function leaseId(id: bigint): string {
  return hexId(id, 16);
}

function* timeToLiveParts(response: LeaseTimeToLiveResponse, withKeys: boolean): Generator<Uint8Array> {
  const { ID, TTL, grantedTTL, keys } = response;
  if (grantedTTL === 0n && TTL === -1n) return yield line(`lease ${leaseId(ID)} already expired`);
  yield Buffer.from(`lease ${leaseId(ID)} granted with TTL(${grantedTTL}s), remaining(${TTL}s)`);
  if (!withKeys) return yield newline;
  yield Buffer.from(", attached keys([");
  for (const [at, key] of keys.entries()) {
    if (at > 0) yield space;
    yield key;
  }
  yield line("])");
}

function roleParts(role: string, permissions: readonly Permission[]): Uint8Array[] {
  const all = role === "root" && permissions.length === 0 ? [permissionOfRoot] : permissions;
  const permitted = (type: PermissionType): Uint8Array[] =>
    all
      .filter(({ permType }) => permType === type || permType === PermissionType.READWRITE)
      .flatMap(permissionParts);
  return [
    line(`Role ${role}`),
    line("KV Read:"),
    ...permitted(PermissionType.READ),
    line("KV Write:"),
    ...permitted(PermissionType.WRITE),
  ];
}

function permissionParts({ key, rangeEnd }: KeyRange): Uint8Array[] {
  if (rangeEnd.length === 0) return [Buffer.from("\t"), key, newline];
  const isOpen = Buffer.compare(rangeEnd, zeroByte) === 0;
  const end = isOpen ? [Buffer.from("<open ended>")] : [rangeEnd, Buffer.from(")")];
  const isPrefix = key.length > 0 && Buffer.compare(prefixEnd(key), rangeEnd) === 0;
  const prefix = isPrefix ? [Buffer.from(" (prefix "), key, Buffer.from(")")] : [];
  return [Buffer.from("\t["), key, Buffer.from(", "), ...end, ...prefix, newline];
}

function* pairParts(
  kvs: readonly (KeyValue | undefined)[],
  hex: boolean,
  valueOnly = false,
): Generator<Uint8Array> {
  for (const kv of kvs) {
    if (kv === undefined) continue;
    if (!valueOnly) {
      yield hex ? hexEscaped(kv.key) : kv.key;
      yield newline;
    }
    yield hex ? hexEscaped(kv.value) : kv.value;
    yield newline;
  }
}

/** Escapes bytes as "\x61\x62", which `echo -e` and `printf` convert back. */
function hexEscaped(bytes: Uint8Array): Uint8Array {
  const escaped = Buffer.allocUnsafe(4 * bytes.length).fill("\\x00");
  for (let at = 0; at < bytes.length; at++) {
    escaped[4 * at + 2] = hexDigits[bytes[at]! >> 4]!;
    escaped[4 * at + 3] = hexDigits[bytes[at]! & 0xf]!;
  }
  return escaped;
}

/** The role root may do everything. A server that does not store the role returns no permissions for it. */
export const permissionOfRoot: Permission = {
  permType: PermissionType.READWRITE,
  key: emptyBytes,
  rangeEnd: zeroByte,
};
