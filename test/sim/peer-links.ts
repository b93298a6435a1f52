/**
 * The links of one process to its peers: encoded messages and streamed images over the simulated network. All messages of
 * one turn to one peer are sent together, like in a real frame.
 */

import type { MemberId } from "../../src/base/brand.js";
import type { AnswerOf, PeerRpc, RequestOf } from "../../src/core/ports/peer-rpcs.js";
import { type Peer, type PeerState, thisMember, withoutLink } from "../../src/core/ports/peer-transport.js";
import type { StoreSnapshot } from "../../src/core/ports/revision-store.js";
import type { Message, SnapshotMessage } from "../../src/core/raft/message.js";
import { encodeMessage } from "../../src/core/raft/message-codec.js";
import { type RpcCodec, rpcCodecs } from "../../src/net/peer/rpc-codecs.js";
import type { Network, RequestHandler } from "./network.js";
import type { Links, Process } from "./process.js";

export class PeerLinks implements Links {
  private peers: ReadonlySet<MemberId> = new Set();
  /** Members that have sent a message. This member must be able to answer them, even if its log does not have them yet. */
  private readonly met = new Set<MemberId>();

  constructor(
    private readonly process: Process,
    private readonly network: Network,
    /** Members that a joining process knows before its log has the list of members. */
    private readonly known: readonly MemberId[],
    private readonly sent: (message: Message) => void,
  ) {}

  setPeers(peers: readonly Peer[]): void {
    const ids = peers.length === 0 ? this.known : peers.map(({ id }) => id);
    this.peers = new Set(ids.filter((id) => id !== this.process.machine.id));
  }

  heard(from: MemberId): void {
    this.met.add(from);
  }

  get activeCount(): number {
    return [...this.peers].filter((id) => this.about(id).isActive).length;
  }

  about(id: MemberId): PeerState {
    if (id === this.process.machine.id || this.network.reaches(this.process.machine.id, id))
      return thisMember;
    return { ...thisMember, ...withoutLink };
  }

  send(messages: readonly Message[]): void {
    if (!this.process.alive) return;
    const batches = new Map<MemberId, Uint8Array[]>();
    for (const message of messages) {
      if (!this.peers.has(message.to) && !this.met.has(message.to)) continue;
      this.sent(message);
      const batch = batches.get(message.to) ?? [];
      batch.push(encodeMessage(message));
      batches.set(message.to, batch);
    }
    for (const [to, batch] of batches) this.network.send(this.process, to, batch);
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
    return this.network.streamSnapshot(this.process, encodeMessage(message), message, chunks);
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
    const options = { timeoutMs, answer };
    return codec.decodeAnswer(
      await this.network.ask(this.process, peer, codec.encodeRequest(request), options),
    );
  }

  async close(): Promise<void> {}
}
