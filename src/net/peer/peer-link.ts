/**
 * The link to one peer, in the protocol that it speaks. Members of quorate have the gRPC service. What a peer speaks shows when it is
 * called, and may change with each of its starts: a member of quorate can replace one of etcd, and back.
 */

import type { Histogram } from "../../base/etcd/metrics.js";
import { limits } from "../../base/limits.js";
import { LoggedReasons } from "../../base/logged-reasons.js";
import type { LogFields } from "../../base/logger.js";
import { direct } from "../../core/health/peer-route.js";
import type { Watermarks } from "../../core/identity/watermarks.js";
import type { AnswerOf, PeerRpc, RequestOf } from "../../core/ports/peer-rpcs.js";
import type { LinkProblem, Peer, PeerState } from "../../core/ports/peer-transport.js";
import type { StoreSnapshot } from "../../core/ports/revision-store.js";
import type { Message, SnapshotMessage } from "../../core/raft/message.js";
import { scaledWaitMs } from "../../member/settings.js";
import { GrpcLink } from "./grpc-link.js";
import type { ConnectPeer, PeerCall, PeerChannel } from "./lane.js";
import type { Link, LinkDeps, LinkEvents, OpenOtherLink } from "./link.js";
import type { LaneName } from "./metadata.js";
import { clusterMismatchText } from "./peer-check.js";
import { PeerClock } from "./peer-clock.js";
import { PeerProcess } from "./peer-process.js";
import { PeerSilence } from "./peer-silence.js";
import { isPortClosed, isTlsFailure } from "./refusal-status.js";
import { type Relays, RoutedLink } from "./routed-link.js";

const caller = "transport/peer";

interface PeerLinkDeps<Other extends Link> extends Omit<LinkDeps, "events" | "nextUrl" | "peer" | "urls"> {
  readonly connect: ConnectPeer;
  readonly relaying: Relays;
  readonly watermarks: Pick<Watermarks, "reported" | "hear">;
  readonly openOther: OpenOtherLink<Other>;
  readonly events: Pick<LinkEvents, "message" | "unreachable" | "removed">;
  /** The peer has ended its last call to this member. */
  readonly left: () => void;
  /** See `PeerEvents.gone`. Called once for each time that the link was up. */
  readonly gone: () => void;
  /** The peer refuses this member. */
  readonly refused: (reason: string) => void;
}

export class PeerLink<Other extends Link> {
  /**
   * The peer's URLs in the list of members, for the next connection. A connection that works stays, because the peer moves only when it
   * starts again.
   */
  urls: readonly string[];
  readonly routed: RoutedLink;
  readonly process: PeerProcess;
  private readonly grpc: GrpcLink;
  /** The link in the other protocol, while the peer speaks that. */
  other: Other | undefined;
  /** Where the peer says that it is. It can have moved before the list of members says so. */
  private heardUrls: readonly string[] = [];
  private dialCount = 0;
  private wasCalled = false;
  private isClosed = false;
  /** "refused": its port has refused a connection since the link was last up. "gone": that was reported, or the link was never up. */
  private life: "up" | "refused" | "gone" = "gone";
  /** The time at which the link came up, on the monotonic clock; undefined while it is down. */
  private sinceMs: number | undefined;
  /** The problem of the last attempt; undefined while the peer is active. */
  private problem: LinkProblem | undefined;
  /** The same since it was last active. */
  private readonly reasons = new LoggedReasons();
  private roundTripMs: number | undefined;
  /** The shortest round trip so far: that without any queue. */
  distanceMs: number | undefined;
  private readonly roundTrips: Histogram;
  private readonly peerClock: PeerClock;
  private readonly linkDeps: LinkDeps;
  private readonly silence = new PeerSilence();

  constructor(
    private readonly peer: Peer,
    private readonly deps: PeerLinkDeps<Other>,
  ) {
    this.urls = peer.urls;
    this.roundTrips = deps.metrics.roundTrips(peer.id);
    this.peerClock = new PeerClock(peer.id, deps);
    this.process = new PeerProcess({
      clock: deps.clock,
      isConnected: () => this.grpc.active || this.grpc.isCalled,
    });
    this.linkDeps = {
      ...deps,
      peer: peer.id,
      urls: () => this.knownUrls,
      nextUrl: () => this.nextUrl(),
      events: {
        ...deps.events,
        message: (message) => {
          this.received(message);
          deps.events.message(message);
        },
        changed: () => this.noteActivity(),
        failed: (url, error, isRefusal) => this.noteFailure(url, error, isRefusal),
      },
    };
    this.routed = new RoutedLink({
      ...deps,
      peer: peer.id,
      direct: () => this.link,
      // The other protocol makes a request for a message that has no stream.
      carriesEntries: () => this.other !== undefined || this.grpc.carriesEntries,
      activeMs: () => this.activeMs,
      unreachable: deps.events.unreachable,
    });
    this.grpc = new GrpcLink({
      ...this.linkDeps,
      connect: deps.connect,
      otherProtocol: () => this.openOther(),
      broke: () => this.routed.route.broke(direct),
      wasSilent: () => this.silence.wasRecent(deps.clock.monotonicMs()),
    });
  }

  get active(): boolean {
    return this.link.active;
  }

  get isCalled(): boolean {
    return this.grpc.isCalled || this.other?.isCalled === true;
  }

  get state(): PeerState {
    const { active, activeMs, problem } = this;
    const { program } = this.link;
    return this.routed.state({
      isActive: active,
      isUncallable: this.grpc.isUncallable || undefined,
      isCalled: this.isCalled || undefined,
      twinUrls: this.process.twinUrls,
      activeMs,
      problem,
      roundTripMs: this.roundTripMs,
      leaseExtensionMs: this.grpc.leaseExtensionMs,
      clockAheadMs: active ? this.peerClock.aheadMs : undefined,
      // A member of etcd that joins gets messages before its link is up.
      program: active || program === "etcd" ? program : undefined,
    });
  }

  /** False for etcd, and for a peer that has said that it takes no part in relaying. */
  get mayRelay(): boolean {
    return this.other === undefined && this.grpc.mayRelay;
  }

  relayChannel(lane: LaneName): PeerChannel | undefined {
    return this.grpc.relayChannel(lane);
  }

  /** The peer is there, and says where. */
  hear(urls: readonly string[]): void {
    this.heardUrls = urls;
    this.link.wake();
  }

  /** The peer has called this member with gRPC. */
  attach(lane: LaneName, call: PeerCall): void {
    this.grpc.attach(lane, call);
  }

  detach(lane: LaneName, call: PeerCall): void {
    this.grpc.detach(lane, call);
  }

  /** The peer has called this member in the other protocol. Undefined if it should use gRPC, which it has just answered. */
  attachOther(): Other | undefined {
    return this.grpc.active ? undefined : this.openOther();
  }

  received(message: Message): void {
    const { route } = this.routed;
    route.received(message);
    if (route.current === direct) this.silence.heard(this.deps.clock.monotonicMs());
  }

  async deliver(message: SnapshotMessage, snapshot: StoreSnapshot): Promise<void> {
    await this.deps.metrics.snapshot("send", this.peer.id, this.routed.deliver(message, snapshot));
  }

  ask<Name extends PeerRpc>(rpc: Name, request: RequestOf<Name>, timeoutMs: number): Promise<AnswerOf<Name>> {
    const answer = this.routed.ask(rpc, request, timeoutMs);
    if (rpc === "clock" || rpc === "vitals") this.measure(answer);
    return answer;
  }

  /** Measures how long the peer takes to answer, compares its clock, and exchanges watermarks. */
  async probe(): Promise<void> {
    if (!this.active) return;
    const { clock } = this.deps;
    const startedMs = clock.monotonicMs();
    try {
      const theirMs = await this.askClock();
      const roundTripMs = clock.monotonicMs() - startedMs;
      this.roundTrips.observe(roundTripMs / 1_000);
      this.peerClock.compare(theirMs, roundTripMs);
    } catch {
      // The link notices a peer that is gone.
    }
  }

  close(): void {
    this.routed.close();
    this.grpc.close();
    this.other?.close();
    this.isClosed = true;
    this.deps.metrics.active(this.peer.id).set(0);
  }

  private get activeMs(): number {
    return this.sinceMs === undefined ? 0 : this.deps.clock.monotonicMs() - this.sinceMs;
  }

  private get link(): Link {
    return this.other ?? this.grpc;
  }

  private async askClock(): Promise<number> {
    const { watermarks, relaying } = this.deps;
    const timeoutMs = scaledWaitMs(limits.peerProbeMs, relaying.timers);
    const { nowMs, watermark } = await this.ask("clock", watermarks.reported, timeoutMs);
    watermarks.hear(watermark);
    return nowMs;
  }

  private measure(answer: Promise<unknown>): void {
    const { clock } = this.deps;
    const startedMs = clock.monotonicMs();
    answer.then(
      () => {
        this.roundTripMs = clock.monotonicMs() - startedMs;
        this.distanceMs = Math.min(this.distanceMs ?? this.roundTripMs, this.roundTripMs);
      },
      () => {}, // The link notices a peer that is gone.
    );
  }

  private openOther(): Other {
    this.other ??= this.deps.openOther(this.linkDeps);
    return this.other;
  }

  private get knownUrls(): readonly string[] {
    return [...new Set([...this.urls, ...this.heardUrls])];
  }

  private nextUrl(): string | undefined {
    const urls = this.knownUrls;
    return urls[this.dialCount++ % urls.length];
  }

  private noteActivity(): void {
    // Streams that end later must not bring back the metrics of a removed member.
    if (this.isClosed) return;
    if (this.grpc.active && this.other !== undefined) {
      const { other } = this;
      this.other = undefined;
      other.close();
    }
    const { isCalled, active, deps, peer } = this;
    if (active !== (this.sinceMs !== undefined)) this.noteChange(active);
    if (this.wasCalled && !isCalled) deps.left();
    this.wasCalled = isCalled;
    if (this.life === "refused" && !isCalled && !active) {
      this.life = "gone";
      this.routed.route.portClosed();
    }
    deps.metrics.active(peer.id).set(active ? 1 : 0);
  }

  private noteChange(isActive: boolean): void {
    const { clock, logger, metrics } = this.deps;
    const { id } = this.peer;
    this.sinceMs = isActive ? clock.monotonicMs() : undefined;
    const fields = { "peer-id": id.toString(16) };
    if (isActive) {
      this.life = "up";
      this.problem = undefined;
      this.reasons.forget();
      this.askClock().catch(() => {});
      logger.info(caller, "peer became active", fields);
      // The start script of Bitnami's image waits for this line.
      logger.info(caller, "established TCP streaming connection with remote peer", this.endsInLog);
    } else {
      metrics.disconnected(id).add();
      logger.warn(caller, "lost TCP streaming connection with remote peer", this.endsInLog);
      logger.warn(caller, "peer became inactive (message send to peer failed)", fields);
    }
  }

  private noteFailure(url: string, error: Error, isRefusal: boolean): void {
    const { message } = error;
    if (this.life === "up" && isPortClosed(error)) this.life = "refused";
    if (isRefusal) this.deps.refused(message);
    if (!this.active) this.problem = { reason: message, isRefusal, isTlsFailure: isTlsFailure(error) };
    if (!this.reasons.isNew(message)) return;
    const fields = { "peer-id": this.peer.id.toString(16), url, error: message };
    if (isRefusal) this.deps.logger.warn(caller, "peer refuses this member", fields);
    else this.deps.logger.info(caller, "cannot reach peer yet; retrying", fields);
    if (!isRefusal || !message.startsWith(clusterMismatchText)) return;
    // etcd's lines. Scripts match the error of the first, and the level and message of the second.
    const ends = {
      ...this.endsInLog,
      "local-member-cluster-id": this.deps.introduction.clusterId.toString(16),
    };
    this.deps.logger.warn(caller, "request sent was ignored by remote peer due to cluster ID mismatch", {
      ...ends,
      error: clusterMismatchText,
    });
    this.deps.logger.error(caller, "request sent was ignored due to cluster ID mismatch", ends);
  }

  private get endsInLog(): LogFields {
    const { from, to } = this.deps.introduction;
    return { "local-member-id": from.toString(16), "remote-peer-id": to.toString(16) };
  }
}
