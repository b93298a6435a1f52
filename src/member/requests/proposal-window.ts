/**
 * Flow control for the writes of one member: at most shares.proposedBytesMax are on their way through the log. The others
 * wait here, in order. An entry in the log keeps its memory until a quorum decides. A write that waits here can be dropped when its
 * client has gone.
 */
import type { RequestId } from "../../base/brand.js";
import type { MemoryShares } from "../../memory/port.js";

export class ProposalWindow {
  private proposedBytes = 0;
  /** Of those, the writes that may have been lost on their way to the leader. They must not hold up others until they time out. */
  overdueBytes = 0;
  /** By the encoded request, oldest first. */
  private readonly waiting = new Map<Uint8Array, RequestId>();
  private waitingBytes = 0;
  private bytesSinceSweep = 0;

  constructor(
    private readonly shares: Pick<MemoryShares, "proposedBytesMax">,
    private readonly propose: (id: RequestId, data: Uint8Array) => void,
  ) {}

  /** Of all writes, proposed or not. */
  get bytes(): number {
    return this.proposedBytes + this.waitingBytes;
  }

  get isFull(): boolean {
    return this.waiting.size > 0;
  }

  add(id: RequestId, data: Uint8Array): void {
    if (!this.isFull && this.admits(data)) {
      this.proposedBytes += data.length;
      this.propose(id, data);
      return;
    }
    this.waiting.set(data, id);
    this.waitingBytes += data.length;
    this.bytesSinceSweep += data.length;
  }

  /** The write has an outcome, or was given up. Call `refill` after the last one. */
  remove(data: Uint8Array): void {
    if (this.isFull && this.waiting.delete(data)) this.waitingBytes -= data.length;
    else this.proposedBytes -= data.length;
  }

  /** Proposes the writes for which there is room now. */
  refill(): void {
    if (!this.isFull) return;
    for (const [data, id] of this.waiting) {
      if (!this.admits(data)) return;
      this.remove(data);
      this.proposedBytes += data.length;
      this.propose(id, data);
    }
  }

  /** True once for each window of bytes that had to wait: time to look for writes whose clients have gone. */
  get isSweepDue(): boolean {
    return this.bytesSinceSweep >= this.shares.proposedBytesMax;
  }

  noteSweep(): void {
    this.bytesSinceSweep = 0;
  }

  private admits(data: Uint8Array): boolean {
    const bytes = this.proposedBytes - this.overdueBytes;
    return bytes <= 0 || bytes + data.length <= this.shares.proposedBytesMax;
  }
}
