/**
 * A member ends the streams of a user who is deleted. A watch that is fed by the stream of another token would not notice that. So one
 * stream of its own token stays open at that member, without a watch, and its end is the end of the sharing.
 */

import type { GrpcClientStream } from "../../../http2/client/client.js";
import type { RpcStatus } from "../../../http2/rpc.js";
import type { ClientWatch, TokenHold } from "./client-watch.js";

export class TokenStream implements TokenHold {
  private readonly watches = new Set<ClientWatch>();

  /** `closed` is called when no watch needs the stream any more. */
  constructor(
    private readonly token: string,
    private readonly stream: GrpcClientStream,
    private readonly closed: () => void,
  ) {}

  add(watch: ClientWatch): void {
    this.watches.add(watch);
    watch.hold = this;
  }

  remove(watch: ClientWatch): void {
    this.watches.delete(watch);
    watch.hold = undefined;
    if (this.watches.size > 0) return;
    this.closed();
    this.stream.cancel();
  }

  /** The member has ended the stream. Each watch is treated as if it had been fed by it. */
  end(status: RpcStatus): void {
    for (const watch of [...this.watches]) watch.source?.lose([watch], { status, token: this.token });
  }
}
