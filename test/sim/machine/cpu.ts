/**
 * The one thread of a process whose work takes time. As in the event loop of Node.js, timers, turns, disk events and sockets with data
 * take turns in the order in which they became ready. So a busy member handles everything late, and data waits in its sockets.
 *
 * The clock stands still within an event. Its cost delays what it sends, and the next event. Sockets have no flow control.
 */

import { http2Limits } from "../../../src/http2/limits.js";
import { loopFigures } from "../../../src/loop/figures.js";
import type { Scheduler } from "../scheduler.js";

export interface CpuCosts {
  /** To receive a client's request, and again to answer it. */
  readonly requestUs: number;
  /** To send or to receive a Raft message. */
  readonly messageUs: number;
  /** For each byte of both. */
  readonly byteUs: number;
  /** To apply an entry. */
  readonly entryUs: number;
}

interface Unread {
  leftUs: number;
  readonly handle: () => void;
}

export class Cpu {
  usedUs = 0;
  /** A turn runs the events that were ready at its start. */
  turnCount = 0;
  private leftInTurn = 0;
  private busyUntilUs = 0;
  private readonly ready: (() => void)[] = [];
  private isLooping = false;
  /** Those that have data, by name. */
  private readonly sockets = new Map<string, Unread[]>();
  private readonly behindSinceUs = new Map<string, number>();

  /** `run` runs an event of the process now. */
  constructor(
    readonly costs: CpuCosts,
    private readonly scheduler: Scheduler,
    private readonly run: (action: () => void) => void,
  ) {}

  /** Until the work that has begun is done. */
  get busyUs(): number {
    return Math.max(0, this.busyUntilUs - this.scheduler.nowUs);
  }

  /** It never falls. `usedUs` runs ahead of the clock by the work that has begun. */
  get idleUs(): number {
    return this.scheduler.nowUs + this.busyUs - this.usedUs;
  }

  /** The time that it would take to read all sockets. */
  get unreadUs(): number {
    return [...this.sockets.values()].flat().reduce((sum, { leftUs }) => sum + leftUs, 0);
  }

  messageUs(bytes: number): number {
    return this.costs.messageUs + Math.round(bytes * this.costs.byteUs);
  }

  requestUs(bytes: number): number {
    return this.costs.requestUs + Math.round(bytes * this.costs.byteUs);
  }

  spend(costUs: number): void {
    this.usedUs += costUs;
    this.busyUntilUs = Math.max(this.busyUntilUs, this.scheduler.nowUs) + costUs;
  }

  /** Runs `action` after all that is ready already. */
  enqueue(action: () => void): void {
    this.ready.push(action);
    if (!this.isLooping) this.loop();
  }

  /** Calls `handle` when the process has read what came earlier on this socket, and has spent `costUs`. */
  receive(socket: string, costUs: number, handle: () => void, hasPriority = false): void {
    const unread = this.sockets.get(socket) ?? [];
    if (unread.push({ leftUs: costUs, handle }) > 1) return;
    this.sockets.set(socket, unread);
    this.enqueue(() => this.read(socket, unread, hasPriority));
  }

  /** As http2/connection/read-turns.ts. */
  private read(socket: string, unread: Unread[], hasPriority = false): void {
    const { readMsMax } = http2Limits;
    const { catchUpReadPart, catchUpReadMsMax } = loopFigures;
    const { nowUs } = this.scheduler;
    const sinceUs = this.behindSinceUs.get(socket) ?? nowUs;
    const catchUpUs = Math.min(
      catchUpReadPart * (nowUs - sinceUs),
      (1_000 * catchUpReadMsMax) / this.behindSinceUs.size,
    );
    for (
      let turnUs = hasPriority ? Infinity : 1_000 * readMsMax + Math.round(catchUpUs);
      turnUs > 0 && unread.length > 0;
    ) {
      const next = unread[0]!;
      const spentUs = Math.min(turnUs, next.leftUs);
      this.spend(spentUs);
      turnUs -= spentUs;
      next.leftUs -= spentUs;
      if (next.leftUs === 0) unread.shift()!.handle();
    }
    if (unread.length === 0) {
      this.sockets.delete(socket);
      this.behindSinceUs.delete(socket);
      return;
    }
    this.behindSinceUs.set(socket, sinceUs);
    this.enqueue(() => this.read(socket, unread));
  }

  private loop(): void {
    this.isLooping = this.ready.length > 0;
    if (!this.isLooping) return;
    this.scheduler.after(this.busyUs, undefined, () => {
      if (this.leftInTurn === 0) {
        this.turnCount++;
        this.leftInTurn = this.ready.length;
      }
      this.leftInTurn--;
      this.run(this.ready.shift()!);
      this.loop();
    });
  }
}
