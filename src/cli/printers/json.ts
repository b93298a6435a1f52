/**
 * `-w json`: prints etcd's messages byte for byte like Go's encoding/json. Fields are in the order of the
 * message, zero values are omitted, numbers have no quotes, and bytes are in base64.
 */

import { base64Text } from "../../base/bytes.js";
import { hexId, jsonText } from "../../base/go/format.js";
import type { Member, ResponseHeader, WatchEvent } from "../../client/index.js";
import type { ResponseOp, TxnResponse } from "../../gen/etcdserver.js";
import type { Printable, Render, WatchAnswer } from "./printable.js";

/** `"name":` in JSON, the property of our message and, for a nested message, its shape. */
type Shape = readonly {
  readonly label: string;
  readonly property: string;
  readonly inner: Shape | undefined;
}[];

/** Makes a shape from the JSON names of the fields, in their order. */
function shape(...fields: readonly (string | readonly [name: string, shape: Shape])[]): Shape {
  return fields.map((field) => {
    const [name, inner] = typeof field === "string" ? [field] : field;
    return {
      label: `"${name}":`,
      property: name.replace(/_(.)/g, (_, letter: string) => letter.toUpperCase()),
      inner,
    };
  });
}

const headerShape = shape("cluster_id", "member_id", "revision", "raft_term");
const header = ["header", headerShape] as const;
const kvShape = shape("key", "create_revision", "mod_revision", "version", "value", "lease");
const rangeShape = shape(header, ["kvs", kvShape], "more", "count");
const putShape = shape(header, ["prev_kv", kvShape]);
const deleteShape = shape(header, "deleted", ["prev_kvs", kvShape]);
const eventShape = shape("type", ["kv", kvShape], ["prev_kv", kvShape]);
const memberShape = shape("ID", "name", "peerURLs", "clientURLs", "isLearner");
const memberListShape = shape(header, ["members", memberShape]);
const memberAddShape = shape(header, ["member", memberShape], ["members", memberShape]);
const statusShape = shape(
  ...[header, "version", "dbSize", "leader", "raftIndex", "raftTerm", "raftAppliedIndex", "errors"],
  ...["dbSizeInUse", "isLearner", "storageVersion", "dbSizeQuota"],
  ["downgradeInfo", shape("enabled", "targetVersion")],
  ["backup", shape("ageSeconds")],
);
const hashShape = shape(header, "hash", "compact_revision", "hash_revision");
const alarmShape = shape(header, ["alarms", shape("memberID", "alarm")]);
const permissionShape = shape("permType", "key", "range_end");

export const renderJson: Render = function* (item, hex) {
  const parts = partsOf(item, hex);
  yield* hex && withHexIds.has(item.kind) ? Iterator.from(parts).map(hexIds) : parts;
  yield "\n";
};

/** Lists that have ids as hexadecimal text with --hex, like those of members. etcdctl ignores the flag here. */
const withHexIds: ReadonlySet<Printable["kind"]> = new Set([
  "endpointStatus",
  "endpointHashKv",
  "alarm",
  "leaseList",
]);

/** Inside of a JSON string, a quote has a backslash before it. So only names of fields match. */
function hexIds(json: string): string {
  return json.replace(
    /"(cluster_id|member_id|leader|memberID|id)":(\d+)/g,
    (_, name, id) => `"${name}":"${hexId(BigInt(id))}"`,
  );
}

/** A part never ends between the name of a field and its number, because `hexIds` looks for both. */
type JsonParts = readonly string[] | IteratorObject<string>;

function partsOf(item: Printable, hex: boolean): JsonParts {
  switch (item.kind) {
    case "get":
      return messageParts(item.response, rangeShape);
    case "del":
      return messageParts(item.response, deleteShape);
    case "txn":
      return txnParts(item.response);
    case "watch":
      return watchParts(item.answer);
    case "leaseTimeToLive": {
      const { header, ID, TTL, grantedTTL, keys } = item.response;
      const own = [`"id":${ID}`, `"ttl":${TTL}`, `"granted-ttl":${grantedTTL}`];
      return objectParts([
        ...fieldsOf(header ?? {}, headerShape),
        ...own,
        listField('"keys":', keys, bytesJson),
      ]);
    }
    case "leaseList": {
      const { header, leases } = item.response;
      const own =
        leases.length === 0 ? '"leases":[]' : listField('"leases":', leases, ({ ID }) => `{"id":${ID}}`);
      return objectParts([...fieldsOf(header ?? {}, headerShape), own]);
    }
    default:
      return [jsonOf(item, hex)];
  }
}

type LongKind = "get" | "del" | "txn" | "watch" | "leaseTimeToLive" | "leaseList";

function jsonOf(item: Exclude<Printable, { readonly kind: LongKind }>, hex: boolean): string {
  switch (item.kind) {
    case "put":
      return message(item.response, putShape);
    case "memberAdd":
      return hex
        ? hexMembersJson(item.response, item.response.member)
        : message(item.response, memberAddShape);
    case "memberList":
    case "memberRemove":
    case "memberUpdate":
    case "memberPromote":
      return hex ? hexMembersJson(item.response) : message(item.response, memberListShape);
    case "endpointHealth":
      return list(item.items, ({ endpoint, health, took, error }) => {
        const problem = error === "" ? "" : `,"error":${jsonText(error)}`;
        return `{"endpoint":${jsonText(endpoint)},"health":${health},"took":${jsonText(took)}${problem}}`;
      });
    case "endpointStatus":
      return list(item.items, ({ endpoint, response }) => {
        return `{"Endpoint":${jsonText(endpoint)},"Status":${message(response, statusShape)}}`;
      });
    case "endpointHashKv":
      return list(item.items, ({ endpoint, response }) => {
        return `{"Endpoint":${jsonText(endpoint)},"HashKV":${message(response, hashShape)}}`;
      });
    case "snapshotStatus": {
      const { hash, revision, totalKey, totalSize, version } = item.status;
      return JSON.stringify({ hash, revision, totalKey, totalSize, version });
    }
    case "fileHash": {
      const { hash, hashRevision, compactRevision } = item.result;
      return JSON.stringify({ hash, hashRevision, compactRevision });
    }
    case "moveLeader":
    case "leaseRevoke":
    case "done":
      return message(item.response, shape(header));
    case "downgrade":
      return message(item.response, shape(header, "version"));
    case "alarm":
      return message(item.response, alarmShape);
    case "authStatus":
      return message(item.response, shape(header, "enabled", "authRevision"));
    case "userList":
      return message(item.response, shape(header, "users"));
    case "userGet":
    case "roleList":
      return message(item.response, shape(header, "roles"));
    case "roleGet":
      return message(item.response, shape(header, ["perm", permissionShape]));
    case "authCheck": {
      const { user, access, range, grants } = item;
      const used = grants.map(({ role, permission }) => {
        return `{"role":${jsonText(role)},"perm":${message(permission, permissionShape)}}`;
      });
      const asked = [`"user":${jsonText(user)}`, `"access":"${access}"`, `"key":${bytesJson(range.key)}`];
      if (range.rangeEnd.length > 0) asked.push(`"range_end":${bytesJson(range.rangeEnd)}`);
      return `{${asked.join(",")},"allowed":${grants.length > 0},"by":[${used.join(",")}]}`;
    }
    case "rows":
      return JSON.stringify(item.data);
    case "serviceList":
      return JSON.stringify({ services: item.services });
    case "service":
      return JSON.stringify(item.service);
    case "leaseGrant": {
      const { header, ID, TTL, error } = item.response;
      return withHeaderFields(header, [`"ID":${ID}`, `"TTL":${TTL}`, `"Error":${jsonText(error)}`]);
    }
    case "leaseKeepAlive": {
      const { header, ID, TTL } = item.response;
      return withHeaderFields(header, [`"ID":${ID}`, `"TTL":${TTL}`]);
    }
  }
}

/** An empty list is nil in Go, which becomes null. */
function list<Item>(items: readonly Item[], render: (item: Item) => string): string {
  return items.length === 0 ? "null" : `[${items.map(render).join(",")}]`;
}

/**
 * Formats an object whose own fields are next to those of the header. Go's client embeds the header in these
 * types.
 */
function withHeaderFields(header: ResponseHeader | undefined, own: readonly string[]): string {
  return object([...fieldsOf(header ?? {}, headerShape), ...own]);
}

function bytesJson(bytes: Uint8Array): string {
  return `"${base64Text(bytes)}"`;
}

/** Formats a field with a list that may be long. An empty list is null, as in `list`. */
function* listField<Item>(
  label: string,
  items: readonly Item[],
  render: (item: Item) => string | JsonParts,
): Generator<string> {
  let before = `${label}[`;
  for (const item of items) {
    const json = render(item);
    if (typeof json === "string") yield before + json;
    else yield* withPrefix(before, json);
    before = ",";
  }
  yield items.length === 0 ? `${label}null` : "]";
}

function withPrefix(prefix: string, json: string | JsonParts): JsonParts {
  return typeof json === "string" ? [prefix + json] : Iterator.concat([prefix], json);
}

function* objectParts(fields: readonly (string | JsonParts)[]): Generator<string> {
  yield "{";
  for (const [at, field] of fields.entries()) yield* withPrefix(at === 0 ? "" : ",", field);
  yield "}";
}

/** Formats like `message`, with a part for each message of a list. */
function messageParts(source: object, shape: Shape): JsonParts {
  const fields = shape.flatMap<string | JsonParts>((field) => {
    const { label, property, inner } = field;
    const value = (source as Readonly<Record<string, unknown>>)[property];
    if (inner === undefined || !Array.isArray(value) || value.length === 0) return fieldsOf(source, [field]);
    return [listField(label, value, (item) => message(item, inner))];
  });
  return objectParts(fields);
}

function watchParts({ header, events, compactRevision, canceled, cancelReason }: WatchAnswer): JsonParts {
  return objectParts([
    `"Header":${header === undefined ? "null" : message(header, headerShape)}`,
    listField('"Events":', events, eventJson),
    `"CompactRevision":${compactRevision}`,
    `"Canceled":${canceled}`,
    '"Created":false',
    `"CancelReason":${jsonText(cancelReason)}`,
  ]);
}

function eventJson(event: WatchEvent): string {
  return message({ ...event, type: event.type === "delete" ? 1 : 0 }, eventShape);
}

function object(fields: readonly string[]): string {
  return `{${fields.join(",")}}`;
}

function message(source: object, shape: Shape): string {
  return `{${fieldsText(source, shape)}}`;
}

/** The fields as one text for `object`, or none. */
function fieldsOf(source: object, shape: Shape): string[] {
  const text = fieldsText(source, shape);
  return text === "" ? [] : [text];
}

function fieldsText(source: object, shape: Shape): string {
  let fields = "";
  for (const { label, property, inner } of shape) {
    const text = valueText((source as Readonly<Record<string, unknown>>)[property], inner);
    if (text !== undefined) fields += (fields === "" ? label : `,${label}`) + text;
  }
  return fields;
}

/** Returns undefined for a value that is omitted. */
function valueText(value: unknown, shape: Shape | undefined): string | undefined {
  if (value === undefined || value === 0n || value === 0 || value === false || value === "") return undefined;
  if (typeof value === "string") return jsonText(value);
  if (value instanceof Uint8Array) {
    return value.length === 0 ? undefined : bytesJson(value);
  }
  if (Array.isArray(value)) {
    if (value.length === 0) return undefined;
    return `[${value.map((item) => (shape === undefined ? jsonText(item) : message(item, shape))).join(",")}]`;
  }
  return shape === undefined ? String(value) : message(value as object, shape);
}

function txnParts(response: TxnResponse): JsonParts {
  const { responses } = response;
  const answerOf = (operation: ResponseOp) =>
    Iterator.concat(['{"Response":{'], answerParts(operation), ["}}"]);
  const answers = responses.length === 0 ? [] : [listField('"responses":', responses, answerOf)];
  return objectParts([...fieldsOf(response, shape(header, "succeeded")), ...answers]);
}

function answerParts({ response }: ResponseOp): JsonParts {
  switch (response?.$case) {
    case "responseRange":
      return withPrefix('"response_range":', messageParts(response.value, rangeShape));
    case "responsePut":
      return withPrefix('"response_put":', message(response.value, putShape));
    case "responseDeleteRange":
      return withPrefix('"response_delete_range":', messageParts(response.value, deleteShape));
    case "responseTxn":
      return withPrefix('"response_txn":', txnParts(response.value));
    case undefined:
      return [];
  }
}

/** The JSON of a response about members under --hex. It has all ids as strings, including zero. */
function hexMembersJson(
  { header, members }: { readonly header: ResponseHeader | undefined; readonly members: readonly Member[] },
  added?: Member,
): string {
  const member = added === undefined ? "" : `,"member":${hexMemberJson(added)}`;
  return `{"header":${hexHeaderJson(header)}${member},"members":[${members.map(hexMemberJson).join(",")}]}`;
}

function hexHeaderJson(header: ResponseHeader | undefined): string {
  if (header === undefined) return "null";
  const ids = [`"cluster_id":"${hexId(header.clusterId)}"`, `"member_id":"${hexId(header.memberId)}"`];
  return object([...ids, ...fieldsOf(header, headerShape.slice(2))]);
}

function hexMemberJson(member: Member): string {
  return object([`"ID":"${hexId(member.ID)}"`, ...fieldsOf(member, memberShape.slice(1))]);
}
