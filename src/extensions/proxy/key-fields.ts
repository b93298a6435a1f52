/**
 * Where the messages of the API hold keys. The proxy reads it (`--namespace`), and a test compares the row of each call with it
 * (`CallRow.keys`), from which permissions, limits and the audit log know the keys of a request. A field of bytes without a place here
 * fails that test.
 */
import type { DescMessage } from "@bufbuild/protobuf";
import { oncePerObject } from "../../base/collections/once-per-object.js";

/** What a field of bytes holds. A user of a namespace sees each key without the prefix. */
export type KeyFieldKind =
  /** A key; if it is empty, there is none. */
  | "key"
  /** A key; if it is empty, it stands for the first of all keys. */
  | "first key"
  /** The end of a range, like `KeySpan.rangeEnd`. */
  | "end"
  /** The beginning of keys. Empty: all. */
  | "prefix"
  /** A "key" or "prefix" in a message whose keys are those of another field. */
  | "other key"
  | "other prefix"
  /** Keys of the whole cluster: those that only administrators see or set, like permissions. */
  | "of the cluster"
  | "no key";

const span = { key: "key", range_end: "end" } as const;
const ofCluster = { key: "of the cluster", range_end: "of the cluster" } as const;

/** The kinds of each message's fields, by message name. */
export const keyFields: Readonly<Record<string, Readonly<Record<string, KeyFieldKind>>>> = {
  "mvccpb.KeyValue": { key: "key", value: "no key" },
  "etcdserverpb.RangeRequest": span,
  "etcdserverpb.PutRequest": { key: "key", value: "no key" },
  "etcdserverpb.DeleteRangeRequest": span,
  "etcdserverpb.Compare": { ...span, value: "no key" },
  "etcdserverpb.WatchCreateRequest": { key: "first key", range_end: "end" },
  "etcdserverpb.LeaseTimeToLiveResponse": { keys: "key" },
  "etcdserverpb.SnapshotResponse": { blob: "no key" },
  "etcdserverpb.AuthRoleRevokePermissionRequest": ofCluster,
  "authpb.Permission": ofCluster,
  "v3lockpb.LockRequest": { name: "prefix" },
  "v3lockpb.LockResponse": { key: "key" },
  "v3lockpb.UnlockRequest": { key: "key" },
  "v3electionpb.CampaignRequest": { name: "prefix", value: "no key" },
  "v3electionpb.LeaderRequest": { name: "prefix" },
  "v3electionpb.LeaderKey": { name: "other prefix", key: "key" },
  "v3electionpb.ProclaimRequest": { value: "no key" },
  "quorate.v1.KeyListRequest": {
    prefix: "prefix",
    from: "other key",
    delimiter: "no key",
    contains: "no key",
  },
  "quorate.v1.KeyListEntry": { name: "key" },
  "quorate.v1.UsageLimit": { prefix: "of the cluster" },
  "quorate.v1.AuditSearchRequest": ofCluster,
  "quorate.v1.SlowRequest": { key: "of the cluster" },
  "quorate.v1.SlowWatch": ofCluster,
  "quorate.v1.BusyName": { name: "of the cluster" },
  "quorate.v1.FollowedEntry": { data: "of the cluster" },
  "quorate.v1.StoreRecord": { value: "of the cluster" },
  "quorate.v1.StoreRevision": { key_value: "of the cluster" },
};

/** Maps a field number to what the field holds, or to the nested message that contains keys. */
type KeyFields = ReadonlyMap<number, KeyFieldKind | DescMessage>;

/** The fields of a message in which a namespace changes something. */
export const keyFieldsOf = oncePerObject((type: DescMessage): KeyFields => {
  const kinds = type.fields.flatMap(({ name, number, message }) => {
    const kind = message === undefined ? keyFields[type.typeName]?.[name] : message;
    const isKept = typeof kind === "string" ? isUnchanged(kind) : !kind || !hasKeys(kind);
    return isKept ? [] : [[number, kind!] as const];
  });
  return new Map(kinds);
});

function isUnchanged(kind: KeyFieldKind): boolean {
  return kind === "no key" || kind === "of the cluster";
}

/** `above`: the messages around this one. Transactions hold transactions. */
function hasKeys(type: DescMessage, above: readonly DescMessage[] = []): boolean {
  if (above.includes(type)) return false;
  const kinds = Object.values(keyFields[type.typeName] ?? {});
  if (!kinds.every(isUnchanged)) return true;
  return type.fields.some(({ message }) => message !== undefined && hasKeys(message, [...above, type]));
}
