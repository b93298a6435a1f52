/**
 * Chooses the route of this member's messages to one peer: the direct link, or one hop through another member, the relay (Alfatafta
 * and others, OSDI 2020). It counts in ticks, and sends nothing while the peer answers.
 *
 * Example: the link from the leader A to C begins to drop packets.
 *
 *   tick 1   A sends a heartbeat.
 *   tick 2   It has no response, which a slow peer explains too. A probes the current route.
 *   tick 3   The probe has no answer. A probes all other routes, and takes the first that answers: through B. C follows.
 *   then     A probes the direct link with large messages, and returns to it after an election timeout of prompt answers.
 *
 * A probe of the current route is small. It queues behind a large message that is stuck, and cannot get stuck by itself. It also queues
 * on a link that is only busy, where a relay would double the traffic. So entries first get the time that a narrow link needs for them.
 * A full link also delays and drops heartbeats. So large entries that arrive count as their answer, and if the probe of a relay has
 * queued too, the current route gets several times that delay.
 *
 * Caveat: proposals that the old route has lost are not sent again, because they would count twice if they were only late.
 */
import type { Index, MemberId } from "../../base/brand.js";
import { equalBytes } from "../../base/bytes.js";
import { dataBytes } from "../raft/entry-page.js";
import { type Message, noMember } from "../raft/message.js";
import type { Entry } from "../raft/types.js";

/** The id of a relay, or `direct`. */
export type Route = MemberId;
export const direct: Route = noMember;

/** A link that fails again soon must work twice as long before it is used, up to this many election timeouts. */
const trialElectionsMax = 32;
/** A link that carries less than this is taken for broken: 0.8 Mbit/s. */
const linkBytesPerMsMin = 100;
/** A full queue can drop both a message and its answer. TCP repeats each after about two round trips. */
const roundTripsWithLoss = 1 + 2 * 2;
const never = Number.POSITIVE_INFINITY;

export interface RouteTimers {
  readonly heartbeatMs: number;
  readonly electionTicks: number;
}

interface PeerRouteDeps {
  /** The members that can relay for this one now. */
  readonly relays: () => readonly MemberId[];
  /** True if this member's own connections to the peer stand. */
  readonly isConnected: () => boolean;
  /** The shortest round trip that was measured to a relay, or with `direct` to the peer, ms. 0 without one. */
  readonly distanceMs: (route: Route) => number;
  /** Must call `done` once, later, and within an election timeout. */
  readonly probe: (route: Route, size: "small" | "large", done: (isAnswered: boolean) => void) => void;
  readonly changed: (route: Route) => void;
  /** See `PeerEvents.gone`. */
  readonly gone: () => void;
}

/** What can be overdue. Heartbeats and entries have connections of their own, so the answer to one says nothing of the other. */
type AwaitedReply = "short" | "long" | "proposal" | "rpc" | "connection";
const noWaits: Readonly<Record<AwaitedReply, number>> = {
  short: never,
  long: never,
  proposal: never,
  rpc: never,
  connection: never,
};

export class PeerRoute {
  current: Route = direct;
  private now = 0;
  private tickedMs = -never;
  /** The tick after which the last message of the peer came. */
  private heardAt = -never;
  /** The tick from which each unanswered wait counts. */
  private readonly since = { ...noWaits };
  /** The data of the proposal that is awaited, and of the newest one. Only its own entry shows that a proposal has arrived. */
  private proposals: { readonly awaited: Uint8Array; readonly newest: Uint8Array } | undefined;
  /** The size of the proposals after the awaited one. */
  private proposedBytes = 0;
  /** The next acknowledgement may take so many ticks longer, until that of `index` has come. */
  private largeAppends: { readonly ticks: number; readonly index: Index } | undefined;
  /** A connection has broken, and no entry has crossed since. A link that is only busy does not do that. */
  private hasBroken = false;
  private readonly probed = new Set<Route>();
  /** The round trips of the last two probes of the current route. One pause of a process must not count. */
  private roundTripTicks: readonly [number, number] = [0, 0];
  private nextSearchAt = 0;
  private takenAt = -never;
  /** The direct link is used again after `needed` prompt answers in a row. */
  private readonly trial = { passed: 0, needed: 0, endedAt: -never };
  /** The peer's port refuses connections, and that is not reported yet. */
  private isPortClosed = false;

  constructor(
    private readonly timers: RouteTimers,
    private readonly deps: PeerRouteDeps,
  ) {}

  /** True while the current route answers no probe, and no other one was found. */
  get isStalled(): boolean {
    return this.overdueTicks >= 2 * this.patienceTicks;
  }

  sent(message: Message): void {
    const { type } = message;
    if (type === "MsgApp" && message.isNotice !== true) this.appending(message.entries);
    else if (type === "MsgProp") {
      this.proposedBytes += dataBytes(message.entries);
      this.proposed(message.entries.at(-1)?.data);
    } else if (
      type === "MsgHeartbeat" ||
      type === "MsgReadIndex" ||
      type === "MsgPreVote" ||
      type === "MsgVote"
    )
      this.expect("short");
  }

  received(message: Message): void {
    this.heardAt = this.now;
    if (message.type === "MsgAppResp") this.acknowledged(message.index);
    else if (message.type !== "MsgApp") this.since.short = never;
    else {
      if (this.transferTicks(dataBytes(message.entries)) > 0) this.progressed();
      this.appended(message.entries);
    }
  }

  asked(): void {
    this.expect("rpc");
  }

  answered(): void {
    this.since.rpc = never;
  }

  /** A connection of `route` has broken. A new one would prove nothing: it may break at the next large message again. */
  broke(route: Route): void {
    // The direct connections time out again and again while a relay works.
    if (route !== this.current) return;
    // A route that breaks as soon as it is taken must not spin. The ticks search again.
    const isSpinning = this.current !== direct && this.takenAt === this.now;
    if (this.current !== direct) this.take(direct);
    this.hasBroken = true;
    this.largeAppends = undefined;
    for (const lost of ["long", "proposal"] as const)
      if (this.isInTransfer(lost)) this.since[lost] = this.now;
    if (!isSpinning) this.search(() => this.current === direct);
  }

  /** The peer has begun to send through `relay`. It may be the only one to see the fault. */
  follow(relay: MemberId): void {
    if (this.current === direct && this.deps.relays().includes(relay)) this.take(relay);
  }

  /** The peer has exited, or a firewall rejects this member alone. The relays know which. */
  portClosed(): void {
    this.isPortClosed = true;
    this.broke(direct);
    this.reportGone();
  }

  tick(nowMs: number): void {
    // After a pause of the process, several ticks come at once. They count as one, so that the peer gets time to answer.
    if (nowMs - this.tickedMs < this.timers.heartbeatMs / 2) return;
    this.tickedMs = nowMs;
    this.now++;
    if (this.current !== direct) this.tryDirect();
    if (this.current !== direct || this.deps.isConnected()) this.since.connection = never;
    else this.expect("connection");
    const { overdueTicks, current } = this;
    if (overdueTicks < this.patienceTicks) return;
    if (current === direct && this.deps.relays().length === 0) {
      this.forgetWaits();
      return;
    }
    this.probe(current, "small", (ticks) => {
      if (ticks === undefined || this.current !== current) return;
      this.roundTripTicks = [this.roundTripTicks[1], ticks];
      this.forgetWaits((awaited) => !this.isInTransfer(awaited));
    });
    if (!this.isStalled || this.now < this.nextSearchAt) return;
    // A peer that is down is looked for less and less often.
    this.nextSearchAt = this.now + Math.min(overdueTicks, this.timers.electionTicks) / 2;
    this.search((queuedTicks) => this.current === current && this.outlasts(queuedTicks));
  }

  private get overdueTicks(): number {
    const { short, long, proposal, rpc, connection } = this.since;
    // An RPC may just be slow. Only a probe can tell, and that would queue behind the entries.
    const isBusy = this.isInTransfer("long") || this.isInTransfer("proposal");
    return this.now - Math.min(short, long, proposal, isBusy ? never : rpc, connection);
  }

  /** True while a narrow link would still be carrying the message. */
  private isInTransfer(awaited: AwaitedReply): boolean {
    return this.since[awaited] !== never && this.since[awaited] > this.now;
  }

  /** True if a queue of this length does not explain the stall. Otherwise the next search waits until then. */
  private outlasts(queuedTicks: number): boolean {
    if (!this.isStalled) return false;
    const leftTicks = roundTripsWithLoss * queuedTicks - this.overdueTicks;
    this.nextSearchAt = this.now + leftTicks;
    return leftTicks <= 0;
  }

  /** Two such waits and the change of route must fit into an election timeout. */
  private get patienceTicks(): number {
    return Math.max(
      1,
      Math.min(1 + Math.min(...this.roundTripTicks), Math.floor(this.timers.electionTicks / 4)),
    );
  }

  /** On a busy link, some message is always in flight when a tick comes. Its wait begins with that tick. */
  private expect(awaited: AwaitedReply, transferTicks = 0): void {
    if (this.since[awaited] !== never) return;
    this.since[awaited] = this.now + Math.max(transferTicks, this.heardAt === this.now ? 1 : 0);
  }

  private transferTicks(bytes: number): number {
    return this.hasBroken ? 0 : Math.floor(bytes / linkBytesPerMsMin / this.timers.heartbeatMs);
  }

  private appending(entries: readonly Entry[]): void {
    const ticks = this.transferTicks(dataBytes(entries));
    const before = this.largeAppends?.ticks ?? 0;
    if (ticks > 0) this.largeAppends = { ticks: Math.max(ticks, before), index: entries.at(-1)!.index };
    this.expect("long", Math.max(ticks, before));
  }

  private acknowledged(index: Index): void {
    const { largeAppends } = this;
    this.since.long = never;
    this.hasBroken = false;
    if (largeAppends === undefined) return;
    this.progressed();
    if (index >= largeAppends.index) this.largeAppends = undefined;
    else this.expect("long", largeAppends.ticks);
  }

  /** Large entries have crossed. That says nothing of entries in the other direction. */
  private progressed(): void {
    this.since.short = never;
    this.since.rpc = never;
  }

  private proposed(data: Uint8Array | undefined): void {
    if (data === undefined) return;
    if (this.proposals === undefined) {
      this.expect("proposal", this.transferTicks(this.proposedBytes));
      this.proposedBytes = 0;
    }
    this.proposals = { awaited: this.proposals?.awaited ?? data, newest: data };
  }

  private appended(entries: readonly Entry[]): void {
    const { proposals } = this;
    this.since.long = never;
    if (proposals === undefined || !entries.some(({ data }) => equalBytes(data, proposals.awaited))) return;
    this.since.proposal = never;
    this.hasBroken = false;
    this.proposals = undefined;
    if (proposals.newest === proposals.awaited) return;
    this.proposed(proposals.newest);
    this.appended(entries);
  }

  private forgetWaits(select: (awaited: AwaitedReply) => boolean = () => true): void {
    if (select("proposal")) this.proposals = undefined;
    for (const awaited of (Object.keys(noWaits) as AwaitedReply[]).filter(select))
      this.since[awaited] = never;
    this.nextSearchAt = 0;
  }

  private search(isNeeded: (queuedTicks: number) => boolean): void {
    for (const relay of this.deps.relays()) {
      if (relay === this.current) continue;
      this.probe(relay, "large", (ticks) => {
        if (ticks !== undefined && isNeeded(ticks - this.distanceTicks(relay))) this.take(relay);
        this.reportGone();
      });
    }
  }

  /** A round trip through `relay` on an idle network, at most: its way to the peer is no longer than that through this member. */
  private distanceTicks(relay: MemberId): number {
    const { distanceMs } = this.deps;
    return Math.round((2 * distanceMs(relay) + distanceMs(direct)) / this.timers.heartbeatMs);
  }

  private tryDirect(): void {
    const { trial } = this;
    this.probe(direct, "large", (ticks) => {
      if (this.current === direct) return;
      trial.passed = ticks !== undefined && ticks <= this.timers.electionTicks / 2 ? trial.passed + 1 : 0;
      if (ticks === undefined) return;
      this.isPortClosed = false;
      if (trial.passed >= trial.needed || this.isStalled) this.take(direct);
    });
  }

  /** At most one probe is in flight on each route. `ticks`: its round trip; undefined without an answer. */
  private probe(route: Route, size: "small" | "large", done: (ticks: number | undefined) => void): void {
    if (this.probed.has(route)) return;
    this.probed.add(route);
    const sentAt = this.now;
    this.deps.probe(route, size, (isAnswered) => {
      this.probed.delete(route);
      done(isAnswered ? this.now - sentAt : undefined);
    });
  }

  private take(route: Route): void {
    const { trial } = this;
    const { electionTicks } = this.timers;
    const neededMax = trialElectionsMax * electionTicks;
    if (route === direct) trial.endedAt = this.now;
    else if (this.current === direct) {
      trial.needed =
        this.now - trial.endedAt < neededMax ? Math.min(2 * trial.needed, neededMax) : electionTicks;
      trial.passed = 0;
    }
    this.current = route;
    this.takenAt = this.now;
    this.hasBroken = false;
    this.forgetWaits();
    this.deps.changed(route);
  }

  /** Silent relays are not awaited once a majority cannot reach the peer. */
  private reportGone(): void {
    if (!this.isPortClosed || this.current !== direct) return;
    const relays = this.deps.relays();
    const awaited = relays.filter((relay) => this.probed.has(relay)).length;
    if (awaited > 0 && 2 * awaited >= relays.length) return;
    this.isPortClosed = false;
    this.deps.gone();
  }
}
