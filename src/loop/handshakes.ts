/**
 * Lets the TLS handshakes of clients begin one after the other, with turns of the event loop in between. A handshake costs as much as dozens
 * of calls, and a call needs several turns. With one handshake in each turn, every call and heartbeat would wait for several of them.
 *
 * The gap after a handshake ends when other work has had as much time as that handshake took. So where turns are long, each has a
 * handshake, as without this queue. Turns without work take microseconds, so a server that has nothing else to do loses no speed.
 *
 * Node.js accepts one connection in each turn. Where gaps have several turns, connections therefore wait here and not in the kernel, and the
 * server sees whether their clients have given up. http2/server/open-connections.ts bounds their number.
 */

import type { Origin } from "./client.js";
import { FairQueue } from "./fair-queue.js";
import { loopFigures } from "./figures.js";
import type { LoopSource } from "./port.js";

export interface Handshake extends Origin {
  /** The result of `noteAccepted`. */
  readonly sinceMs: number;
  /** Answers the ClientHello, and calls `closed` when the connection ends. Returns false if the client has left. Must not throw. */
  begin(closed: () => void): boolean;
}

export class Handshakes {
  private readonly queue = new FairQueue<Handshake>();
  /** The same, oldest first. */
  private readonly waiting = new Set<Handshake>();
  /** Open connections that have passed the queue, oldest first, each with the time in which it was the next one. */
  private readonly passed = new Set<{ readonly fromMs: number; readonly toMs: number }>();
  private passedMs = 0;
  /** The end of the gap after the last handshake. Only the next one waits for it, so a single one costs no turns. */
  private gapEndMs = 0;
  private isPacing = false;
  /** The time since which each turn has accepted a connection. Only a turn without one shows that none waits in the kernel. */
  private acceptingSinceMs: number | undefined;
  private hasAccepted = false;

  constructor(private readonly source: LoopSource) {}

  /** Call it in the turn that accepts a connection. Returns the earliest time since which it can have waited. */
  noteAccepted(): number {
    this.hasAccepted = true;
    if (this.acceptingSinceMs === undefined) void this.watchAccepting();
    this.acceptingSinceMs ??= this.source.nowMs();
    return this.acceptingSinceMs;
  }

  add(handshake: Handshake): void {
    this.queue.push(handshake, handshake);
    this.waiting.add(handshake);
    if (!this.isPacing) void this.pace();
  }

  /**
   * How long the oldest new connection has waited, if it was mostly behind clients that keep their connections, as lease holders do after a
   * restart. Otherwise 0, because one client can keep the queue long for ever with connections that come and go.
   */
  backlogMs(): number {
    const [oldest] = this.waiting;
    const nowMs = this.source.nowMs();
    const sinceMs = Math.max(
      oldest?.sinceMs ?? this.acceptingSinceMs ?? nowMs,
      nowMs - loopFigures.dialMsMax,
    );
    let stayingMs = 0;
    for (const earlier of this.passed) {
      if (earlier.toMs <= sinceMs) this.passed.delete(earlier);
      else stayingMs += earlier.toMs - Math.max(earlier.fromMs, sinceMs);
    }
    const waitMs = nowMs - sinceMs;
    return 2 * stayingMs > waitMs ? waitMs : 0;
  }

  private async watchAccepting(): Promise<void> {
    const { source } = this;
    for (await source.nextTurn(); this.hasAccepted; await source.nextTurn()) this.hasAccepted = false;
    this.acceptingSinceMs = undefined;
  }

  private async pace(): Promise<void> {
    const { queue, source, passed } = this;
    this.isPacing = true;
    while (this.waiting.size > 0) {
      if (source.nowMs() < this.gapEndMs) await this.serveOthers();
      const next = queue.shift()!;
      this.waiting.delete(next);
      const asNext = { fromMs: Math.max(this.passedMs, next.sinceMs), toMs: source.nowMs() };
      if (!next.begin(() => passed.delete(asNext))) continue;
      this.passedMs = asNext.toMs;
      passed.add(asNext);
      // A new TLSSocket defers the bytes that have already arrived.
      await source.settled();
      this.gapEndMs = 2 * source.nowMs() - asNext.toMs;
    }
    this.isPacing = false;
  }

  private async serveOthers(): Promise<void> {
    const { source } = this;
    for (let turns = 0; turns < loopFigures.handshakeGapTurnsMax; turns++) {
      await source.nextTurn();
      if (source.nowMs() >= this.gapEndMs) break;
    }
    this.gapEndMs = 0;
  }
}
