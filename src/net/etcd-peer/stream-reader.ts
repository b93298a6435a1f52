/** Reads one of the two streams of a member. It is dialed again whenever it ends. */
import type { ClientRequest, IncomingMessage } from "node:http";
import { failpoints } from "../../base/etcd/failpoint.js";
import type { Counter } from "../../base/etcd/metrics.js";
import { limits } from "../../base/limits.js";
import { ProtoError } from "../../base/protobuf/protowire.js";
import type { Clock } from "../../core/ports/clock.js";
import type { Message } from "../../core/raft/message.js";
import type { BufferPool } from "../../memory/port.js";
import type { Introduction } from "../peer/introduction.js";
import { Redial } from "../peer/redial.js";
import { answerTo, type OpenRequest, readWhole } from "./exchange.js";
import { FrameReader, type StreamKind } from "./frames.js";
import { etcdPaths, introductionHeaders, type PeerHead, readHead } from "./protocol.js";

interface StreamReaderDeps {
  readonly pool: BufferPool;
  readonly open: OpenRequest;
  readonly clock: Pick<Clock, "after" | "monotonicMs">;
  /** The URL to dial next; undefined while none is known. */
  readonly nextUrl: () => string | undefined;
  readonly received: Counter;
  /** What the peer says of itself. Throws an Error if this member must not read from it. */
  readonly answered: (head: PeerHead) => void;
  readonly message: (message: Message) => void;
  readonly opened: () => void;
  /** Why the stream could not be opened, or broke. */
  readonly failed: (url: string, error: Error, wasOpen: boolean) => void;
}

/** The peer has answered, but does not open a stream. */
export class StreamRefusal extends Error {
  constructor(
    readonly status: number,
    text: string,
  ) {
    super(text);
  }
}

/** The peer has ended the stream. Other than after a failure, it may still answer RPCs: also those of a member that it has removed. */
export class StreamEnd extends Error {}

export class StreamReader {
  private request: ClientRequest | undefined;
  private closed = false;
  private openUrl: string | undefined;
  private readonly redial: Redial;

  constructor(
    private readonly kind: StreamKind,
    private readonly introduction: Introduction,
    private readonly deps: StreamReaderDeps,
  ) {
    this.redial = new Redial(deps.clock, () => this.dial());
    this.redial.now();
  }

  /** Where the stream comes from; undefined while there is none. While there is one, the peer is alive. */
  get url(): string | undefined {
    return this.openUrl;
  }

  /** The peer is there: a long pause before the next attempt ends at once. */
  wake(): void {
    this.redial.wake();
  }

  close(): void {
    this.closed = true;
    this.redial.stop();
    this.request?.destroy();
  }

  private dial(): void {
    const url = this.deps.nextUrl();
    const reading = url === undefined ? Promise.resolve() : this.read(url);
    void reading.then(() => this.redial.later());
  }

  /** Resolves when the stream is over. */
  private async read(url: string): Promise<void> {
    try {
      const request = this.openStream(url);
      this.request = request;
      request.end();
      const response = await answerTo(request);
      this.deps.answered(readHead(response.headers));
      const status = response.statusCode ?? 0;
      if (status !== 200) {
        const text = await readWhole(response, limits.peerRpcBytesMax);
        throw new StreamRefusal(status, text.toString().trim());
      }
      this.openUrl = url;
      this.redial.succeeded();
      this.deps.opened();
      await this.take(response);
      throw new StreamEnd("the peer has ended the stream");
    } catch (error) {
      // Frees the connection also after a frame that can not be read.
      this.request?.destroy();
      const wasOpen = this.openUrl !== undefined;
      this.openUrl = undefined;
      if (!(error instanceof Error)) throw error;
      if (!this.closed) this.deps.failed(url, error, wasOpen);
    }
  }

  private openStream(url: string): ClientRequest {
    const path = `${etcdPaths.stream}${this.kind}/${this.introduction.from.toString(16)}`;
    const headers = introductionHeaders(this.introduction);
    const use = { silentMsMax: limits.peerSilentMsMax, isShared: false };
    return this.deps.open(url, { method: "GET", path, headers }, use);
  }

  /** Resolves when the stream ends. Rejects if it breaks, and after a frame that can not be read. */
  private take(response: IncomingMessage): Promise<void> {
    const { from, to } = this.introduction;
    const frames = new FrameReader(this.kind, { from: to, to: from }, this.deps.pool);
    return new Promise((resolve, reject) => {
      response.on("data", (chunk: Buffer) => {
        this.deps.received.add(chunk.length);
        let messages: readonly Message[];
        try {
          messages = frames.push(chunk);
        } catch (error) {
          reject(error instanceof ProtoError ? new Error(`a broken frame: ${error.message}`) : error);
          response.destroy();
          return;
        }
        this.deliver(messages);
        frames.release();
      });
      response.once("end", resolve);
      response.on("error", reject);
    });
  }

  private deliver(messages: readonly Message[]): void {
    for (const message of messages) {
      // As in etcd, this failpoint drops all messages of the stream, not only heartbeats.
      if (!this.closed && failpoints.raftDropHeartbeat?.() === undefined) this.deps.message(message);
    }
  }
}
