/** What a connection says to its owner, and what it offers to the code that handles its received frames. */
import type { MemoryAccount } from "../../memory/budget.js";
import type { FlowWindows } from "../frames/flow-control.js";
import type { ErrorCode } from "../frames/protocol.js";
import type { Setting } from "../frames/settings.js";
import type { FloodGuard } from "./flood-guard.js";
import type { Keepalive, KeepaliveOptions } from "./keepalive.js";
import type { Receiver } from "./receiver.js";
import type { RequestHead } from "./request-head.js";
import type { Sender } from "./sender.js";
import type { Stream, StreamHandler } from "./stream.js";

export interface ConnectionOptions {
  readonly role: "server" | "client";
  readonly concurrentStreamsMax: number;
  readonly keepalive: KeepaliveOptions;
  /** True for the connections of clients (read-turns.ts). They bring new work, as forwarded calls do. Other work is under way. */
  readonly isTimeLimited?: boolean;
}

/** Events of a connection, for its owner: a server session or a client's channel. */
export interface ConnectionOwner {
  /** Server only: a request begins on `stream`. The returned handler receives its data. */
  request?(stream: Stream, head: RequestHead, endStream: boolean): StreamHandler | undefined;
  /** Client only: the server's SETTINGS have arrived, with which it begins. */
  greeted?(): void;
  /** Client only: the server has sent GOAWAY, and will not process streams above `lastStreamId`. */
  goAway?(lastStreamId: number, code: number, text: string): void;
  /** Server only: reading the connection threw an unexpected error. The connection is closed next. */
  failedConnection?(error: unknown): void;
  /** The connection is closed. The handlers of all its streams were notified before. */
  closedConnection(reason: string): void;
}

/** The part of `Connection` that received frames act on. */
export interface ReceivingEnd {
  readonly account: MemoryAccount;
  readonly options: ConnectionOptions;
  readonly owner: ConnectionOwner;
  readonly streams: ReadonlyMap<number, Stream>;
  readonly windows: FlowWindows;
  readonly receiving: Receiver;
  readonly sender: Sender;
  readonly floods: FloodGuard;
  readonly keepalive: Keepalive;
  readonly refusesStreams: boolean;
  addStream(id: number): Stream;
  removeStream(stream: Stream): void;
  writeReset(streamId: number, code: ErrorCode): void;
  wasResetByUs(streamId: number): boolean;
  writeSettings(settings: readonly Setting[], flags: number): void;
  answerPing(payloadHigh: number, payloadLow: number): void;
  pingAnswered(payloadHigh: number): void;
  requestFlush(): void;
}
