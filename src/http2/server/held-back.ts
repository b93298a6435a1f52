/** Addresses whose clients were sent to another server. Their new connections wait, so that they use that server meanwhile. */
import type { Socket } from "node:net";
import { setTimeout } from "../../base/timers.js";

export class HeldBackAddresses {
  /** The end of each address's wait, on the monotonic clock. */
  private readonly untilMs = new Map<string, number>();

  add(address: string | undefined, ms: number): void {
    if (address === undefined) return;
    this.untilMs.set(address, performance.now() + ms);
    setTimeout(() => this.forget(address), ms + 1).unref();
  }

  /** Calls `open` when the connection may begin, unless it is closed before. */
  pass(socket: Socket, open: () => void): void {
    const untilMs = this.untilMs.get(socket.remoteAddress ?? "");
    if (untilMs === undefined) {
      open();
      return;
    }
    const ignoreError = (): void => {};
    socket.on("error", ignoreError);
    const timer = setTimeout(
      () => {
        socket.off("error", ignoreError);
        open();
      },
      Math.max(0, untilMs - performance.now()),
    );
    socket.once("close", () => clearTimeout(timer));
  }

  private forget(address: string): void {
    if (performance.now() >= this.untilMs.get(address)!) this.untilMs.delete(address);
  }
}
