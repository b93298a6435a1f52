/** Decides which calls get into the audit log, and writes their lines. */

import type { LeaseId } from "../../base/brand.js";
import { emptyBytes } from "../../base/bytes.js";
import type { KeySpan } from "../../base/collections/key-interval.js";
import { isStoreError, StoreError } from "../../base/etcd/errors.js";
import { type ChangedKeys, changedKeys } from "../../core/apply/request-keys.js";
import { type Caller, type Identity, ownServer } from "../../core/auth/caller.js";
import type { Effects } from "../../core/member/events.js";
import { changeText } from "../../core/membership/self-managed-record.js";
import { memberChangeOf } from "../../core/self-managed/leader-steps.js";
import type { MethodPath } from "../../gen/descriptors.js";
import type { AutomaticChange } from "../../gen/lifecycle.js";
import type { CallContext } from "../../http2/rpc.js";
import { formatId } from "../../member/cluster/ids.js";
import type { OnRefusal } from "../../net/api/auth/caller-check.js";
import type { CallRow } from "../../net/api/call-row.js";
import { toRpcStatus } from "../../net/api/error-table.js";
import { type ObservedCaller, withRequestListener } from "../../net/api/hear.js";
import type { ServiceMethod } from "../../net/api/service.js";
import { auditLimits } from "./limits.js";
import { type KeysText, keysText, type LineFields, lineText, type Subject } from "./line.js";

export interface AuditOptions {
  /** --audit-log-calls. "changes": changes and refusals. */
  readonly calls: "changes" | "all";
  /** --audit-log-key-bytes. Longer keys are cut; 0: lines have no keys. */
  readonly keyBytesMax: number;
}

interface AuditDeps {
  /** Receives the lines, and never waits for a disk. */
  readonly sink: { write(line: string): void };
  readonly timestamp: () => string;
}

interface CallToLog {
  readonly row: CallRow<unknown>;
  readonly request: unknown;
  readonly call: CallContext;
  readonly identity: Identity;
  readonly change?: ChangedKeys | undefined;
  readonly leaseGranted?: LeaseId | undefined;
  /** Undefined after a success. */
  readonly error?: unknown;
}

export class Audit {
  constructor(
    private readonly options: AuditOptions,
    private readonly deps: AuditDeps,
  ) {}

  get logsReads(): boolean {
    return this.options.calls === "all";
  }

  /** The caller may not make this call. */
  refused(call: CallToLog, error: unknown): void {
    this.write({ ...call, error });
  }

  ended(call: CallToLog): void {
    if (this.logsReads || isLogged(call)) this.write(call);
  }

  /** The member changed keys by itself: a lease ended, a client that waited for a lock has gone, or a machine reboots. */
  changedInside(
    path: MethodPath,
    { spans, omitted = 0, revision }: ChangedKeys,
    { identity, lease }: { readonly identity: Identity; readonly lease?: LeaseId },
  ): void {
    this.put({
      time: this.deps.timestamp(),
      user: userOf(identity),
      way: "inside",
      call: path,
      about: lease === undefined ? undefined : { ID: formatId(lease) },
      keys: this.keysOf(spans),
      moreKeys: moreKeys(spans.length + omitted, 0),
      revision,
    });
  }

  /** The leader of a self-managed cluster begins a change. `call` names the RPC with which an operator would make it. */
  changesMembers(change: AutomaticChange): void {
    const { name, member: ID, peerUrls: peerURLs } = change;
    this.put({
      time: this.deps.timestamp(),
      way: "inside",
      call: callOf(change),
      about: { ...namesIn({ name, ID, peerURLs }), change: changeText(change) },
    });
  }

  private write({ row, request, call, identity, change, leaseGranted, error }: CallToLog): void {
    // A change that succeeded is the most frequent line, and needs no second look at the request.
    const named = change === undefined || this.logsReads ? row.keys?.(request) : undefined;
    const changed = change?.spans ?? named?.changed ?? [];
    const read = named?.read ?? [];
    const subject = this.subjectOf(row, request);
    this.put({
      time: this.deps.timestamp(),
      user: userOf(identity),
      certificate: call.certificateCommonName || call.ignoredName?.name,
      from: call.peer,
      way: call.way,
      call: row.path,
      about: leaseGranted === undefined ? subject : { ...subject, ID: formatId(leaseGranted) },
      keys: this.keysOf(changed),
      reads: this.keysOf(read),
      moreKeys: moreKeys(changed.length + (change?.omitted ?? 0), read.length),
      revision: change?.revision,
      error: error === undefined ? undefined : toRpcStatus(error, () => {}).message,
    });
  }

  private subjectOf({ keys, about }: CallRow<unknown>, request: unknown): Subject | undefined {
    if (about === undefined) return keys === undefined ? namesIn(request as object) : undefined;
    const { keyBytesMax } = this.options;
    const shown = Object.entries(about(request)).flatMap(([name, value]) => {
      if (typeof value === "string") return [[name, value]];
      return keyBytesMax === 0 ? [] : [[name, keysText(value, keyBytesMax)]];
    });
    return Object.fromEntries(shown);
  }

  private keysOf(spans: readonly KeySpan[]): readonly KeysText[] | undefined {
    const { keyBytesMax } = this.options;
    if (keyBytesMax === 0 || spans.length === 0) return undefined;
    return spans.slice(0, auditLimits.keysMax).map((span) => keysText(span, keyBytesMax));
  }

  private put(fields: LineFields): void {
    this.deps.sink.write(lineText(fields));
  }
}

function callOf(change: AutomaticChange): MethodPath {
  const kind = memberChangeOf(change)?.kind;
  if (kind === "add") return "/quorate.v1.Cluster/MemberAddPlanned";
  if (kind === "repair") return "/quorate.v1.Cluster/MemberRepair";
  return kind === "remove" ? "/etcdserverpb.Cluster/MemberRemove" : "/quorate.v1.Cluster/MemberScale";
}

function userOf(identity: Identity): string | undefined {
  return identity.kind === "user" ? identity.name : undefined;
}

/** Returns how many keys the line leaves out, because it names no more than `keysMax`. */
function moreKeys(changed: number, read: number): number | undefined {
  const { keysMax } = auditLimits;
  const more = Math.max(0, changed - keysMax) + Math.max(0, read - keysMax);
  return more === 0 ? undefined : more;
}

/**
 * Fields of requests that name other things than keys. No others can get into the audit log. Names and versions are text, and ids
 * are numbers.
 */
const subjectFields = ["name", "user", "role", "ID", "memberID", "targetID", "peerURLs", "version"] as const;

/** Returns undefined if the request has none of these fields. */
function namesIn(request: object): Subject | undefined {
  const subject: Record<string, string> = {};
  for (const field of subjectFields) {
    const value = (request as Partial<Record<(typeof subjectFields)[number], unknown>>)[field];
    const text = typeof value === "bigint" && value !== 0n ? formatId(value) : value;
    if (typeof text === "string" && text !== "")
      subject[field] = text.slice(0, auditLimits.nameCharactersMax);
    else if (Array.isArray(text)) subject[field] = text.join(",").slice(0, auditLimits.nameCharactersMax);
  }
  return Object.keys(subject).length === 0 ? undefined : subject;
}

/** True if the call is logged: always, or as one of the changes and refusals. */
function isLogged({ row: { logged }, request, change, error }: CallToLog): boolean {
  switch (typeof logged === "function" ? logged(request) : logged) {
    case "each":
      return true;
    case "changes of keys":
      return change !== undefined || error !== undefined;
    case "failures":
      return error !== undefined;
    case "refusals":
      return isStoreError(error, "PermissionDenied");
  }
}

/** One call that may get into the audit log: who makes it, and what it has changed so far. Services pass it on as the caller. So `AuditedRequests` sees to which call a change belongs. */
export class AuditedCall implements ObservedCaller, CallToLog {
  readonly identity: Identity;
  readonly untilMs: number;
  readonly way: Caller["way"];
  readonly trace: Caller["trace"];
  readonly oneStepCall: Caller["oneStepCall"];
  /** The keys that the call changed. No call changes keys in more than one revision. */
  change: ChangedKeys | undefined;
  leaseGranted: LeaseId | undefined;
  error: unknown;

  constructor(
    private readonly audit: Audit,
    readonly row: CallRow<unknown>,
    readonly request: unknown,
    readonly call: CallContext,
    { identity, untilMs, way, trace, oneStepCall }: Caller,
  ) {
    this.identity = identity;
    this.untilMs = untilMs;
    this.way = way;
    this.trace = trace;
    this.oneStepCall = oneStepCall;
  }

  /** Writes the line. `error`: undefined after a success. */
  ended(error: unknown): void {
    this.error = error;
    this.audit.ended(this);
  }
}

/** The services must use `AuditedRequests`. */
export function auditedMethod(method: ServiceMethod, audit: Audit): ServiceMethod {
  const refused: OnRefusal = (call, error) => audit.refused(call, error);
  // Each new watch gets a line. Renewals of leases get none: a cluster can have 100,000 of them in a second.
  if (method.kind === "bidi" && method.keys === undefined) return { ...method, refused };
  // Without `keep`, the bytes of a request stay valid until its line is written.
  const lasting = method.kind === "unary" ? { ...method, keep: undefined } : method;
  return withRequestListener(
    { ...lasting, refused },
    (request, caller, call) => new AuditedCall(audit, method, request, call, caller),
  );
}

/** Logs what a turn of the leader did unasked, so that no service saw it: expired leases, and automatic changes of the members. */
export function logOwnChanges(audit: Audit, effects: Effects): void {
  for (const { id, field, outcome } of effects.applied) {
    if (outcome instanceof StoreError) continue;
    if (outcome.kind === "selfManaged" && outcome.change !== undefined) audit.changesMembers(outcome.change);
    // Requests of clients have an id.
    if (id !== 0n || outcome.kind !== "leaseRevoke") continue;
    // The result names the keys.
    const change = changedKeys(field, emptyBytes, outcome);
    const by = { identity: ownServer.identity, lease: outcome.id };
    if (change !== undefined) audit.changedInside("/etcdserverpb.Lease/LeaseRevoke", change, by);
  }
}
