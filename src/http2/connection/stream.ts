/** One stream of a connection (RFC 9113, section 5.1): its state, its windows, and its waiting output. */
import { FlowWindows } from "../frames/flow-control.js";
import { ErrorCode, StreamError } from "../frames/protocol.js";
import type { HeaderField } from "../hpack/hpack-table.js";

/** Receives the events of a stream: a gRPC call or an HTTP exchange. `closed` is the last event. */
export interface StreamHandler {
  /** On a client, the first block is the head of the response. All other blocks are trailers. */
  headers(fields: readonly HeaderField[], endStream: boolean): void;
  /** The data is `bytes[start, end)`, and may be empty. `bytes` may be a larger chunk, and may be overwritten after the call. */
  data(bytes: Buffer, start: number, end: number, endStream: boolean): void;
  /** There is room again, after `Sender.data` returned false. */
  drain(): void;
  /** The stream has ended early: the peer has reset it with `code`, or the connection broke (`code` undefined). */
  closed(code: ErrorCode | undefined): void;
}

/**
 * A header block, or the name of a block that depends on the order of sending. A named block is created when it is
 * written: see response-headers.ts.
 */
export type HeaderBlock = Buffer | "grpcHead" | "grpcOkTrailers";

/** The waiting output of a stream, in the order of sending: head, data, end. */
export interface Outbox {
  head: HeaderBlock | undefined;
  readonly parts: Uint8Array[];
  /** Index of the first part that is not completely sent, and how many of its bytes were sent. */
  next: number;
  offset: number;
  dataBytes: number;
  /** When data began to wait, or some of it was last sent (performance.now). */
  movedMs: number;
  /** How the stream ends: with trailers (a header block), or with the last DATA frame. */
  end: HeaderBlock | "data" | undefined;
  /** `Sender.data` has returned false, and `drain` has not been called since. */
  writerWaits: boolean;
}

export class Stream extends FlowWindows {
  /** We have ended our side: we send nothing more but RST_STREAM and WINDOW_UPDATE. */
  localClosed = false;
  /** The peer has ended its side. */
  remoteClosed = false;
  /** A complete head has arrived: the next block is trailers. */
  headReceived = false;
  /** A long message sends no bursts, because the answers of other streams would wait behind megabytes of it. */
  isSendingLong = false;
  /** Created when some output has to wait. */
  outbox: Outbox | undefined;
  handler: StreamHandler | undefined;
  /** Received bytes that the handler has not consumed yet. */
  bufferedBytes = 0;
  /** Counted in the account of the connection until the stream ends, beside its received and its waiting data. */
  countedBytes = 0;
  /** The time from which a reset counts as a timeout (`FloodGuard.noteDeadline`); undefined without a deadline. */
  timesOutFromMs: number | undefined;
  /** It has got a wide receive window while those of the connection were narrow (receiver.ts). */
  isWidened = false;
  /** The part of `bufferedBytes` that the peer may already send again. */
  grantedEarlyBytes = 0;
  /**
   * Bytes of the body that are still missing according to `content-length`; undefined without that field (section
   * 8.1.1).
   */
  missingBytes: number | undefined;

  constructor(
    readonly id: number,
    sendWindowBytes: number,
    receiveWindowBytes: number,
  ) {
    super(sendWindowBytes, receiveWindowBytes);
  }

  /** The outbox, made on first use. */
  openOutbox(): Outbox {
    this.outbox ??= {
      head: undefined,
      parts: [],
      next: 0,
      offset: 0,
      dataBytes: 0,
      movedMs: 0,
      end: undefined,
      writerWaits: false,
    };
    return this.outbox;
  }

  /** Bytes of data that wait to be sent. */
  get waitingBytes(): number {
    return this.outbox?.dataBytes ?? 0;
  }

  /** True if some output is waiting: later output must wait behind it. */
  get hasWaiting(): boolean {
    const { outbox } = this;
    return (
      outbox !== undefined && (outbox.dataBytes > 0 || outbox.head !== undefined || outbox.end !== undefined)
    );
  }

  /** Counts received bytes of the body, which must be as long as `content-length` says (section 8.1.1). */
  countBody(bytes: number, endStream: boolean): void {
    if (this.missingBytes === undefined) return;
    this.missingBytes -= bytes;
    if (this.missingBytes < 0 || (endStream && this.missingBytes !== 0)) {
      throw new StreamError(
        this.id,
        ErrorCode.ProtocolError,
        "the body is not as long as content-length says",
      );
    }
  }
}
