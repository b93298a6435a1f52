/**
 * Flow control for the writes of one member: at most shares.proposedBytesMax are on their way through the log. The others
 * wait here, in order. An entry in the log keeps its memory until a quorum decides. A write that waits here can be dropped when its
 * client has gone.
 *
 * Before that, a put or a transaction that adds data is held while the writes under way may need all free disk space. Other writes pass it.
 */
import type { RequestId } from "../../base/brand.js";
import { RequestField } from "../../core/apply/raft-request.js";
import { EntryType } from "../../core/raft/types.js";
import { addsData } from "../../core/replication/adds-data.js";
import type { MemoryShares } from "../../memory/port.js";
import type { QuorumSpace } from "../space/quorum-space.js";

export interface ProposalWindowDeps {
  readonly space: Pick<QuorumSpace, "admit" | "shortage">;
  readonly propose: (id: RequestId, data: Uint8Array) => void;
  /** The disks have turned out to be full. The write has left the window. */
  readonly refuse: (id: RequestId, shortage: string) => void;
}

export class ProposalWindow {
  private proposedBytes = 0;
  /** Of those, the writes that may have been lost on their way to the leader. They must not hold up others until they time out. */
  overdueBytes = 0;
  /** By the encoded request, oldest first. */
  private readonly waiting = new Map<Uint8Array, RequestId>();
  private waitingBytes = 0;
  /** The same for the writes that wait for disk space. */
  private readonly held = new Map<Uint8Array, RequestId>();
  private heldBytes = 0;
  private bytesSinceSweep = 0;

  constructor(
    private readonly shares: Pick<MemoryShares, "proposedBytesMax">,
    private readonly deps: ProposalWindowDeps,
  ) {}

  /** Of all writes, proposed or not. */
  get bytes(): number {
    return this.admittedBytes + this.heldBytes;
  }

  /** Of those that have their disk space. */
  get admittedBytes(): number {
    return this.proposedBytes + this.waitingBytes;
  }

  get isFull(): boolean {
    return this.waiting.size > 0;
  }

  add(id: RequestId, data: Uint8Array, field: RequestField): void {
    // A lease takes next to no space, and entries from another cluster must keep their order.
    const mayHold = field === RequestField.Put || field === RequestField.Txn;
    const hasSpace = !mayHold || (this.held.size === 0 && this.deps.space.admit(data.length));
    if (hasSpace || !addsData({ type: EntryType.Normal, data })) {
      this.enter(id, data);
      return;
    }
    this.held.set(data, id);
    this.heldBytes += data.length;
    this.bytesSinceSweep += data.length;
  }

  private enter(id: RequestId, data: Uint8Array): void {
    if (!this.isFull && this.admits(data)) {
      this.proposedBytes += data.length;
      this.deps.propose(id, data);
      return;
    }
    this.waiting.set(data, id);
    this.waitingBytes += data.length;
    this.bytesSinceSweep += data.length;
  }

  /** The write has an outcome, or was given up. Call `refill` after the last one. */
  remove(data: Uint8Array): void {
    if (this.isFull && this.waiting.delete(data)) this.waitingBytes -= data.length;
    else if (this.held.size > 0 && this.held.delete(data)) this.heldBytes -= data.length;
    else this.proposedBytes -= data.length;
  }

  /** Proposes the writes for which there is room now. */
  refill(): void {
    if (this.held.size > 0) this.releaseHeld();
    if (!this.isFull) return;
    for (const [data, id] of this.waiting) {
      if (!this.admits(data)) return;
      this.remove(data);
      this.proposedBytes += data.length;
      this.deps.propose(id, data);
    }
  }

  /** True once for each window of bytes that had to wait: time to look for writes whose clients have gone. */
  get isSweepDue(): boolean {
    return this.bytesSinceSweep >= this.shares.proposedBytesMax;
  }

  noteSweep(): void {
    this.bytesSinceSweep = 0;
  }

  private releaseHeld(): void {
    const { space, refuse } = this.deps;
    for (const [data, id] of this.held) {
      const shortage = space.shortage(data.length);
      if (shortage === undefined && !space.admit(data.length)) return;
      this.remove(data);
      if (shortage === undefined) this.enter(id, data);
      else refuse(id, shortage);
    }
  }

  private admits(data: Uint8Array): boolean {
    const bytes = this.proposedBytes - this.overdueBytes;
    return bytes <= 0 || bytes + data.length <= this.shares.proposedBytesMax;
  }
}
