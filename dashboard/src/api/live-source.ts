/** The client's live copies, through the JSON API. */
import type { KeyRange } from "../../../src/client/bytes.js";
import { GrpcCode, type QuorateClientError, unsentError } from "../../../src/client/errors.js";
import { LiveCopies } from "../../../src/client/live/live-copies.js";
import type { LiveSource, SourceBatch, SourceWatch } from "../../../src/client/live/live-source.js";
import type { WatchResponse } from "../../../src/gen/etcdserver.js";
import { Event_EventType } from "../../../src/gen/kv.js";
import { rpc } from "./gateway.js";
import { GatewayError, noAnswer } from "./gateway-error.js";
import { openWatchSocket, type WatchSocket } from "./watch-socket.js";

const callMs = 5_000;

/** Live copies know the errors of the client, with the server's own words. */
function clientError(error: unknown): QuorateClientError {
  if (!(error instanceof GatewayError)) return unsentError(GrpcCode.Unavailable, (error as Error).message);
  return unsentError(
    error.code === noAnswer ? GrpcCode.Unavailable : (error.code as GrpcCode),
    error.serverText,
  );
}

function rethrow(error: unknown): never {
  throw clientError(error);
}

class SocketWatch implements SourceWatch {
  readonly socket: WatchSocket;
  private readonly opened = Promise.withResolvers<undefined>();
  private batches: SourceBatch[] = [];
  private isOver = false;
  private problem: QuorateClientError | undefined;
  private wake: () => void = () => {};

  constructor({ key, rangeEnd }: KeyRange, startRevision: bigint) {
    this.socket = openWatchSocket(
      { requestUnion: { $case: "createRequest", value: { key, rangeEnd, startRevision } } },
      { onResponse: (response) => this.take(response), onEnd: ({ serverText }) => this.cut(serverText) },
    );
  }

  ready(): Promise<undefined> {
    return this.opened.promise;
  }

  close(): void {
    this.isOver = true;
    this.opened.reject(this.problem ?? unsentError(GrpcCode.Unavailable, "the watch was closed"));
    this.socket.close();
    this.wake();
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<SourceBatch, void, undefined> {
    while (!this.isOver) {
      const { batches } = this;
      this.batches = [];
      yield* batches;
      if (this.batches.length > 0 || this.isOver) continue;
      await new Promise<void>((resolve) => {
        this.wake = resolve;
      });
    }
    if (this.problem !== undefined) throw this.problem;
  }

  private cut(reason: string): void {
    this.problem = unsentError(GrpcCode.Unavailable, reason);
    this.close();
  }

  private take({ header, events, created, canceled, cancelReason }: WatchResponse): void {
    if (canceled) this.cut(cancelReason || "the watch has ended");
    else if (created) this.opened.resolve(undefined);
    else {
      const all = events.map(({ type, kv }) => ({
        type: type === Event_EventType.DELETE ? ("delete" as const) : ("put" as const),
        kv: kv!,
      }));
      this.batches.push({ header: header!, events: all });
      this.wake();
    }
  }
}

const source: LiveSource = {
  callMs,
  get: (key, { rangeEnd, limit = 0, revision, minModRevision, keysOnly, countOnly, signal }) =>
    rpc(
      "kv/range",
      { key, rangeEnd, limit: BigInt(limit), revision, minModRevision, keysOnly, countOnly },
      { signal },
    ).catch(rethrow),
  watch: (range, startRevision) => new SocketWatch(range, startRevision),
  requestProgress: (watch) =>
    (watch as SocketWatch).socket.send({ requestUnion: { $case: "progressRequest", value: {} } }),
  status: ({ signal }) => rpc("maintenance/status", {}, { signal }).catch(rethrow),
  warn: (error) => console.warn(error),
};

export const liveCopies = new LiveCopies(source);
