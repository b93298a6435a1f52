/**
 * Keep-alive in both directions. We ping a peer that is silent. For the peer's pings we have the policy of grpc-go's
 * server (gRPC proposals A8 and A9): a ping that comes too early is a strike, and the third strike ends the
 * connection. If we have sent anything since the last ping, all strikes are forgiven.
 */
import { ConnectionError, ErrorCode } from "../frames/protocol.js";

/**
 * Options for a connection whose writer repeats nothing, and whose other end pings only after silence. After an outage, TCP sends again what
 * it has lost, but up to seconds later. The other end's ping may come sooner, so it is no answer to ours.
 */
export interface OutageTolerance {
  /**
   * The socket of a connection that has timed out stays open for so long, ms. What was written then still arrives if the network returns;
   * a closed socket would answer the first packet with a reset, and drop it.
   */
  readonly lingerMs: number;
}

export interface KeepaliveOptions {
  /** A ping is sent after this much silence of the peer, ms. */
  readonly intervalMs: number;
  /** The connection is closed if nothing arrives for this long after a ping, ms. */
  readonly timeoutMs: number;
  readonly acrossCuts?: OutageTolerance | undefined;
  /** Shortest time between pings of a peer that has open streams, ms. Undefined: no limit. */
  readonly peerPingMinMs: number | undefined;
}

/**
 * Shortest time between pings of a peer without open streams, which has no reason to ping (A8): two hours, as in
 * grpc-go.
 */
const streamlessPingMinMs = 2 * 3600 * 1000;
const strikesMax = 2;
/**
 * Sweeps come at least this often. A longer gap means that this process was starved, and probably the peer with it, so the rest of the gap
 * does not count against the peer.
 */
const sweepGapMsMax = 1_000;

type KeepaliveAction = "none" | "ping" | "close";

export class Keepalive {
  private lastHeardMs: number;
  private heard = false;
  /** How long the last ping has been unanswered; undefined if none is. */
  private unansweredMs: number | undefined;
  private sweptMs = 0;
  private strikes = 0;
  private forgiven = false;
  private lastPeerPingMs = Number.NEGATIVE_INFINITY;

  constructor(
    private readonly options: KeepaliveOptions,
    nowMs: number,
  ) {
    this.lastHeardMs = nowMs;
  }

  /** True if a ping has been unanswered for a third of its time. */
  get isOverdue(): boolean {
    return !this.heard && (this.unansweredMs ?? 0) >= this.options.timeoutMs / 3;
  }

  noteHeard(): void {
    this.heard = true;
  }

  notePingAnswered(): void {
    this.heard = true;
    this.unansweredMs = undefined;
  }

  /** HEADERS or DATA were sent to the peer. */
  noteSent(): void {
    this.forgiven = true;
  }

  /** Throws ConnectionError ENHANCE_YOUR_CALM "too_many_pings". */
  peerPing(streamCount: number, nowMs: number): void {
    const { peerPingMinMs, acrossCuts } = this.options;
    if (acrossCuts !== undefined && this.unansweredMs !== undefined) this.heard = false;
    if (peerPingMinMs === undefined) return;
    const sinceLastMs = nowMs - this.lastPeerPingMs;
    this.lastPeerPingMs = nowMs;
    if (this.forgiven) {
      this.forgiven = false;
      this.strikes = 0;
      return;
    }
    const minMs = streamCount === 0 ? streamlessPingMinMs : peerPingMinMs;
    if (sinceLastMs < minMs) this.strikes++;
    if (this.strikes > strikesMax) throw new ConnectionError(ErrorCode.EnhanceYourCalm, "too_many_pings");
  }

  /** Returns what the connection has to do now. Called periodically. */
  sweep(nowMs: number): KeepaliveAction {
    if (this.heard) {
      this.heard = false;
      this.lastHeardMs = nowMs;
      this.unansweredMs = undefined;
    }
    const gapMs = nowMs - this.sweptMs;
    this.sweptMs = nowMs;
    if (this.unansweredMs !== undefined) {
      this.unansweredMs += Math.min(gapMs, sweepGapMsMax);
      return this.unansweredMs >= this.options.timeoutMs ? "close" : "none";
    }
    if (nowMs - this.lastHeardMs < this.options.intervalMs) return "none";
    this.unansweredMs = 0;
    return "ping";
  }
}
