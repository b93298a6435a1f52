/**
 * Checks users and permissions. Each entry is judged by a plain model of the users at its place in the log:
 *
 * - A request is refused exactly if its user has no permission then, or if users changed after the user was identified.
 * - All members have the users and the auth revision of the model, also after a restart and after an image.
 * - A read returns only keys that its user may read when the member reads them.
 */

import type { Index } from "../../../src/base/brand.js";
import { emptyBytes, latin1ToBytes } from "../../../src/base/bytes.js";
import { type PlainErrorCode, StoreError } from "../../../src/base/etcd/errors.js";
import { type RaftRequest, RequestField } from "../../../src/core/apply/raft-request.js";
import type { ApplyResult } from "../../../src/core/apply/result.js";
import type { AuthStore } from "../../../src/core/auth/auth-store.js";
import type { Identity } from "../../../src/core/auth/caller.js";
import {
  decodeDeleteRangeRequest,
  decodePutRequest,
  decodeTxnRequest,
} from "../../../src/core/mvcc/codec.js";
import {
  type RangeRequest,
  type RequestOp,
  type TxnRequest,
  wholeRange,
} from "../../../src/core/mvcc/requests.js";
import { isAllowed, needsOf } from "../../core/auth/permission-model.js";
import type { Coverage } from "./coverage.js";
import {
  changed,
  changesUsers,
  isRoot,
  noUsers,
  permissionsOf,
  type UsersState,
  usersOf,
  usersText,
} from "./users-model.js";
import { Violation } from "./violation.js";

/** The errors of a caller without permission. */
const refusals: ReadonlySet<string | undefined> = new Set([
  "UserEmpty",
  "AuthOldRevision",
  "PermissionDenied",
]);

export class UserChecks {
  /** The states by the index that made them, in ascending order. */
  private readonly states: { readonly index: Index; readonly state: UsersState }[] = [
    { index: 0, state: noUsers },
  ];

  constructor(private readonly deps: { readonly coverage: Coverage }) {}

  /** The users after the newest entry that any member has applied. */
  get newest(): UsersState {
    return this.states.at(-1)!.state;
  }

  /** Returns a function that says whether authentication has been on ever since this call. */
  staysEnabled(): () => boolean {
    const from = this.states.length - 1;
    return () => this.states.slice(from).every(({ state }) => state.enabled);
  }

  isDeletedAfter(index: Index, name: string): boolean {
    const hasUser = (at: number): boolean => this.states[at]?.state.users.has(name) === true;
    return this.states.some((known, at) => known.index > index && hasUser(at - 1) && !hasUser(at));
  }

  mayRead(name: string, key: string, index: Index): boolean {
    return mayRead(this.at(index), name, key);
  }

  /** True if the user was deleted or could not read the key, at `index` or later. */
  hasLost(name: string, key: string, index: Index): boolean {
    const later = this.states.filter((known) => known.index > index).map(({ state }) => state);
    return (
      this.isDeletedAfter(index, name) ||
      [this.at(index), ...later].some((state) => !mayRead(state, name, key))
    );
  }

  /** Call this when the first member has applied an entry. Throws Violation. */
  applied(index: Index, request: RaftRequest, outcome: ApplyResult | StoreError): void {
    const { field, body, identity } = request;
    const { newest } = this;
    const code = outcome instanceof StoreError ? outcome.detail.code : undefined;
    // Whether a lease may be ended depends on its keys, which are unknown here.
    if (newest.enabled && field !== RequestField.LeaseRevoke) {
      const expected = refusalOf(newest, request);
      if (expected === undefined ? refusals.has(code) : code !== expected) {
        const text = `the request ${field} of ${nameOf(identity)} at index ${index} had the result ${code ?? "success"}, not ${expected ?? "success"}`;
        throw new Violation("permissions", `${text}; the state was ${usersText(newest)}`);
      }
      if (expected === "PermissionDenied") this.deps.coverage.hit("users/permission gone when applied");
      if (expected === "AuthOldRevision") this.deps.coverage.hit("users/changed before a write was applied");
    }
    if (code === "Other" && outcome instanceof StoreError && outcome.message.includes("the limit of"))
      this.deps.coverage.hit("users/limit reached");
    if (code !== undefined || !changesUsers(field)) return;
    if (field === RequestField.AuthEnable) this.deps.coverage.hit("users/enabled");
    if (field === RequestField.AuthDisable) this.deps.coverage.hit("users/disabled");
    this.states.push({ index, state: changed(newest, field, body) });
  }

  /** Throws Violation if the users of a member at `index` differ from the model. */
  check(member: string, auth: AuthStore, index: Index): void {
    const expected = usersText(this.at(index));
    const found = usersText(usersOf(auth));
    if (found !== expected)
      throw new Violation("users", `at index ${index} ${member} has ${found}, the log makes ${expected}`);
  }

  /** Call this when `member` has read a range at `index`. Throws Violation if the user had no permission. */
  read(member: string, identity: Identity, span: RangeRequest, index: Index): void {
    const state = this.at(index);
    if (!state.enabled) return;
    const refused = keyRefusal(state, identity, { ...emptyTxn, success: [{ kind: "range", request: span }] });
    if (refused === undefined) return;
    const text = `${member} answered a read of ${nameOf(identity)} at index ${index}, which must get ${refused}`;
    throw new Violation("permissions", `${text}; the state was ${usersText(state)}`);
  }

  private at(index: Index): UsersState {
    return this.states.findLast((known) => known.index <= index)!.state;
  }
}

/** The error that the users of `state` must cause. Other errors can follow only if there is none. */
function refusalOf(state: UsersState, { field, body, identity }: RaftRequest): PlainErrorCode | undefined {
  if (changesUsers(field) || field === RequestField.UsageLimitSet) return adminRefusal(state, identity);
  const one = (op: RequestOp): PlainErrorCode | undefined =>
    keyRefusal(state, identity, { ...emptyTxn, success: [op] });
  switch (field) {
    case RequestField.Put:
      return one({ kind: "put", request: decodePutRequest(body) });
    case RequestField.DeleteRange:
      return one({ kind: "deleteRange", request: decodeDeleteRangeRequest(body) });
    case RequestField.Txn:
      return keyRefusal(state, identity, decodeTxnRequest(body));
    default:
      return undefined;
  }
}

const emptyTxn: TxnRequest = { compares: [], success: [], failure: [] };

function mayRead(state: UsersState, name: string, key: string): boolean {
  const request = { ...wholeRange, key: latin1ToBytes(key), rangeEnd: emptyBytes };
  const identity = { kind: "user", name, authRevision: state.revision } as const;
  return (
    !state.enabled || !keyRefusal(state, identity, { ...emptyTxn, success: [{ kind: "range", request }] })
  );
}

function adminRefusal(state: UsersState, identity: Identity): PlainErrorCode | undefined {
  if (identity.kind === "server") return undefined;
  if (identity.kind === "anonymous") return "UserEmpty";
  if (!state.users.has(identity.name)) return "UserNotFound";
  return isRoot(state, identity.name) ? undefined : "PermissionDenied";
}

function keyRefusal(state: UsersState, identity: Identity, request: TxnRequest): PlainErrorCode | undefined {
  if (identity.kind === "server") return undefined;
  if (identity.kind === "anonymous") return "UserEmpty";
  if (identity.authRevision < state.revision) return "AuthOldRevision";
  if (isRoot(state, identity.name)) return undefined;
  // Only root attaches keys to leases here.
  const needs = needsOf(request, new Map());
  const permissions = permissionsOf(state, identity.name);
  return needs.every((need) => isAllowed(need, permissions)) ? undefined : "PermissionDenied";
}

function nameOf(identity: Identity): string {
  return identity.kind === "user" ? `${identity.name} (revision ${identity.authRevision})` : identity.kind;
}
