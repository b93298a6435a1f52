/**
 * The options of all calls, and which calls must not ignore them. Programs share one object between calls, so a call ignores the options of
 * others, unless they would narrow or guard it. For example, `limit` restricts a range. `kv.delete` has a range and does not obey
 * `limit`, so it refuses it. `kv.put` has no range, so it ignores it.
 */
import type { MethodPath } from "../gen/descriptors.js";

/**
 * What an option can restrict.
 *
 * - range: which keys from the given one on are meant
 * - list: how many results there are
 * - state: the revisions of the keys that are read or written, or that they exist
 * - events: which changes are delivered
 * - write: which keys are written or deleted
 * - value: what a put stores
 * - deletion: which keys are spared. A put or a limit has these options in another sense
 * - maxima: what a limit allows
 * - role: how a cluster becomes a primary or a standby
 */
type Aspect = "range" | "list" | "state" | "events" | "write" | "value" | "deletion" | "maxima" | "role";

/** What each option restricts. The calls import this file, so their types are compared with it in test/client/options.test.ts. */
export const optionTable = {
  rangeEnd: ["range"],
  prefix: ["range"],
  fromKey: ["range"],
  from: ["range"],
  delimiter: ["range"],
  contains: ["range"],
  exact: ["range"],
  countOnly: ["range"],
  limit: ["range", "list", "maxima"],
  revision: ["state"],
  minModRevision: ["state"],
  maxModRevision: ["state"],
  minCreateRevision: ["state"],
  maxCreateRevision: ["state"],
  requiredKeys: ["state"],
  startRevision: ["events", "write"],
  sinceRevision: ["events", "write"],
  without: ["events"],
  ignoreValue: ["value"],
  ignoreLease: ["value"],
  codec: ["value"],
  bytesMax: ["maxima"],
  afterLastWrite: ["role"],
  isPractice: ["role", "deletion"],
  timeoutMs: [],
  signal: [],
  headers: [],
  isIdleTimeout: [],
  endpoint: [],
  onConnectionChange: [],
  key: [],
  permType: [],
  sortBy: [],
  order: [],
  serializable: [],
  keysOnly: [],
  lease: ["deletion"],
  prevKv: [],
  ttl: [],
  ttlSeconds: [],
  physical: [],
  sameRevision: [],
  firstPageKeys: [],
  pageBytes: [],
  pageKeysMax: [],
  deleted: [],
  progressNotify: [],
  onDecodeError: [],
  decode: [],
  decodeBytes: [],
  id: [],
  ID: [],
  keys: ["deletion"],
  onRenewed: [],
  user: [],
  password: [],
  noPassword: [],
  bytes: [],
  requestsPerSecond: [],
  learner: [],
  autoPromote: [],
  name: [],
  receivedBytes: [],
  isFinal: [],
  force: [],
  standby: [],
  formats: [],
  onUnreadable: [],
  domain: [],
  dnsPrefix: [],
  registratorPrefix: [],
  priority: [],
  weight: [],
  metadata: [],
  check: [],
  checkIntervalMs: [],
  checkTimeoutMs: [],
  checkFailures: [],
  checkPasses: [],
  minHealthy: [],
  machine: [],
  group: [],
  ignore: [],
  clientAt: [],
  readableKeys: [],
  onWait: [],
  onWarning: [],
  onChange: [],
  onError: [],
  value: ["deletion"],
} as const satisfies Record<string, readonly Aspect[]>;
export type CallOptionName = keyof typeof optionTable;

export interface CallRow {
  readonly has: readonly Aspect[];
  readonly obeys?: readonly CallOptionName[];
  /** The connection checks the options of this method. Without it, the call checks them itself. */
  readonly rpc?: MethodPath;
}

const range = ["rangeEnd", "prefix", "fromKey"] as const;
const bounds = ["minModRevision", "maxModRevision", "minCreateRevision", "maxCreateRevision"] as const;
const reads: CallRow = {
  has: ["range", "state"],
  obeys: [...range, ...bounds, "limit", "revision", "countOnly"],
};
const puts: CallRow = { has: ["state", "write", "value"], obeys: ["ignoreValue", "ignoreLease"] };
const updates: CallRow = { has: puts.has, obeys: ["codec"] };
const deletes: CallRow = { has: ["range", "state", "write", "deletion"], obeys: range };
const writes: CallRow = { has: ["state", "write"] };
const permits: CallRow = { has: ["range", "state"], obeys: range };
const follows: CallRow = { has: ["list", "state", "events"] };
const lists = (rpc: MethodPath): CallRow => ({ has: ["list"], rpc });

/** The calls that an option can restrict. The others ignore all options but their own. */
export const callTable = {
  "kv.get": { ...reads, rpc: "/etcdserverpb.KV/Range" },
  "kv.rangeStream": { ...reads, rpc: "/etcdserverpb.KV/RangeStream" },
  "kv.pages": { has: reads.has, obeys: ["prefix", "revision"] },
  "kv.put": puts,
  "kv.delete": { ...deletes, rpc: "/etcdserverpb.KV/DeleteRange" },
  "kv.compact": { has: deletes.has, rpc: "/etcdserverpb.KV/Compact" },
  "get in a transaction": reads,
  "put in a transaction": puts,
  "del in a transaction": deletes,
  compare: permits,
  commit: { ...writes, rpc: "/etcdserverpb.KV/Txn" },
  "client.get": { has: ["state"], obeys: ["revision"] },
  "client.put": { has: puts.has, obeys: ["codec", "ignoreValue", "ignoreLease"] },
  "client.update": { ...updates, obeys: ["codec", "ignoreLease"] },
  "client.stm": writes,
  "get in stm": { has: ["state"] },
  "put in stm": updates,
  "delete in stm": { has: deletes.has },
  watch: { has: ["range", "state", "events"], obeys: [...range, "revision", "startRevision", "without"] },
  live: { has: ["range", "state", "events"], obeys: ["prefix", "requiredKeys"] },
  "keys.list": {
    has: reads.has,
    obeys: ["prefix", "from", "delimiter", "contains", "exact", "limit"],
    rpc: "/quorate.v1.Keys/KeyList",
  },
  "leases.list": lists("/etcdserverpb.Lease/LeaseLeases"),
  "leases.revoke": { ...writes, rpc: "/etcdserverpb.Lease/LeaseRevoke" },
  "auth.userList": lists("/etcdserverpb.Auth/UserList"),
  "auth.roleList": lists("/etcdserverpb.Auth/RoleList"),
  "auth.roleGrantPermission": { ...permits, rpc: "/etcdserverpb.Auth/RoleGrantPermission" },
  "auth.roleRevokePermission": { ...permits, rpc: "/etcdserverpb.Auth/RoleRevokePermission" },
  "cluster.memberList": lists("/etcdserverpb.Cluster/MemberList"),
  "clients.list": lists("/quorate.v1.Clients/ClientList"),
  "limits.list": lists("/quorate.v1.Limits/LimitList"),
  "limits.set": { has: ["maxima"] },
  "records.searchAudit": lists("/quorate.v1.Records/AuditSearch"),
  "records.slowRequests": lists("/quorate.v1.Records/SlowRequests"),
  "maintenance.hashKv": { has: reads.has, rpc: "/etcdserverpb.Maintenance/HashKV" },
  "maintenance.snapshot": { has: reads.has, rpc: "/etcdserverpb.Maintenance/Snapshot" },
  "standby.promote": { has: ["role"] },
  "standby.handOver": { has: ["role"], rpc: "/quorate.v1.Standby/StandbyHandOver" },
  "standby.begin": { has: ["role"], rpc: "/quorate.v1.Standby/StandbyBegin" },
  "lockService.unlock": { ...writes, rpc: "/v3lockpb.Lock/Unlock" },
  "electionService.proclaim": { ...writes, rpc: "/v3electionpb.Election/Proclaim" },
  "electionService.resign": { ...writes, rpc: "/v3electionpb.Election/Resign" },
  "electionService.leader": { has: ["state"], rpc: "/v3electionpb.Election/Leader" },
  "electionService.observe": { ...follows, rpc: "/v3electionpb.Election/Observe" },
  "unlock or resign": writes,
  "election.leader": { has: ["state"], obeys: ["revision"] },
  "election.observe": follows,
  "services.resolve": { has: ["list", "state"], obeys: ["revision"] },
  "services.list": { has: ["list", "state"], obeys: ["revision"] },
  "services.watch": follows,
} satisfies Record<string, CallRow>;
export type CallName = keyof typeof callTable;
