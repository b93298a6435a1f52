/**
 * The link to one peer in etcd's protocol. The receiver dials: this member reads two streams that it has opened to the peer, and writes
 * to the two that the peer has opened to this one. Messages that cannot be sent are dropped, because Raft repeats them. So memory is
 * bounded, and a slow peer delays nobody else.
 *
 * An etcd member that joins opens no stream until its log names this one. Until then, it gets its messages as single requests.
 */
import type { ClientRequest } from "node:http";
import type { MemberId } from "../../base/brand.js";
import type { Counter } from "../../base/etcd/metrics.js";
import { limits } from "../../base/limits.js";
import type { AnswerOf, PeerRpc, RequestOf } from "../../core/ports/peer-rpcs.js";
import type { StoreSnapshot } from "../../core/ports/revision-store.js";
import type { Message, SnapshotMessage } from "../../core/raft/message.js";
import { encodeParts, type MessageParts } from "../../core/raft/message-codec.js";
import type { Link, LinkDeps } from "../peer/link.js";
import { removedText } from "../peer/peer-check.js";
import { askEtcd } from "./etcd-rpcs.js";
import { exchange, type OpenRequest } from "./exchange.js";
import { type StreamKind, streamKinds, streamOf } from "./frames.js";
import {
  etcdPaths,
  introductionHeaders,
  ownProtocolText,
  type PeerHead,
  refusalStatuses,
} from "./protocol.js";
import { sendEtcdSnapshot } from "./send-snapshot.js";
import { StreamEnd, StreamReader, StreamRefusal } from "./stream-reader.js";
import { type PeerStream, StreamWriter } from "./stream-writer.js";

const untestedText =
  "this release of etcd was not tested as a peer; it is ignored without --allow-untested-etcd";

interface EtcdLinkDeps extends LinkDeps {
  readonly openRequest: OpenRequest;
  /** False while the log has entries that an etcd member must not get. */
  readonly feedsEtcd: (id: MemberId) => boolean;
  /** False for the version of an etcd release that this one must not work with. */
  readonly acceptsEtcd: (version: string) => boolean;
}

export class EtcdLink implements Link {
  private readonly readers: StreamReader[] = [];
  private readonly writers = new Map<StreamKind, StreamWriter>();
  private readonly requests: Requests;
  /** An etcd member has answered or called. */
  private isHeard = false;
  /** Messages that are on their way as single requests. */
  private posts = 0;
  private isClosed = false;
  private readonly sent: Counter;
  private readonly sendFailures: Counter;

  constructor(private readonly deps: EtcdLinkDeps) {
    const { peer, metrics, events } = deps;
    this.sent = metrics.counter("etcd_network_peer_sent_bytes_total", peer);
    this.sendFailures = metrics.counter("etcd_network_peer_sent_failures_total", peer);
    this.requests = new Requests(deps.openRequest);
    const readerDeps = {
      open: deps.openRequest,
      clock: deps.clock,
      pool: deps.pool,
      nextUrl: deps.nextUrl,
      received: metrics.counter("etcd_network_peer_received_bytes_total", peer),
      answered: (head: PeerHead) => this.answered(head),
      message: events.message,
      opened: events.changed,
      failed: (url: string, error: Error, wasOpen: boolean) => this.handleFailure(url, error, wasOpen),
    };
    for (const kind of streamKinds) this.readers.push(new StreamReader(kind, deps.introduction, readerDeps));
  }

  /** A connection to a machine that is gone takes what is written for minutes. Only what comes back proves that the peer is there. */
  get active(): boolean {
    return this.isCalled && this.openUrl !== undefined;
  }

  get isCalled(): boolean {
    return this.writers.size > 0;
  }

  get program(): "etcd" | undefined {
    return this.isHeard ? "etcd" : undefined;
  }

  /** The peer has called. */
  hear(): void {
    this.isHeard = true;
    this.wake();
    this.deps.events.changed();
  }

  wake(): void {
    for (const reader of this.readers) reader.wake();
  }

  /** The peer has opened a stream to this member. It replaces the one before. */
  attach({ kind, response }: PeerStream): void {
    this.hear();
    const replaced = this.writers.get(kind);
    const writer: StreamWriter = new StreamWriter(kind, response, {
      clock: this.deps.clock,
      sent: this.sent,
      ended: () => this.detach(kind, writer),
      pool: this.deps.pool,
    });
    this.writers.set(kind, writer);
    replaced?.end();
    this.deps.events.changed();
  }

  send(message: Message): void {
    const { deps } = this;
    // A heartbeat would tell an etcd member who leads, and then it writes into the log.
    const isLeaders = message.type === "MsgApp" || message.type === "MsgHeartbeat";
    if (isLeaders && !deps.feedsEtcd(deps.peer)) return;
    const writer = this.writers.get(streamOf(message));
    const encoded = encodeParts(message);
    if (writer === undefined) this.post(encoded);
    // A full stream still delivers what waits in it, so its peer is not unreachable.
    else if (!writer.write(encoded)) this.sendFailures.add();
  }

  async deliver(message: SnapshotMessage, snapshot: StoreSnapshot): Promise<void> {
    const { sent, deps } = this;
    const url = this.reached();
    if (!deps.feedsEtcd(deps.peer)) throw new Error("the log has entries that an etcd member must not get");
    const target = { open: this.requests.open, url, introduction: deps.introduction, sent };
    await sendEtcdSnapshot(message, snapshot, target);
  }

  async ask<Name extends PeerRpc>(
    rpc: Name,
    request: RequestOf<Name>,
    timeoutMs: number,
  ): Promise<AnswerOf<Name>> {
    const { clusterId } = this.deps.introduction;
    return askEtcd(rpc, request, {
      open: this.requests.open,
      url: this.reached(),
      timeoutMs,
      clusterId,
    });
  }

  close(): void {
    this.isClosed = true;
    for (const reader of this.readers) reader.close();
    const writers = [...this.writers.values()];
    // Their ends are no news any more.
    this.writers.clear();
    for (const writer of writers) writer.end();
    this.requests.end();
  }

  /** A URL of the peer. Throws an Error if no etcd member has been heard there yet. */
  private reached(): string {
    const url = this.openUrl ?? this.deps.nextUrl();
    if (url === undefined || !this.isHeard) throw new Error("no link to the peer");
    return url;
  }

  /** The peer has answered a request for a stream. Throws an Error if this member must not speak with it. */
  private answered({ program, version }: PeerHead): void {
    const { deps } = this;
    if (version === undefined) throw new Error("no member answers here in etcd's protocol");
    if (program === "etcd" && !deps.acceptsEtcd(version)) throw new Error(`etcd ${version}: ${untestedText}`);
    this.isHeard = program === "etcd";
    deps.events.changed();
    if (program !== "etcd") throw new Error(ownProtocolText);
  }

  private lost(): void {
    this.sendFailures.add();
    this.deps.events.unreachable();
  }

  private detach(kind: StreamKind, writer: StreamWriter): void {
    if (this.writers.get(kind) !== writer) return;
    this.writers.delete(kind);
    this.deps.events.unreachable();
    this.deps.events.changed();
  }

  private handleFailure(url: string, error: Error, wasOpen: boolean): void {
    const { events } = this.deps;
    const isRefusal = error instanceof StreamRefusal;
    if (isRefusal && error.status === refusalStatuses.removed) events.removed(url);
    events.failed(url, error, isRefusal);
    if (!wasOpen) return;
    if (this.openUrl === undefined) {
      for (const writer of this.writers.values()) writer.destroy();
      // The peer is silent or gone, so nothing waits for it any more.
      if (!(error instanceof StreamEnd)) this.requests.end();
    }
    events.changed();
  }

  private get openUrl(): string | undefined {
    return this.readers.find(({ url }) => url !== undefined)?.url;
  }

  private post(message: MessageParts): void {
    const { introduction, nextUrl, events } = this.deps;
    const url = nextUrl();
    if (url === undefined || !this.isHeard || this.posts >= limits.peerPostsMax) {
      this.lost();
      return;
    }
    this.posts++;
    const body = Buffer.concat(message);
    const headers = { ...introductionHeaders(introduction), "Content-Type": "application/protobuf" };
    const request = { method: "POST", path: etcdPaths.raft, headers, body } as const;
    exchange(this.requests.open, url, { ...request, timeoutMs: limits.peerSilentMsMax })
      .then(({ status, body: answer }) => {
        if (status === forbiddenStatus && answer.includes(removedText)) events.removed(url);
        if (status !== 204) throw new Error(`the peer answers with status ${status}`);
        this.sent.add(body.length);
      })
      .catch((error: Error) => {
        if (this.isClosed) return;
        events.failed(url, error, false);
        this.lost();
      })
      .finally(() => this.posts--);
  }
}

/** The requests that wait for an answer of the peer. When it is gone, they fail at once. */
class Requests {
  private readonly waiting = new Set<ClientRequest>();

  constructor(private readonly openRequest: OpenRequest) {}

  readonly open: OpenRequest = (url, head, use) => {
    const request = this.openRequest(url, head, use);
    this.waiting.add(request);
    request.once("close", () => this.waiting.delete(request));
    return request;
  };

  end(): void {
    for (const request of this.waiting) request.destroy(new Error("the peer is gone"));
  }
}

/** The answer to a message of a removed member. The same status says that another member is at this URL now. */
const forbiddenStatus = 403;
