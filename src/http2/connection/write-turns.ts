/**
 * Lets clients with a backlog of events or answers share the time of a turn (loop/README.md). TLS needs several ms for each MiB, so every
 * write would otherwise wait for all of them. A connection without a backlog sends at once, and so does one without TLS: there, shares
 * made no write faster, and split each long answer into more system calls.
 */
import type { Socket } from "node:net";
import { processLoop } from "../../loop/process-loop.js";
import { accountOf } from "../server/open-connections.js";
import { formatRemoteAddress } from "../server/remote-address.js";

export class WriteTurns {
  /** True if the last write to a client has left more than another one takes. */
  hasBacklog = false;
  private isWaiting = false;

  constructor(
    private readonly socket: Socket,
    private readonly send: () => void,
  ) {}

  /** Calls `send`, now or in this connection's share of a turn. */
  take(): void {
    if (!this.hasBacklog || !("encrypted" in this.socket)) this.send();
    else if (!this.isWaiting) void this.sendInShare();
  }

  private async sendInShare(): Promise<void> {
    const { socket } = this;
    this.isWaiting = true;
    await processLoop.nextShare({
      way: "grpc",
      peer: formatRemoteAddress(socket),
      account: accountOf(socket),
    });
    this.isWaiting = false;
    this.send();
  }
}
