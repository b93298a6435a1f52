/**
 * Who reads a stream of watches, and whether it stays behind. No timer runs: the clock is read only when the member must wait for the
 * client, and when somebody asks.
 *
 * | Client                                      | Is stuck                                                |
 * |---------------------------------------------|---------------------------------------------------------|
 * | has stopped reading                         | yes, whether its events wait in the history or a buffer |
 * | reads more slowly than its keys change      | yes                                                     |
 * | catches up from an old or a large revision  | no, while it reads                                      |
 * | catches up after a burst                    | no, while it gains on the store                         |
 * | watches a quiet key                         | no: nothing waits for it                                |
 */

import type { Steps } from "../../../base/async/steps.js";
import type { Revision } from "../../../base/brand.js";
import { latin1ToBytes } from "../../../base/bytes.js";
import { clientIdText } from "../../../base/client-id.js";
import { limits } from "../../../base/limits.js";
import type { Watch } from "../../../core/mvcc/watch/watch.js";
import type { WatchStream } from "../../../core/mvcc/watch/watch-stream.js";
import type { Clock } from "../../../core/ports/clock.js";
import type { SlowWatch, StuckWatcher } from "../../../gen/quorate.js";
import type { CallContext } from "../../../http2/rpc.js";
import type { Member } from "../../../member/contract.js";
import type { CallRight } from "../auth/call-right.js";

export const stuckFigures = {
  /** A client that has been behind for so long without gaining is stuck. A garbage collection or a lost packet takes less. */
  stuckMs: 5_000,
  /** The stuck watchers that a member names. Each is a series of a metric. */
  shownCount: 5,
  shownKeyBytes: 256,
} as const;

/** The lag of a client that reads is compared this often. One that has kept up for so long is no longer behind. */
const lookMs = 1_000;
/** After a burst, a client has gained if this part of its greatest lag is left. Less would be the gap between two writes. */
const gainedPart = 0.9;

interface WatcherDeps {
  readonly call: Pick<CallContext, "peer" | "connection" | "certificateCommonName" | "unreadMs">;
  readonly right: Pick<CallRight, "userName">;
  readonly member: { header(): { readonly revision: Revision } };
  readonly clock: Pick<Clock, "monotonicMs">;
}

/** A time in which a client has not gained on the store. Lags are in revisions. */
interface Stall {
  readonly sinceMs: number;
  /** Undefined until the first look. */
  firstLag: number | undefined;
  greatestLag: number;
  lookedMs: number;
}

const byStream = new WeakMap<WatchStream, Watcher>();

export class Watcher {
  /** The watch that got the last events. */
  lastServed: Watch | undefined;
  private stall: Stall | undefined;
  /** Infinite while the member waits for the client. */
  private waitedUntilMs = Number.NEGATIVE_INFINITY;
  /**
   * The store's revision when the client fell behind, until the client has reached it. Before that, its lag says nothing about its speed:
   * writes to other keys raise the lag too.
   */
  private backlogRevision: Revision | undefined;

  constructor(
    readonly stream: WatchStream,
    readonly deps: WatcherDeps,
  ) {
    byStream.set(stream, this);
  }

  /** The member begins to wait for the client. */
  waits(): void {
    const nowMs = this.deps.clock.monotonicMs();
    if (this.stream.lagging === 0 || nowMs - this.waitedUntilMs > lookMs) {
      this.stall = stallOf(nowMs);
      this.backlogRevision = this.deps.member.header().revision;
    }
    this.waitedUntilMs = Number.POSITIVE_INFINITY;
  }

  /** The client has made room. Call this before the stream resumes, while the watches that have missed events are parked. */
  resumes(): void {
    const nowMs = this.deps.clock.monotonicMs();
    const { stall } = this;
    this.waitedUntilMs = nowMs;
    if (stall === undefined || nowMs - stall.lookedMs < lookMs) return;
    const slowest = this.stream.parked.values().reduce(slowerOf, undefined);
    const lag = this.lagOf(slowest);
    if (slowest !== undefined && slowest.next > (this.backlogRevision ?? 0)) this.backlogRevision = undefined;
    stall.lookedMs = nowMs;
    stall.firstLag ??= lag;
    stall.greatestLag = Math.max(stall.greatestLag, lag);
    const hasGained = lag < stall.firstLag || lag <= gainedPart * stall.greatestLag;
    if (hasGained || this.backlogRevision !== undefined) this.stall = stallOf(nowMs, lag);
  }

  /** The time for which the client has been behind without gaining; 0 if it keeps up. */
  get stalledMs(): number {
    const { unreadMs } = this.deps.call;
    // One response can take long to read. Only the transport sees that its bytes move.
    if (this.backlogRevision !== undefined && unreadMs !== undefined) return unreadMs;
    // The transport takes some events for each stream before it makes the member wait.
    return Math.max(this.waitedMs, unreadMs ?? 0);
  }

  /** The length of the stall, if the member still waits for the client. */
  private get waitedMs(): number {
    const nowMs = this.deps.clock.monotonicMs();
    const isWaitedFor = nowMs - this.waitedUntilMs <= lookMs;
    return isWaitedFor && this.stall !== undefined ? nowMs - this.stall.sinceMs : 0;
  }

  /** Undefined if no watch is behind. */
  *slowestWatch(): Steps<SlowWatch | undefined> {
    const { stream, lastServed, stalledMs } = this;
    let slowest: Watch | undefined;
    let looked = 0;
    for (const watch of stream.lagging > 0 ? stream.watches.values() : []) {
      if (isLagging(watch)) slowest = slowerOf(slowest, watch);
      if (++looked % limits.sliceKeysMax === 0) yield;
    }
    if (Math.max(stalledMs, this.waitedMs) > lookMs) slowest ??= lastServed;
    if (slowest === undefined) return undefined;
    return {
      key: latin1ToBytes(slowest.key.slice(0, stuckFigures.shownKeyBytes)),
      rangeEnd: latin1ToBytes(slowest.rangeEnd.slice(0, stuckFigures.shownKeyBytes)),
      revisions: this.lagOf(slowest),
      stalledMs: Math.round(stalledMs),
      isStuck: stalledMs >= stuckFigures.stuckMs,
    };
  }

  /** A live watch has missed nothing, but its last events may be unread. */
  private lagOf(watch: Watch | undefined): number {
    if (watch === undefined) return 0;
    const unread = isLagging(watch) ? watch.next : watch.told;
    return Math.max(0, this.deps.member.header().revision - unread + 1);
  }
}

function stallOf(nowMs: number, lag?: number): Stall {
  return { sinceMs: nowMs, firstLag: lag, greatestLag: lag ?? 0, lookedMs: nowMs };
}

function isLagging({ state }: Watch): boolean {
  return state === "parked" || state === "catchUp";
}

function slowerOf(slowest: Watch | undefined, watch: Watch): Watch {
  return slowest === undefined || watch.next < slowest.next ? watch : slowest;
}

/** One for each stream of a client. The member's own watches have none. */
export function watchersOf({ keys }: Pick<Member, "keys">): readonly Watcher[] {
  return [...keys.watchStreams].map((stream) => byStream.get(stream)).filter((one) => one !== undefined);
}

/** The clients that stay behind: their number, and those that have for longest, each with its slowest watch. */
export function* stuckWatchers(member: Member): Steps<{ count: number; watchers: StuckWatcher[] }> {
  const stuck: { readonly watcher: Watcher; readonly stalledMs: number }[] = [];
  for (const [at, watcher] of watchersOf(member).entries()) {
    const { stalledMs, lastServed } = watcher;
    if (stalledMs >= stuckFigures.stuckMs && lastServed !== undefined) stuck.push({ watcher, stalledMs });
    if ((at + 1) % limits.sliceKeysMax === 0) yield;
  }
  stuck.sort((a, b) => b.stalledMs - a.stalledMs);
  const clients = Map.groupBy(stuck, ({ watcher }) => watcher.deps.call.connection ?? watcher.deps.call.peer);
  const watchers: StuckWatcher[] = [];
  for (const [first] of clients.values().take(stuckFigures.shownCount)) {
    const { call, right } = first!.watcher.deps;
    const { connection } = call;
    watchers.push({
      client: connection ? clientIdText({ member: member.memberId, number: connection.number }) : "",
      address: call.peer,
      user: right.userName ?? call.certificateCommonName ?? "",
      watch: yield* first!.watcher.slowestWatch(),
    });
  }
  return { count: clients.size, watchers };
}
