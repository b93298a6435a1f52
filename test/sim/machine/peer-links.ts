/**
 * The links of one process to its peers: encoded messages and streamed snapshots over the simulated network. All messages of
 * one turn to one peer are sent together, like in a real frame.
 */

import type { MemberId } from "../../../src/base/brand.js";
import { direct, PeerRoute } from "../../../src/core/health/peer-route.js";
import type { AnswerOf, PeerRpc, RequestOf } from "../../../src/core/ports/peer-rpcs.js";
import {
  type Peer,
  type PeerState,
  thisMember,
  withoutLink,
} from "../../../src/core/ports/peer-transport.js";
import type { StoreSnapshot } from "../../../src/core/ports/revision-store.js";
import type { Message, SnapshotMessage } from "../../../src/core/raft/message.js";
import { encodeMessage } from "../../../src/core/raft/message-codec.js";
import { type RpcCodec, rpcCodecs } from "../../../src/net/peer/rpc-codecs.js";
import type { Network, RequestHandler } from "./network.js";
import { electionTicks, electionTimeoutMs, heartbeatMs, type Links, type Process } from "./process.js";

/** A relay that has no link to the peer says so within this time. */
const refusalMs = 1;

export class PeerLinks implements Links {
  private peers: ReadonlySet<MemberId> = new Set();
  /** Members that have sent a message. This member must be able to answer them, even if its log does not have them yet. */
  private readonly met = new Set<MemberId>();
  private readonly routes = new Map<MemberId, PeerRoute>();
  /** Each fails an RPC in flight to this peer. */
  private readonly rpcs = new Map<(error: Error) => void, MemberId>();

  constructor(
    private readonly process: Process,
    private readonly network: Network,
    /** Members that a joining process knows before its log has the list of members. */
    private readonly known: readonly MemberId[],
    /** As --degraded-mitigation. */
    private readonly relays: boolean,
    private readonly sent: (message: Message) => void,
  ) {}

  setPeers(peers: readonly Peer[]): void {
    const ids = peers.length === 0 ? this.known : peers.map(({ id }) => id);
    this.peers = new Set(ids.filter((id) => id !== this.process.machine.id));
  }

  heard(from: MemberId): void {
    this.met.add(from);
  }

  route(peer: MemberId): PeerRoute {
    const route = this.routes.get(peer) ?? this.newRoute(peer);
    this.routes.set(peer, route);
    return route;
  }

  tick(nowMs: number): void {
    if (this.relays) for (const peer of this.peers) this.route(peer).tick(nowMs);
  }

  /** All machines have data of their own. */
  askUnlinked(): Promise<never> {
    return Promise.reject(new Error("not simulated"));
  }

  get activeCount(): number {
    return [...this.peers].filter((id) => this.about(id).isActive).length;
  }

  about(id: MemberId): PeerState {
    if (id === this.process.machine.id) return thisMember;
    const known = {
      ...thisMember,
      leaseExtensionMs: electionTimeoutMs,
      roundTripMs: (2 * this.network.conditions.distanceUs) / 1_000,
    };
    const route = this.route(id).current;
    return this.network.reaches(this.process.machine.id, id, route)
      ? { ...known, relay: route === direct ? undefined : route }
      : { ...known, ...withoutLink };
  }

  send(messages: readonly Message[]): void {
    if (!this.process.alive) return;
    const batches = new Map<MemberId, Uint8Array[]>();
    for (const message of messages) {
      if (!this.peers.has(message.to) && !this.met.has(message.to)) continue;
      this.sent(message);
      this.route(message.to).sent(message);
      batches.getOrInsert(message.to, []).push(encodeMessage(message));
    }
    for (const [to, batch] of batches) this.network.send(this.process, to, batch, this.route(to).current);
  }

  /** The simulated network has no connections that could be missing. */
  carriesEntries(): boolean {
    return true;
  }

  async sendSnapshot(message: SnapshotMessage, snapshot: StoreSnapshot): Promise<boolean> {
    if (!this.process.alive) return false;
    const chunks: Uint8Array[] = [];
    try {
      for await (const chunk of snapshot.chunks()) chunks.push(chunk.slice());
    } catch (error) {
      return this.network.imageFailed(this.process, error);
    } finally {
      await snapshot.close();
    }
    return this.network.streamSnapshot(
      this.process,
      encodeMessage(message),
      message,
      chunks,
      this.route(message.to).current,
    );
  }

  async ask<Name extends PeerRpc>(
    peer: MemberId,
    rpc: Name,
    request: RequestOf<Name>,
    timeoutMs: number,
  ): Promise<AnswerOf<Name>> {
    const codec: RpcCodec<RequestOf<Name>, AnswerOf<Name>> = rpcCodecs[rpc];
    const answer: RequestHandler = async ({ answers }, body) => {
      const asked = codec.decodeRequest(body);
      return codec.encodeAnswer(await answers[rpc](asked, timeoutMs), asked);
    };
    const route = this.route(peer);
    route.asked();
    const options = { timeoutMs, answer, route: route.current };
    const bytes = await new Promise<Uint8Array>((resolve, reject) => {
      this.rpcs.set(reject, peer);
      this.network
        .ask(this.process, peer, codec.encodeRequest(request), options)
        .then(resolve, reject)
        .finally(() => this.rpcs.delete(reject));
    });
    route.answered();
    return codec.decodeAnswer(bytes);
  }

  async close(): Promise<void> {}

  /** Cuts are silent here: only a process that ends closes its connections. */
  private newRoute(peer: MemberId): PeerRoute {
    const { process, network } = this;
    const answer: RequestHandler = async (_running, body) => body;
    return new PeerRoute(
      { heartbeatMs, electionTicks },
      {
        relays: () => [...this.peers].filter((id) => this.relays && id !== peer && network.runs(id)),
        isConnected: () => network.runs(peer),
        distanceMs: () => (2 * network.conditions.distanceUs) / 1_000,
        probe: (route, _size, done) => {
          const isRefused = !network.runs(peer) && network.reaches(process.machine.id, route);
          const options = { timeoutMs: isRefused ? refusalMs : electionTimeoutMs, answer, route };
          network.ask(process, peer, new Uint8Array(0), options).then(
            () => done(true),
            () => done(false),
          );
        },
        changed: (route) => {
          process.running?.driver.push({ type: "unreachable", peer });
          if (route === direct) return;
          network.openRelayed(process.machine.id, peer, route);
          for (const [fail, asked] of this.rpcs) if (asked === peer) fail(new Error("the link is broken"));
        },
        gone: () => process.running?.driver.peerGone(peer),
      },
    );
  }
}
