/**
 * The client's live copies, through the JSON API. The watch of a copy has a WebSocket, because a browser opens only six other
 * connections to a member.
 */
import type { KeyRange } from "../../../src/client/bytes.js";
import { GrpcCode, type QuorateClientError, unsentError } from "../../../src/client/errors.js";
import { LiveCopies } from "../../../src/client/live/live-copies.js";
import type {
  LiveSource,
  SourceBatch,
  SourceHeader,
  SourcePair,
  SourceWatch,
} from "../../../src/client/live/live-source.js";
import { fromBase64, toBase64 } from "./bytes.js";
import { call, GatewayError } from "./gateway.js";
import { sessionToken } from "./session.js";

const callMs = 5_000;

interface JsonHeader {
  readonly cluster_id: string;
  readonly member_id: string;
  readonly revision: string;
}

interface JsonPair {
  readonly key: string;
  readonly value?: string;
  readonly mod_revision: string;
  readonly lease?: string;
}

interface WatchAnswer {
  readonly header: JsonHeader;
  readonly created?: boolean;
  readonly canceled?: boolean;
  readonly cancel_reason?: string;
  readonly events?: readonly { readonly type?: "DELETE"; readonly kv: JsonPair }[];
}

function headerOf({ cluster_id, member_id, revision }: JsonHeader): SourceHeader {
  return { clusterId: BigInt(cluster_id), memberId: BigInt(member_id), revision: BigInt(revision) };
}

function pairOf({ key, value, mod_revision, lease = "0" }: JsonPair): SourcePair {
  return {
    key: fromBase64(key),
    value: fromBase64(value),
    modRevision: BigInt(mod_revision),
    lease: BigInt(lease),
  };
}

/** Errors: QuorateClientError. */
async function ask<Answer>(path: string, body: object, signal?: AbortSignal): Promise<Answer> {
  try {
    return await call<Answer>(path, body, { signal });
  } catch (error) {
    const code = error instanceof GatewayError && error.code !== 0 ? error.code : GrpcCode.Unavailable;
    throw unsentError(code as GrpcCode, (error as Error).message);
  }
}

class SocketWatch implements SourceWatch {
  private readonly socket: WebSocket;
  private readonly opened: Promise<undefined>;
  private batches: SourceBatch[] = [];
  private isOver = false;
  private problem: QuorateClientError | undefined;
  private wake: () => void = () => {};

  constructor(range: KeyRange, startRevision: bigint) {
    const token = sessionToken();
    // A page cannot set the headers of a WebSocket.
    const protocols = token === undefined ? [] : ["Bearer", token];
    this.socket = new WebSocket(`${location.origin.replace("http", "ws")}/v3/watch`, protocols);
    this.socket.addEventListener("open", () => {
      const key = toBase64(range.key);
      const range_end = toBase64(range.rangeEnd);
      this.send({ create_request: { key, range_end, start_revision: String(startRevision) } });
    });
    this.opened = new Promise((resolve, reject) => {
      const cut = (reason: string): void => {
        const problem = unsentError(GrpcCode.Unavailable, reason);
        reject(problem);
        if (this.isOver) return;
        this.problem = problem;
        this.close();
      };
      this.socket.addEventListener("close", () => cut("the member has closed the connection"));
      this.socket.addEventListener("message", ({ data }: MessageEvent<string>) => {
        const { result, error } = JSON.parse(data) as { result?: WatchAnswer; error?: { message?: string } };
        if (result === undefined || result.canceled) {
          cut(result?.cancel_reason ?? error?.message ?? "the watch has ended");
        } else if (result.created) resolve(undefined);
        else this.take(result);
      });
    });
  }

  ready(): Promise<undefined> {
    return this.opened;
  }

  send(request: object): void {
    if (this.socket.readyState === WebSocket.OPEN) this.socket.send(JSON.stringify(request));
  }

  close(): void {
    this.isOver = true;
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

  private take({ header, events = [] }: WatchAnswer): void {
    const all = events.map(({ type, kv }) => ({
      type: type === "DELETE" ? ("delete" as const) : ("put" as const),
      kv: pairOf(kv),
    }));
    this.batches.push({ header: headerOf(header), events: all });
    this.wake();
  }
}

const source: LiveSource = {
  callMs,
  async get(key, options) {
    const { header, kvs, more, count } = await ask<{
      header: JsonHeader;
      kvs?: readonly JsonPair[];
      more?: boolean;
      count?: string;
    }>(
      "kv/range",
      {
        key: toBase64(key),
        range_end: options.rangeEnd && toBase64(options.rangeEnd),
        limit: options.limit,
        revision: options.revision?.toString(),
        min_mod_revision: options.minModRevision?.toString(),
        keys_only: options.keysOnly,
        count_only: options.countOnly,
      },
      options.signal,
    );
    const answer = { kvs: (kvs ?? []).map(pairOf), more: more ?? false, count: BigInt(count ?? 0) };
    return { header: headerOf(header), ...answer };
  },
  watch: (range, startRevision) => new SocketWatch(range, startRevision),
  requestProgress: (watch) => (watch as SocketWatch).send({ progress_request: {} }),
  async status() {
    const { header, version } = await ask<{ header: JsonHeader; version: string }>("maintenance/status", {});
    return { header: headerOf(header), version };
  },
  warn: (error) => console.warn(error),
};

export const liveCopies = new LiveCopies(source);
