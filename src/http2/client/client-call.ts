/** One call of a client: its requests, its responses and its final status. */
import { partsBytes } from "../../base/bytes.js";
import { setTimeout } from "../../base/timers.js";
import type { Connection } from "../connection/connection.js";
import type { Stream, StreamHandler } from "../connection/stream.js";
import { ErrorCode } from "../frames/protocol.js";
import {
  type MessageMemory,
  MessageReader,
  messagePrefix,
  messagePrefixBytes,
  newMemory,
} from "../grpc/grpc-framing.js";
import { percentDecode } from "../grpc/grpc-status.js";
import type { HeaderField } from "../hpack/hpack-table.js";
import { RefusedStatus, RpcStatus, StatusCode } from "../rpc.js";

/** Events of a call. `onEnd` is the last one. */
export interface CallEvents {
  /** The receiver may keep `bytes`. If it throws RpcStatus, the call ends. */
  onMessage(bytes: Uint8Array): void;
  /** Returns memory for a response that arrives in several frames. If it throws RpcStatus, the call ends. Default: new memory. */
  readonly memory?: MessageMemory;
  /** Called for each DATA frame. If it is set, the timeout starts again with each, and the server is told no deadline. */
  readonly onData?: (() => void) | undefined;
  /** There is room for more messages, after `write` returned false. */
  onDrain(): void;
  /** The call has ended; `StatusCode.Ok` on success. */
  onEnd(status: RpcStatus): void;
}

/** The call ended without a status of the server, which may have executed it. */
export class LostStatus extends RpcStatus {}

export class ClientCall implements StreamHandler {
  private over = false;
  private timer: NodeJS.Timeout | undefined;
  /** What was written before the stream was open. */
  private readonly early: (Uint8Array | readonly Uint8Array[])[] = [];
  private requestsEnded = false;
  private stream: Stream | undefined;
  private head: readonly HeaderField[] = [];
  /** Received bytes for which the server gets no new window yet; undefined unless paused. */
  private heldBytes: number | undefined;
  private readonly reader: MessageReader;

  constructor(
    receiveBytesMax: number,
    private readonly deps: {
      readonly connection: Connection;
      readonly events: CallEvents;
      /** Called before `events.onEnd`. */
      readonly ended: () => void;
    },
  ) {
    this.reader = new MessageReader(receiveBytesMax, deps.events.memory ?? newMemory, (bytes, compressed) => {
      if (compressed)
        throw new RpcStatus(StatusCode.Internal, "the server sent a compressed message without being asked");
      if (!this.over) deps.events.onMessage(bytes);
    });
  }

  /** False while the call waits until the server allows another stream. */
  get hasStarted(): boolean {
    return this.stream !== undefined;
  }

  start(head: Buffer): void {
    const { connection, events } = this.deps;
    this.stream = connection.openStream(this);
    connection.sender.head(this.stream, head);
    for (const message of this.early) this.send(this.stream, message);
    if (this.requestsEnded) this.end();
    else if (this.early.length > 0) events.onDrain();
  }

  limit(timeoutMs: number): void {
    const expire = (): void =>
      this.finish(new RpcStatus(StatusCode.DeadlineExceeded, "context deadline exceeded"));
    this.timer = setTimeout(expire, timeoutMs);
  }

  /**
   * Returns false when too much data is waiting; `onDrain` then signals that there is room. Does nothing after the
   * end.
   */
  write(message: Uint8Array | readonly Uint8Array[]): boolean {
    if (this.over || this.requestsEnded) return false;
    if (this.stream !== undefined) return this.send(this.stream, message);
    this.early.push(message);
    return false;
  }

  private send(stream: Stream, message: Uint8Array | readonly Uint8Array[]): boolean {
    const bytes = partsBytes(message);
    const prefix = messagePrefix(bytes, false);
    return this.deps.connection.sender.data(stream, prefix, message, messagePrefixBytes + bytes);
  }

  end(): void {
    this.requestsEnded = true;
    if (this.over || this.stream === undefined || this.stream.localClosed) return;
    this.deps.connection.sender.end(this.stream, "data");
  }

  /** Ends the call now and resets its stream with CANCEL. */
  cancel(status: RpcStatus = new RpcStatus(StatusCode.Canceled, "context canceled")): void {
    this.finish(status);
  }

  pause(): void {
    this.heldBytes ??= 0;
  }

  resume(): void {
    const { heldBytes, stream } = this;
    this.heldBytes = undefined;
    if (heldBytes === undefined || stream === undefined || this.over) return;
    this.deps.connection.receiving.consume(stream, heldBytes);
  }

  headers(fields: readonly HeaderField[], endStream: boolean): void {
    const status = Number(fieldValue(fields, ":status") ?? 0);
    if (status >= 100 && status < 200) return;
    if (this.head.length === 0) this.head = fields;
    if (endStream) this.finish(statusOf(fields, this.head));
    else if (status !== 200) this.finish(statusOf([], fields));
  }

  data(bytes: Buffer, start: number, end: number, endStream: boolean): void {
    if (this.over) return;
    const { onData } = this.deps.events;
    if (onData !== undefined) {
      this.timer?.refresh();
      onData();
    }
    try {
      this.reader.push(bytes, start, end);
    } catch (error) {
      if (!(error instanceof RpcStatus)) throw error;
      this.finish(new LostStatus(error.code, error.message));
      return;
    }
    if (endStream)
      this.finish(new LostStatus(StatusCode.Internal, "server closed the stream without sending trailers"));
    else if (this.heldBytes !== undefined) this.heldBytes += end - start;
    else if (this.stream !== undefined) this.deps.connection.receiving.consume(this.stream, end - start);
  }

  drain(): void {
    if (!this.over) this.deps.events.onDrain();
  }

  closed(code: ErrorCode | undefined): void {
    const lost = new LostStatus(StatusCode.Unavailable, "the connection was lost");
    this.finish(code === undefined ? lost : resetStatus(code));
  }

  private finish(status: RpcStatus): void {
    if (this.over) return;
    this.over = true;
    clearTimeout(this.timer);
    const { stream } = this;
    // The connection removes a stream that both sides have ended. Any other stream must be reset.
    if (stream !== undefined && !(stream.localClosed && stream.remoteClosed)) {
      this.deps.connection.resetStream(stream, ErrorCode.Cancel);
    }
    this.deps.ended();
    this.deps.events.onEnd(status);
  }
}

function fieldValue(fields: readonly HeaderField[], name: string): string | undefined {
  return fields.find((field) => field.name === name)?.value;
}

/** Calls share it, because an error takes long to record its stack. */
const succeeded = new RpcStatus(StatusCode.Ok, "");

function statusOf(trailers: readonly HeaderField[], head: readonly HeaderField[]): RpcStatus {
  const code = fieldValue(trailers, "grpc-status");
  if (code === "0") return succeeded;
  if (code === undefined) {
    const http = fieldValue(head, ":status") ?? "none";
    const text = `unexpected HTTP status code received from server: ${http}`;
    return new RpcStatus(codeByHttpStatus[http] ?? StatusCode.Unknown, text);
  }
  const text = percentDecode(fieldValue(trailers, "grpc-message") ?? "");
  const known = /^\d{1,2}$/.test(code) && Number(code) <= StatusCode.Unauthenticated;
  const details = fieldValue(trailers, "grpc-status-details-bin");
  return new RpcStatus(
    known ? (Number(code) as StatusCode) : StatusCode.Unknown,
    text,
    details === undefined ? undefined : Buffer.from(details, "base64"),
  );
}

/** https://github.com/grpc/grpc/blob/master/doc/http-grpc-status-mapping.md */
const codeByHttpStatus: Readonly<Record<string, StatusCode>> = {
  400: StatusCode.Internal,
  401: StatusCode.Unauthenticated,
  403: StatusCode.PermissionDenied,
  404: StatusCode.Unimplemented,
  429: StatusCode.Unavailable,
  502: StatusCode.Unavailable,
  503: StatusCode.Unavailable,
  504: StatusCode.Unavailable,
};

/** The status for a reset stream: gRPC over HTTP/2, "Errors". */
function resetStatus(code: ErrorCode): RpcStatus {
  const text = `stream terminated by RST_STREAM with error code: ${code}`;
  switch (code) {
    case ErrorCode.RefusedStream:
      return new RefusedStatus(StatusCode.Unavailable, text);
    case ErrorCode.Cancel:
      return new LostStatus(StatusCode.Canceled, text);
    case ErrorCode.EnhanceYourCalm:
      return new LostStatus(StatusCode.ResourceExhausted, text);
    case ErrorCode.InadequateSecurity:
      return new LostStatus(StatusCode.PermissionDenied, text);
    default:
      return new LostStatus(StatusCode.Internal, text);
  }
}
