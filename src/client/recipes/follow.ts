/** Follows a key or a prefix across lost connections, compactions and other timelines. All recipes watch in this way. */
import { pause } from "../../base/timers.js";
import { toKeyRange } from "../bytes.js";
import { canceledBy } from "../errors.js";
import {
  type BytesLike,
  type ConnectionListener,
  type KeyValue,
  type QuorateClient,
  type QuorateClientError,
  type ResponseHeader,
  WatchCanceledError,
  type WatchEvent,
} from "../index.js";
import { timelineSource } from "../live/client-source.js";
import { KeyStore } from "../live/key-store.js";
import { TimelineGuard } from "../live/timeline-guard.js";
import { isTransient } from "../reconnecting-stream.js";

export interface FollowOptions extends ConnectionListener {
  readonly prefix?: boolean;
  readonly signal: AbortSignal | undefined;
}

export type Update =
  /** All keys. This comes first, and again whenever the events since the last update are unknown. */
  | { readonly kind: "state"; readonly header: ResponseHeader; readonly kvs: readonly KeyValue[] }
  /** Whole transactions. */
  | { readonly kind: "events"; readonly header: ResponseHeader; readonly events: readonly WatchEvent[] };

/** Longest pause in ms before the next attempt. It is random, so that the clients of a member do not all come at once. */
const retryPauseMsMax = 200;

/** Never ends by itself, and waits for a server. Errors: `QuorateClientError` that another attempt does not solve. */
export async function* follow(
  client: QuorateClient,
  key: BytesLike,
  { prefix = false, signal, onConnectionChange }: FollowOptions,
): AsyncGenerator<Update, never, undefined> {
  const keys = new Keys(client, key, prefix, signal);
  let problem: QuorateClientError | undefined;
  const report = (next: QuorateClientError | undefined): void => {
    if (next?.message !== problem?.message) queueMicrotask(() => onConnectionChange?.(next));
    problem = next;
  };
  for (let mustRead = true; ; ) {
    if (signal?.aborted === true) throw canceledBy(signal);
    // The watch begins before the read or the check. So no store can be replaced unnoticed between both.
    const watch = client.watches.watchOneServer(key, {
      prefix,
      signal,
      startRevision: mustRead ? 0n : keys.revision + 1n,
      onConnectionChange: (error) => error && report(error),
    });
    try {
      await watch.ready({ timeoutMs: Number.POSITIVE_INFINITY });
      const state: Update | undefined = mustRead ? await keys.read() : undefined;
      mustRead = state === undefined && !(await keys.areOnTimeline());
      if (mustRead) continue;
      report(undefined);
      if (state !== undefined) yield state;
      for await (const batch of watch) {
        const events = keys.apply(batch.events);
        if (events.length > 0) yield { kind: "events", header: batch.header, events };
      }
    } catch (error) {
      if (error instanceof WatchCanceledError && error.compactRevision !== undefined) mustRead = true;
      else if (isTransient(error) && !signal?.aborted) report(error);
      else throw error;
      await pause(Math.random() * retryPauseMsMax, signal);
    } finally {
      watch.close();
    }
  }
}

/** Resolves when the key that was created at `createRevision` no longer exists. Errors: those of `follow`. */
export async function untilGone(
  client: QuorateClient,
  key: Uint8Array,
  createRevision: bigint,
  signal: AbortSignal,
): Promise<void> {
  for await (const update of follow(client, key, { signal })) {
    if (update.kind === "state" && update.kvs[0]?.createRevision !== createRevision) return;
    if (update.kind === "events" && update.events.some(({ type }) => type === "delete")) return;
  }
}

/** The keys as the follower has seen them. */
class Keys {
  revision = 0n;
  private store = new KeyStore(0);
  private readonly guard: TimelineGuard;

  constructor(
    private readonly client: QuorateClient,
    private readonly key: BytesLike,
    private readonly prefix: boolean,
    private readonly signal: AbortSignal | undefined,
  ) {
    // To compare one key costs no more than to ask for the timeline.
    const source = {
      get: client.kv.get.bind(client.kv),
      ...(prefix ? timelineSource(client.timelines) : {}),
    };
    const state = { store: () => this.store, revision: () => this.revision };
    this.guard = new TimelineGuard(source, toKeyRange(key, { prefix }), state);
  }

  async read(): Promise<Update> {
    const { prefix, signal } = this;
    const afterRead = await this.guard.beforeRead(signal);
    const { header, kvs } = await this.client.kv.get(this.key, { prefix, signal });
    this.store = new KeyStore(0);
    for (const kv of kvs) this.store.add(kv);
    this.revision = header!.revision;
    afterRead(header!);
    return { kind: "state", header: header!, kvs };
  }

  async areOnTimeline(): Promise<boolean> {
    const { guard, signal } = this;
    const continuity = await guard.check(signal);
    if (continuity !== "open") return continuity === "same";
    return (await guard.compareRest(signal)) && (!guard.isPartlyOld || guard.compareRest(signal));
  }

  /** Returns the events that are newer than the read. */
  apply(all: readonly WatchEvent[]): readonly WatchEvent[] {
    const events = all.filter(({ kv }) => kv.modRevision > this.revision);
    this.store.apply(events);
    this.revision = events.at(-1)?.kv.modRevision ?? this.revision;
    return events;
  }
}
