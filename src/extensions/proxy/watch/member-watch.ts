/** One watch at a member. It has its own stream, and its events go to all clients with an equal watch. */

import {
  type ResponseHeader,
  WatchDefinition,
  WatchRequest,
  WatchResponse,
} from "../../../gen/etcdserver.js";
import type { GrpcChannel, GrpcClientStream } from "../../../http2/client/client.js";
import { pathOf } from "../../../http2/grpc/generated-codec.js";
import { RpcStatus, StatusCode } from "../../../http2/rpc.js";
import type { ClientWatch, EventSource } from "./client-watch.js";

const progressRequest = WatchRequest.encode({
  requestUnion: { $case: "progressRequest", value: {} },
}).finish();

/** The id in answers to a request for progress, and in refusals. */
export const noWatchId = -1n;

/** What a watch reports to the hub (watch-hub.ts), and asks it. */
export interface WatchOwner {
  /** Returns a response as clients shall see it, and its encoding. */
  read(bytes: Uint8Array): readonly [WatchResponse, Uint8Array];
  /** Lets an equal watch feed the clients of `source`, if it has not got further than they have. */
  advanced(source: MemberWatch): void;
  /** One of several clients of a watch is behind, and gets nothing more from there. */
  fellBehind(watch: ClientWatch): void;
  shared(events: number, clients: number): void;
  /** Called when a watch needs no stream any more. */
  closed(source: MemberWatch): void;
  /** A stream has ended. `watches` continue at another member, or fail. */
  lost(source: MemberWatch, status: RpcStatus, watches: readonly ClientWatch[]): void;
}

export class MemberWatch implements EventSource {
  readonly watches = new Set<ClientWatch>();
  /** All events from this revision on are still to come. 0 until the member has answered the request. */
  next = 0n;
  /** True while its only client is behind, and the member has to wait. */
  paused = false;
  latestHeader: ResponseHeader | undefined;
  /** The last response had only a part of a revision; the rest follows. */
  isPartial = false;
  /** See `ClientWatch`. */
  readonly shape: string;
  private closed = false;
  private readonly stream: GrpcClientStream;

  /**
   * `watches`: a new watch alone, or equal ones that another member has fed. `startRevision`: as the client asks for it, or the
   * lowest `next` of the watches.
   */
  constructor(
    watches: readonly ClientWatch[],
    private readonly startRevision: bigint,
    private readonly deps: { readonly channel: GrpcChannel; readonly owner: WatchOwner },
  ) {
    const { request, client, shape } = watches[0]!;
    this.shape = shape;
    for (const watch of watches) this.add(watch);
    this.stream = deps.channel.openStream(pathOf(WatchDefinition, "watch"), client.metadata, {
      onMessage: (bytes) => this.receive(bytes),
      onDrain: () => {},
      onEnd: (status) => this.end(status),
    });
    const value = { ...request, startRevision, watchId: 0n };
    this.stream.write(WatchRequest.encode({ requestUnion: { $case: "createRequest", value } }).finish());
  }

  get channel(): GrpcChannel {
    return this.deps.channel;
  }

  /** `watch` must not need events below `next`. */
  add(watch: ClientWatch): void {
    this.watches.add(watch);
    watch.source = this;
  }

  /** Ends the watch at the member with its last client. */
  remove(watch: ClientWatch): void {
    this.watches.delete(watch);
    watch.source = undefined;
    if (this.watches.size === 0) this.close();
  }

  /** Gives all clients to `other`. */
  moveTo(other: MemberWatch): void {
    const watches = [...this.watches];
    this.watches.clear();
    this.close();
    for (const watch of watches) other.add(watch);
    if (watches.some(({ owesProgress }) => owesProgress)) other.askProgress();
  }

  askProgress(): void {
    this.stream.write(progressRequest);
  }

  private close(): void {
    if (this.closed) return;
    this.closed = true;
    this.deps.owner.closed(this);
    this.stream.cancel();
  }

  private end(status: RpcStatus): void {
    if (this.closed) return;
    const watches = [...this.watches];
    for (const watch of watches) this.remove(watch);
    this.deps.owner.lost(this, status, watches);
  }

  private receive(bytes: Uint8Array): void {
    if (this.closed) return;
    const [response, encoded] = this.deps.owner.read(bytes);
    this.latestHeader = response.header;
    this.isPartial = response.fragment;
    if (response.created) this.answer(response, encoded);
    else if (response.canceled) this.cancel(encoded);
    else if (response.events.length > 0) this.deliver(response, encoded);
    else this.progress(response, encoded);
    if (!this.closed) this.deps.owner.advanced(this);
  }

  /** The answer to the request to watch. */
  private answer(response: WatchResponse, encoded: Uint8Array): void {
    if (response.canceled) {
      this.refuse(response, encoded);
      return;
    }
    const { startRevision } = this;
    for (const watch of this.watches) {
      if (watch.isCreated) continue;
      watch.isCreated = true;
      watch.next = startRevision;
      watch.send(encoded);
      watch.client.created(watch);
    }
    this.next = startRevision > 0n ? startRevision : (response.header?.revision ?? 0n) + 1n;
    // The answer tells exactly which events the clients have, so that an equal watch can take over.
    this.askProgress();
  }

  /**
   * Clients that have had an answer from another member must ask again: their tokens may have expired since then, and they can get
   * new ones. Go's client would not notice the refusal, which has no id.
   */
  private refuse({ cancelReason }: WatchResponse, encoded: Uint8Array): void {
    for (const watch of [...this.watches]) {
      this.remove(watch);
      if (watch.isCreated) {
        const text = `the member canceled a watch: ${cancelReason}`;
        watch.client.fail(new RpcStatus(StatusCode.Unavailable, text));
      } else {
        watch.client.send(encoded);
        watch.client.ended(watch);
      }
    }
  }

  private cancel(encoded: Uint8Array): void {
    for (const watch of [...this.watches]) {
      watch.send(encoded);
      this.remove(watch);
      watch.client.ended(watch);
    }
  }

  private deliver(response: WatchResponse, encoded: Uint8Array): void {
    const { events } = response;
    const first = events[0]!.kv!.modRevision;
    const last = events.at(-1)!.kv!.modRevision;
    const next = response.fragment ? last : last + 1n;
    this.next = next;
    if (this.watches.size > 1) this.deps.owner.shared(events.length, this.watches.size);
    for (const watch of this.watches) {
      if (watch.next > last) continue;
      const keepsUp = watch.send(watch.next > first ? eventsFrom(watch.next, response) : encoded);
      watch.next = next;
      // A client must not leave within a revision. It would get the first part twice.
      if (!keepsUp && !response.fragment) this.wait(watch);
    }
  }

  private progress(response: WatchResponse, encoded: Uint8Array): void {
    const { header, watchId } = response;
    if (header === undefined) return;
    const next = header.revision + 1n;
    if (next > this.next) this.next = next;
    for (const watch of this.watches) {
      // This client has later events already.
      if (watch.next > next) continue;
      watch.next = next;
      if (watch.owesProgress) watch.client.progressed(watch, header);
      const isWanted = watch.request.progressNotify || watch.client.acceptsAnyProgress;
      if (isWanted && watchId !== noWatchId) watch.send(encoded);
    }
  }

  /** `watch` is behind. The member must not fill the memory of the proxy with its events. */
  private wait(watch: ClientWatch): void {
    if (this.watches.size > 1) {
      this.remove(watch);
      this.deps.owner.fellBehind(watch);
      return;
    }
    this.paused = true;
    this.stream.pause();
    watch.client.drained().then(
      () => {
        this.paused = false;
        this.stream.resume();
      },
      () => {},
    );
  }
}

/** Encodes a response without the events below `revision`. */
function eventsFrom(revision: bigint, response: WatchResponse): Uint8Array {
  const events = response.events.filter(({ kv }) => kv!.modRevision >= revision);
  return WatchResponse.encode({ ...response, events }).finish();
}
