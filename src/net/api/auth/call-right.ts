/**
 * The right of one open call to go on: its login still holds, and its user may still have what the call delivers. A stream has one token
 * and one certificate, so all its requests have one user.
 *
 * A login ends with its user, and with its password if it came by a token. It outlasts the token, which may expire, and `auth disable`.
 */

import { finish, type Steps } from "../../../base/async/steps.js";
import type { Revision } from "../../../base/brand.js";
import { equalBytes } from "../../../base/bytes.js";
import type { KeyInterval } from "../../../base/collections/key-interval.js";
import { isStoreError, StoreError, storeError } from "../../../base/etcd/errors.js";
import { checkCurrent, isCurrent } from "../../../core/auth/access.js";
import { anonymous, type Identity } from "../../../core/auth/caller.js";
import type { CallContext } from "../../../http2/rpc.js";
import type { Member } from "../../../member/contract.js";
import type { Recheck } from "../call-row.js";
import { loginEnded } from "../routing/clients.js";
import { type Identification, tokenOf } from "./identification.js";

/** One of each for all calls, because each new error would record its stack. */
export const denied = storeError("PermissionDenied");
const oldPassword = storeError("InvalidAuthToken");
const nameless = storeError("UserEmpty");

interface Login {
  readonly name: string;
  /** An auth revision at which the user existed. */
  readonly since: Revision;
  /** Undefined for a login by certificate. */
  readonly passwordHash: Uint8Array | undefined;
}

/** The watches of a stream. They get nothing while its right `isInDoubt`. */
interface Watches {
  /** Cancels those that `mayRead` refuses. Errors: PermissionDenied instead, if that is all of them. */
  keepOnly(mayRead: (keys: KeyInterval) => boolean): Steps<void>;
  /** The stream is about to end, and its client will resume the watches. */
  prepareEnd(): Steps<void>;
  /** The doubt is over. */
  proceed(): void;
}

export interface CallRightDeps {
  readonly member: Pick<Member, "access" | "gate">;
  readonly identification: Pick<Identification, "of">;
  /** The calls to review after a change (right-reviews.ts). */
  readonly open: Set<CallRight>;
}

export class CallRight implements Disposable {
  /** The handler of a row with `recheck: "watches"` sets this before it admits a request. */
  watches: Watches | undefined;
  /** Sends the `lastResponses` of a stream that has lost its right. */
  beforeLoss: (() => void) | undefined;
  private login: Login | undefined;
  /** The gate's `authEpoch` at which the right was last known to hold. */
  private epoch: number;
  /** The records of the user and its roles at that time. A change replaces a record, so equal ones have taken nothing away. */
  private records: readonly unknown[] | undefined;
  private state: "new" | "holds" | "in doubt" | "over" = "new";
  private loss: StoreError | undefined;

  constructor(
    private readonly call: CallContext,
    private readonly recheck: Recheck,
    /** Throws the error of the row if this caller may not make the call's single request. */
    private readonly checkRequest: ((identity: Identity) => void) | undefined,
    private readonly deps: CallRightDeps,
  ) {
    this.epoch = deps.member.gate.authEpoch;
  }

  /**
   * Call this without a wait after each check of the caller, because the next turn may take its right. Errors: AuthOldRevision for a
   * single request with a signed token from before a change, which may have been of its password.
   */
  admitted(identity: Identity): void {
    const { auth } = this.deps.member.access;
    if (this.recheck === "never" || this.state === "over") return;
    if (this.recheck === "request") checkCurrent(auth, identity);
    this.remember(identity);
    if (this.state !== "new") return;
    this.deps.open.add(this);
    this.settle(this.recordsNow());
  }

  get userName(): string | undefined {
    return this.login?.name;
  }

  /** True from a change that may concern this call until the end of its `review`. It is read for each event. */
  get isInDoubt(): boolean {
    if (this.epoch === this.deps.member.gate.authEpoch && this.state === "holds") return false;
    if (this.state !== "holds") return this.state !== "new";
    if (this.isSettledBy(this.records)) this.epoch = this.deps.member.gate.authEpoch;
    else this.state = "in doubt";
    return this.state === "in doubt";
  }

  /** Ends the call if it has lost its right. For a call without watches, this is one step. A change between two steps leaves the doubt. */
  *review(): Steps<void> {
    if (!this.isInDoubt || this.state === "over" || this.awaitsUsers) return;
    const { gate } = this.deps.member;
    const { authEpoch } = gate;
    let records: readonly unknown[] | undefined;
    try {
      const identity = this.checkLogin();
      records = this.recordsNow();
      this.checkRequest?.(identity);
      if (this.watches !== undefined) yield* this.watches.keepOnly((keys) => this.mayRead(keys));
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      return yield* this.end(error);
    }
    if (this.state !== "in doubt" || !(authEpoch === gate.authEpoch || this.isSettledBy(records))) return;
    this.settle(records);
    this.watches?.proceed();
  }

  /** Finishes a due review at once. A call without watches does this before it delivers something. */
  reviewNow(): void {
    if (this.isInDoubt) finish(this.review());
  }

  /** The same, and returns the user as of now. Undefined without a login. Errors: the one that the call has ended with. */
  confirm(): Identity | undefined {
    this.reviewNow();
    if (this.loss !== undefined) throw this.loss;
    return this.login && this.identity;
  }

  [Symbol.dispose](): void {
    this.state = "over";
    this.deps.open.delete(this);
  }

  private get identity(): Identity {
    const { auth } = this.deps.member.access;
    if (this.login === undefined || !auth.enabled) return anonymous;
    return { kind: "user", name: this.login.name, authRevision: auth.revision };
  }

  /** A signed token from before a change says nothing about today's password. */
  private remember(identity: Identity): void {
    const { auth } = this.deps.member.access;
    if (this.login !== undefined || identity.kind !== "user" || !isCurrent(auth, identity)) return;
    const user = auth.user(identity.name);
    if (user === undefined) return;
    const passwordHash = tokenOf(this.call) === undefined ? undefined : user.passwordHash;
    this.login = { name: user.name, since: auth.revision, passwordHash };
  }

  /** A call from before `auth enable` gets its login here, if it has a certificate. */
  private checkLogin(): Identity {
    const { auth } = this.deps.member.access;
    if (!auth.enabled) return anonymous;
    if (this.login === undefined) {
      const identity = this.deps.identification.of(this.call);
      if (identity.kind !== "user") throw nameless;
      // Each keep-alive has its token checked until there is a login.
      if (this.recheck !== "login") checkCurrent(auth, identity);
      this.remember(identity);
      return identity;
    }
    const { name, since, passwordHash } = this.login;
    if (auth.wasDeleted(name, since)) throw denied;
    if (passwordHash !== undefined && !equalBytes(passwordHash, auth.user(name)!.passwordHash))
      throw oldPassword;
    return this.identity;
  }

  private mayRead(keys: KeyInterval): boolean {
    const { auth } = this.deps.member.access;
    if (!auth.enabled) return true;
    return (this.login && auth.grantsOf(this.login.name))?.mayRead(keys) === true;
  }

  /** Clients open a stream of requests again after Unavailable, and log in for that. Go's takes any other status as final. */
  private *end(error: StoreError): Steps<void> {
    const mayResume = this.recheck !== "request" && !isStoreError(error, "PermissionDenied");
    if (mayResume && this.watches !== undefined) yield* this.watches.prepareEnd();
    this.state = "over";
    this.loss = mayResume ? loginEnded : error;
    this.beforeLoss?.();
    this.call.abort(this.loss);
  }

  private recordsNow(): readonly unknown[] | undefined {
    const { auth } = this.deps.member.access;
    return auth.enabled && this.login !== undefined ? auth.recordsOf(this.login.name) : undefined;
  }

  /** True if a check that was made with these records is still good. */
  private isSettledBy(records: readonly unknown[] | undefined): boolean {
    if (!this.deps.member.access.auth.enabled) return true;
    if (this.awaitsUsers) return false;
    const now = this.recordsNow();
    return (
      records !== undefined && now?.length === records.length && now.every((one, at) => one === records[at])
    );
  }

  private get awaitsUsers(): boolean {
    return this.recheck === "watches" && this.deps.member.gate.awaitsUsers;
  }

  private settle(records: readonly unknown[] | undefined): void {
    this.records = records;
    this.epoch = this.deps.member.gate.authEpoch;
    this.state = this.awaitsUsers ? "in doubt" : "holds";
  }
}
