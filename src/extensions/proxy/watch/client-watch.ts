/** One watch of a client. */
import { emptyBytes } from "../../../base/bytes.js";
import { ProtoWriter } from "../../../base/protobuf/protowire.js";
import type { ResponseHeader, WatchCreateRequest } from "../../../gen/etcdserver.js";
import type { CallMetadata } from "../../../http2/client/client.js";
import type { RpcStatus } from "../../../http2/rpc.js";

const watchIdField = 2;

/** The watch at a member that feeds watches of clients (member-watch.ts). */
export interface EventSource {
  readonly latestHeader: ResponseHeader | undefined;
  askProgress(): void;
  /** Ends the watch at the member with its last client. */
  remove(watch: ClientWatch): void;
}

/** The call of a client, with all its watches (watch-call.ts). */
export interface WatchClient {
  readonly metadata: CallMetadata;
  /** True if the client must learn that its member is lost, because the next one may have a restored store. */
  readonly checksTimeline: boolean;
  /** True if the client accepts the progress notification that a member sends unasked before it ends a stream. */
  readonly acceptsAnyProgress: boolean;
  /** Returns false if the client is behind. */
  send(response: Uint8Array | readonly Uint8Array[]): boolean;
  /** Resolves when the client has caught up. Rejects if it has gone. */
  drained(): Promise<void>;
  /** The member has answered the request to watch. */
  created(watch: ClientWatch): void;
  /** The member has ended the watch, or refused it. */
  ended(watch: ClientWatch): void;
  /** Called when the client's user has lost the permission for a watch. */
  denied(watch: ClientWatch, status: RpcStatus): void;
  /** The client must log in, and resume its watches. */
  loginEnded(watch: ClientWatch, status: RpcStatus): void;
  /** All events up to the revision of the header have been sent. */
  progressed(watch: ClientWatch, header: ResponseHeader): void;
  /** Ends the call. */
  fail(error: unknown): void;
}

export class ClientWatch {
  /** The watch at a member that feeds this one. Undefined while none does. */
  source: EventSource | undefined;
  isCreated = false;
  /** The client does not want it any more. */
  isOver = false;
  /**
   * The client has got, or does not want, the events below this revision, and no others. 0: not known yet, because etcd's answer to
   * a watch "from now on" can have a later revision than its first event.
   */
  next = 0n;
  /** The client has asked how far its watches are, and this one has not answered. */
  owesProgress = false;
  private readonly idField: Uint8Array;

  constructor(
    readonly id: bigint,
    /** The request as the member receives it. */
    readonly request: WatchCreateRequest,
    readonly client: WatchClient,
    /** Watches with the same text can share one at the member. */
    readonly shape: string,
  ) {
    this.idField = id === 0n ? emptyBytes : new ProtoWriter(11).bigField(watchIdField, id).finish();
  }

  /**
   * Sends an encoded WatchResponse under the client's id. Returns false if the client is behind. At the member, each watch is the
   * first of its stream. So it has the id 0, and the client's id can follow the message: the last value of a field counts.
   */
  send(response: Uint8Array): boolean {
    return this.client.send(this.idField.length === 0 ? response : [response, this.idField]);
  }
}
