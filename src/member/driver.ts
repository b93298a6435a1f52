/**
 * The one loop of a member. It carries events into the core, and its effects to the parts that listen. Each turn of Node's event loop is
 * one turn of the core: whatever arrived in it is proposed, written and sent together.
 */
import { assert } from "../base/assert.js";
import type { MemberId } from "../base/brand.js";
import type { MemberCore } from "../core/member/core.js";
import type { CoreEvent, Effects } from "../core/member/events.js";
import type { Clock } from "../core/ports/clock.js";
import { newsOf } from "./news.js";
import type { Settings } from "./settings.js";
import { Ticks } from "./timers/ticks.js";

/** What happens with the effects of a turn, in this order. A part chooses its step when it is made (`Driver.on`). */
export const turnSteps = [
  /** Messages go to the other members first, so that they write at the same time as this one. */
  "send",
  /** The write to the log begins. */
  "save",
  /** Parts note what the answers rely on: the leader, the members, the time of the entries. */
  "note",
  /** Watches get their events before or after the answers (watches.ts). */
  "early events",
  "answers",
  "late events",
  /** Work for which no client waits. */
  "behind",
] as const;

export type TurnStep = (typeof turnSteps)[number];
export type TurnListener = (effects: Effects) => void;

/** Ticks after which a turn runs although the core needs none. It asks again for a compaction of the log that had to wait. */
const turnTicks = 10;

interface DriverDeps {
  readonly core: MemberCore;
  readonly clock: Clock;
  readonly fail: (error: unknown) => void;
}

export class Driver {
  /** The listeners in the order of `turnSteps`. */
  private readonly listeners: {
    readonly order: number;
    readonly news: number;
    readonly run: TurnListener;
  }[] = [];
  private readonly tickListeners: ((nowMs: number) => void)[] = [];
  private readonly heartbeatListeners: ((from: MemberId) => void)[] = [];
  private readonly goneListeners: ((peer: MemberId) => void)[] = [];
  private turnScheduled = false;
  private isInTurn = false;
  /** Events came since the last turn. */
  private turnDue = false;
  private state: "running" | "paused" | "stopped" = "running";
  private readonly ticks: Ticks;
  private ticksToTurn = turnTicks;
  private awaited: Effects["waitsFor"];

  constructor(
    { heartbeatMs }: Settings<"heartbeatMs">,
    private readonly deps: DriverDeps,
  ) {
    this.ticks = new Ticks(
      { intervalMs: heartbeatMs, electionTicks: deps.core.raft.state.config.electionTicks },
      {
        clock: deps.clock,
        tick: () => this.guard(() => this.tick()),
        mayRest: () => deps.core.mayRest,
        hearsLeader: () => deps.core.hearsLeader,
      },
    );
    this.schedule();
  }

  /** Calls `listener` in each turn with any of these `News`, after those that came earlier to the same step. If it throws, the member stops. */
  on(step: TurnStep, news: number, listener: TurnListener): void {
    this.listeners.push({ order: turnSteps.indexOf(step), news, run: listener });
    this.listeners.sort((a, b) => a.order - b.order);
  }

  /** Calls `listener` with the time on the monotonic clock whenever a heartbeat interval has passed. */
  onTick(listener: (nowMs: number) => void): void {
    this.tickListeners.push(listener);
  }

  /** Calls `listener` after the core has taken a heartbeat, or the response to one. */
  onHeartbeat(listener: (from: MemberId) => void): void {
    this.heartbeatListeners.push(listener);
  }

  onPeerGone(listener: (peer: MemberId) => void): void {
    this.goneListeners.push(listener);
  }

  /** See `PeerEvents.gone`. */
  peerGone(peer: MemberId): void {
    if (!this.isStopped) for (const listener of this.goneListeners) listener(peer);
  }

  /** See `Ticks.stayAwake`. */
  stayAwake(): void {
    if (!this.isStopped) this.ticks.stayAwake();
  }

  /** Gives the core an event. Its effects follow at the end of this turn of the event loop. */
  push(event: CoreEvent): void {
    if (this.state === "stopped") return;
    const message = event.type === "message" ? event.message : undefined;
    const isHeartbeat = message?.type === "MsgHeartbeat" || message?.type === "MsgHeartbeatResp";
    if (isHeartbeat) this.ticks.heartbeat();
    else if (event.type === "propose" || event.type === "read") this.ticks.stayAwake();
    else this.ticks.wake();
    this.take(event);
    if (isHeartbeat) for (const listener of this.heartbeatListeners) listener(message.from);
    // Most answers of other members need no turn.
    if (message === undefined || this.turnDue || this.deps.core.hasWork) this.schedule();
  }

  /** Gives the core an event, and asks for no turn. */
  take(event: CoreEvent): void {
    if (this.state === "stopped") return;
    try {
      this.deps.core.step(event);
    } catch (error) {
      this.break(error);
    }
  }

  /** Runs a turn of the core at the end of this turn of the event loop. */
  schedule(): void {
    this.turnDue = true;
    if (this.turnScheduled || this.state === "stopped") return;
    this.turnScheduled = true;
    setImmediate(this.scheduledTurn);
  }

  private readonly scheduledTurn = (): void => {
    this.turnScheduled = false;
    try {
      // The turn may have run already, right after a write became durable.
      if (this.turnDue) this.turnNow();
    } catch (error) {
      this.break(error);
    }
  };

  /** Runs a turn at once, if there is work for one. Not to be called from within a turn. */
  turnNow(): void {
    const { core } = this.deps;
    if (this.state !== "running" || !(this.turnDue || core.hasWork)) return;
    assert(!this.isInTurn, "a turn does not begin within another one");
    this.turnDue = false;
    this.isInTurn = true;
    const effects = core.turn();
    const news = newsOf(effects);
    for (const listener of this.listeners) if ((listener.news & news) !== 0) listener.run(effects);
    this.isInTurn = false;
    if (effects.leaderChanged) this.ticks.wake();
    if (effects.more) this.schedule();
    if (effects.waitsFor !== this.awaited) effects.waitsFor?.whenOver(() => this.schedule());
    this.awaited = effects.waitsFor;
  }

  /** The core gets no tick and no turn until `over` resolves. Events wait in it. */
  pauseUntil(over: Promise<void>): void {
    if (this.state === "running") this.state = "paused";
    void over.then(() => {
      if (this.state === "paused") this.state = "running";
      this.schedule();
    });
  }

  /** What raft decided before a pause must not answer new requests. */
  get isPaused(): boolean {
    return this.state === "paused";
  }

  get isStopped(): boolean {
    return this.state === "stopped";
  }

  /** True if no turn runs until an event or a tick comes. */
  get isIdle(): boolean {
    return !this.turnScheduled;
  }

  stop(): void {
    this.state = "stopped";
    this.ticks.stop();
  }

  /** Runs `action`. If it throws, the member stops. */
  guard(action: () => void): void {
    try {
      action();
    } catch (error) {
      this.break(error);
    }
  }

  /** The disk failed, or an invariant broke. */
  break(error: unknown): void {
    this.state = "stopped";
    this.deps.fail(error);
  }

  private tick(): void {
    if (this.state === "stopped") return;
    const { core, clock } = this.deps;
    const nowMs = clock.monotonicMs();
    for (const listener of this.tickListeners) listener(nowMs);
    if (this.state !== "running") return;
    this.take({ type: "tick", nowMs });
    if (--this.ticksToTurn > 0 && !core.hasWork) return;
    this.ticksToTurn = turnTicks;
    this.schedule();
  }
}
