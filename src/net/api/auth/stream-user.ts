/**
 * Ends a stream that delivers keys when its user is deleted. A stream has one token and one certificate, so all its watches have one user.
 *
 * The whole call fails, with PermissionDenied. Go's client reports that and does not reopen the stream. After a response that only
 * cancels a watch, it would close the channel without an error.
 */

import { storeError } from "../../../base/etcd/errors.js";
import type { Caller } from "../../../core/auth/caller.js";
import type { CallContext } from "../../../http2/rpc.js";
import type { Gate } from "../../../member/contract.js";

/** One for all streams, because each new error would record its stack. */
const deleted = storeError("PermissionDenied");

export class StreamUser implements Disposable {
  private unsubscribe: (() => void) | undefined;
  private hasEnded = false;

  constructor(
    private readonly call: Pick<CallContext, "abort">,
    private readonly gate: Pick<Gate, "onUserDeleted">,
  ) {}

  /** Call this without a wait after the caller's check, because the user may be deleted in the next turn. */
  admitted({ identity }: Caller): void {
    if (identity.kind !== "user" || this.hasEnded) return;
    this.unsubscribe ??= this.gate.onUserDeleted(identity.name, () => this.call.abort(deleted));
  }

  [Symbol.dispose](): void {
    this.hasEnded = true;
    this.unsubscribe?.();
  }
}
