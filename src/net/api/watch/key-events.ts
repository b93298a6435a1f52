/** Lets a service of this member watch a few ranges of keys, and read their events batch by batch. */

import { waitOver } from "../../../base/async/next-turn.js";
import { finish } from "../../../base/async/steps.js";
import type { Revision } from "../../../base/brand.js";
import { concatBytes } from "../../../base/bytes.js";
import type { KeySpan } from "../../../base/collections/key-interval.js";
import { storeError } from "../../../base/etcd/errors.js";
import { limits } from "../../../base/limits.js";
import type { EncodedEvents } from "../../../core/mvcc/watch/event-batch.js";
import { LongEvents } from "../../../core/mvcc/watch/long-events.js";
import { type Watch, type WatchId, watchMemoryBytes } from "../../../core/mvcc/watch/watch.js";
import type { WatchOutlet, WatchStream } from "../../../core/mvcc/watch/watch-stream.js";
import { WatchResponse } from "../../../gen/etcdserver.js";
import type { Event } from "../../../gen/kv.js";
import { type CallContext, RpcStatus, StatusCode } from "../../../http2/rpc.js";
import type { Origin } from "../../../loop/client.js";
import { processLoop } from "../../../loop/process-loop.js";
import type { Member } from "../../../member/contract.js";
import { MemoryUse, Tally } from "../../../memory/budget.js";

/** Memory of a decoded event, beside its bytes. */
const eventBytes = 500;

export class KeyEventReader implements WatchOutlet, Disposable {
  private readonly stream: WatchStream;
  private readonly waiting: (readonly Event[] | LongEvents)[] = [];
  private readonly watches: Tally;
  /** The watches to create, with their start revisions. The id of each is its position in `spans`, from 1 on. */
  private readonly starts = new Map<WatchId, Revision>();
  private backlogBytes = 0;
  private failure: Error | undefined;
  private wake: () => void = () => {};

  /** Reads all events from revision `from` on, also beyond a gap. So the revision before it must be one that this member has had. */
  constructor(
    member: Pick<Member, "keys">,
    private readonly spans: readonly KeySpan[],
    from: Revision,
    private readonly call: Pick<CallContext, "onCancel" | "account"> & Origin,
  ) {
    this.watches = new Tally(call.account, MemoryUse.Watches);
    // The caller keeps copies of the keys too.
    const bytes = spans.reduce((sum, span) => sum + 2 * watchMemoryBytes(span), 0);
    this.stream = member.keys.watch(this);
    this.watches.set(bytes);
    for (const at of spans.keys()) this.starts.set(at + 1, from);
    this.start();
    call.onCancel(() => this.fail(new RpcStatus(StatusCode.Canceled, "context canceled")));
  }

  /** Waits for the next batch. A very large revision comes in several. Errors: Compacted, RpcStatus Canceled when the client is gone. */
  async next(): Promise<readonly Event[]> {
    while (true) {
      this.start();
      if (this.failure !== undefined) throw this.failure;
      const [first] = this.waiting;
      if (first instanceof LongEvents) {
        if (first.waitsFor !== undefined) await waitOver(first.waitsFor);
        await processLoop.nextStep(this.call);
        const events = decoded(first.next());
        const { isDone } = first;
        if (isDone) first.close();
        if (isDone) this.waiting.shift();
        if (events.length > 0) return events;
        continue;
      }
      this.waiting.shift();
      if (first !== undefined) return first;
      // The caller is done with all batches.
      this.backlogBytes = 0;
      if (this.stream.behind) this.stream.resume();
      await new Promise<void>((resolve) => {
        this.wake = resolve;
      });
    }
  }

  events(_watch: Watch, encoded: EncodedEvents | LongEvents): boolean {
    if (encoded instanceof LongEvents) {
      this.waiting.push(encoded);
      this.wake();
      return false;
    }
    const events = decoded(encoded);
    this.waiting.push(events);
    this.backlogBytes += encoded.bytes + events.length * eventBytes;
    this.wake();
    return this.backlogBytes < limits.keyEventsWaitingBytesMax;
  }

  compacted(watchId: WatchId, next: Revision, beforeGap: Revision): boolean {
    if (beforeGap === 0) this.fail(storeError("Compacted"));
    else this.starts.set(watchId, next);
    this.wake();
    return true;
  }

  progress(): boolean {
    return true;
  }

  [Symbol.dispose](): void {
    finish(this.stream.close());
    this.watches.set(0);
    for (const each of this.waiting) if (each instanceof LongEvents) each.close();
  }

  private start(): void {
    for (const [watchId, startRevision] of this.starts) {
      this.stream.cancel(watchId);
      const made = this.stream.create({
        ...this.spans[Number(watchId) - 1]!,
        startRevision,
        watchId,
        options: 0,
      });
      if (typeof made === "string") this.fail(storeError("RequestTooManyRequests"));
    }
    this.starts.clear();
  }

  private fail(reason: Error): void {
    this.failure ??= reason;
    this.wake();
  }
}

function decoded({ parts }: EncodedEvents): readonly Event[] {
  return WatchResponse.decode(concatBytes(parts)).events;
}
