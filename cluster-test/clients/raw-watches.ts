/**
 * Several watches on one gRPC stream, without our client. When the stream breaks or is closed on purpose, each
 * watch is created again at another member, after the last header that it received.
 */

import { setTimeout as delay } from "node:timers/promises";
import * as grpc from "@grpc/grpc-js";
import { newMessage } from "../../src/base/protobuf/new-message.js";
import {
  WatchCreateRequest,
  WatchCreateRequest_FilterType,
  WatchRequest,
  WatchResponse,
} from "../../src/gen/etcdserver.js";
import { Event_EventType } from "../../src/gen/kv.js";
import type { Dice } from "../../test/support/dice.js";
import { patienceMs, within } from "../../test/support/within.js";
import { recordedEvent } from "../checkers/recorded.js";
import type { RecordedAnswer } from "../checkers/watch-checker.js";
import type { WatchPlan, WatchRecord, WatchRecorder } from "../checkers/watch-recorder.js";

const reopenMs = 50;
const progressMs = 300;
const wholeStream = -1n;
/** Watch ids that the client chooses. Servers choose small ones. */
const firstOwnId = 1_000n;

type Call = grpc.ClientDuplexStream<WatchRequest, WatchResponse>;

interface Watch {
  readonly name: string;
  readonly plan: WatchPlan;
  record: WatchRecord;
  /** Start revision of the next create request; 0: the present. */
  next: number;
  /** Its id on the present stream. */
  id: bigint | undefined;
}

export class RawWatches {
  private readonly watches: Watch[];
  private creating: Watch[] = [];
  private readonly live = new Map<bigint, Watch>();
  /** Compacted watches whose end the server may confirm once more. */
  private readonly canceled = new Set<bigint>();
  private readonly clients: readonly grpc.Client[];
  private call: Call | undefined;
  private closed = false;
  private finish: { readonly revision: number; readonly resolve: () => void } | undefined;
  private ownIds = firstOwnId;
  /** The first answer that no server should send. */
  private nonsense: string | undefined;

  constructor(
    endpoints: readonly string[],
    plans: readonly WatchPlan[],
    private readonly deps: { readonly name: string; readonly dice: Dice; readonly recorder: WatchRecorder },
  ) {
    this.clients = endpoints.map(
      (endpoint) =>
        new grpc.Client(endpoint, grpc.credentials.createInsecure(), {
          "grpc.max_receive_message_length": -1,
          "grpc.use_local_subchannel_pool": 1,
          "grpc.max_reconnect_backoff_ms": 500,
          "grpc.initial_reconnect_backoff_ms": 50,
        }),
    );
    this.watches = plans.map((plan, at) => {
      const name = `${deps.name}.${at}`;
      const next = plan.startRevision;
      return { name, plan, record: deps.recorder.begin(name, plan, next), next, id: undefined };
    });
    this.open();
  }

  /** Closes the stream and continues on a new one. */
  leave(): void {
    this.broken();
  }

  /** Stops reading from the network until `read`. */
  stopReading(): void {
    this.call?.pause();
  }

  read(): void {
    this.call?.resume();
  }

  /** Resolves when headers confirm that every watch has received everything up to `revision`. */
  async complete(revision: number): Promise<void> {
    const done = new Promise<void>((resolve) => {
      this.finish = { revision, resolve };
    });
    this.read();
    this.settle();
    // A progress request is lost if the stream breaks or is still being opened.
    const again = setInterval(() => this.requestProgress(), progressMs);
    this.requestProgress();
    try {
      await within(patienceMs(0), `${this.deps.name} complete up to ${revision}`, done);
    } catch (error) {
      throw new Error(`${(error as Error).message}; ${this.nonsense}; ${this.state()}`);
    } finally {
      clearInterval(again);
    }
    if (this.nonsense !== undefined) throw new Error(`${this.deps.name}: ${this.nonsense}`);
    for (const { record } of this.watches) record.completeTo = revision;
  }

  close(): void {
    this.closed = true;
    this.call?.cancel();
    for (const client of this.clients) client.close();
  }

  private state(): string {
    return this.watches.map(({ next, id }) => `${id} ${next}`).join(", ");
  }

  private open(): void {
    if (this.closed) return;
    const metadata = new grpc.Metadata();
    if (this.deps.dice.chance(0.5)) metadata.set("hasleader", "true");
    const call: Call = this.deps.dice.pick(this.clients).makeBidiStreamRequest(
      "/etcdserverpb.Watch/Watch",
      (request: WatchRequest) => Buffer.from(WatchRequest.encode(request).finish()),
      (bytes: Buffer) => WatchResponse.decode(bytes),
      metadata,
    );
    this.call = call;
    call.on("data", (answer: WatchResponse) => {
      if (call === this.call) this.receive(answer);
    });
    call.on("error", () => undefined);
    call.on("status", () => {
      if (call === this.call) this.broken();
    });
    for (const watch of this.watches) this.ask(watch);
  }

  private ask(watch: Watch): void {
    const { plan, next } = watch;
    const { NOPUT, NODELETE } = WatchCreateRequest_FilterType;
    const value = newMessage(WatchCreateRequest, {
      key: Buffer.from(plan.key),
      rangeEnd: Buffer.from(plan.rangeEnd),
      startRevision: BigInt(next),
      prevKv: plan.prevKv,
      filters: [...(plan.noPut ? [NOPUT] : []), ...(plan.noDelete ? [NODELETE] : [])],
      fragment: this.deps.dice.chance(0.7),
      progressNotify: this.deps.dice.chance(0.5),
      // 0: the server chooses.
      watchId: this.deps.dice.chance(0.5) ? this.ownIds++ : 0n,
    });
    this.creating.push(watch);
    this.call!.write({ requestUnion: { $case: "createRequest", value } });
  }

  private broken(): void {
    const { call } = this;
    // The next stream is on its way already.
    if (call === undefined) return;
    this.call = undefined;
    call.cancel();
    this.creating = [];
    this.live.clear();
    this.canceled.clear();
    const { recorder } = this.deps;
    for (const watch of this.watches) {
      watch.id = undefined;
      if (watch.record.answers.length === 0) continue;
      watch.record = recorder.begin(watch.name, watch.plan, watch.next);
    }
    if (this.closed) return;
    void delay(reopenMs).then(() => this.open());
  }

  private requestProgress(): void {
    if (this.call !== undefined && this.creating.length === 0) {
      this.call.write({ requestUnion: { $case: "progressRequest", value: {} } });
    }
  }

  private receive(answer: WatchResponse): void {
    const recorded = toRecorded(answer);
    if (answer.created) {
      const watch = this.creating.shift();
      if (watch === undefined || answer.canceled) {
        this.nonsense ??= `refused: ${answer.cancelReason}`;
        return;
      }
      watch.id = answer.watchId;
      this.live.set(answer.watchId, watch);
      this.deps.recorder.note(watch.record, recorded);
      if (watch.next === 0) watch.next = recorded.revision + 1;
      // It may have had everything before, and then no server has more to tell.
      this.settle();
      return;
    }
    if (answer.watchId === wholeStream) {
      for (const watch of this.live.values()) this.deliver(watch, recorded);
    } else {
      const watch = this.live.get(answer.watchId);
      if (watch !== undefined) this.deliver(watch, recorded);
      else if (!answer.canceled || !this.canceled.delete(answer.watchId))
        this.nonsense ??= `an answer for an unknown watch: ${JSON.stringify(recorded)}`;
    }
    this.settle();
  }

  private deliver(watch: Watch, answer: RecordedAnswer): void {
    this.deps.recorder.note(watch.record, answer);
    if (!answer.canceled) {
      if (!answer.fragment) watch.next = Math.max(watch.next, answer.revision + 1);
      return;
    }
    const watchId = watch.id!;
    this.live.delete(watchId);
    // As Go's client does. Until then, etcd counts a compacted watch as behind, and answers no progress request on its stream.
    this.canceled.add(watchId);
    this.call!.write({ requestUnion: { $case: "cancelRequest", value: { watchId } } });
    watch.next = answer.compactRevision;
    watch.record = this.deps.recorder.begin(watch.name, watch.plan, watch.next);
    this.ask(watch);
  }

  private settle(): void {
    const { finish } = this;
    if (finish === undefined || this.call === undefined) return;
    const done = this.watches.every(
      ({ record, next }) => record.answers.length > 0 && next > finish.revision,
    );
    if (done) finish.resolve();
  }
}

function toRecorded(answer: WatchResponse): RecordedAnswer {
  return {
    revision: Number(answer.header!.revision),
    created: answer.created,
    canceled: answer.canceled,
    compactRevision: Number(answer.compactRevision),
    fragment: answer.fragment,
    events: answer.events.map(({ type, kv, prevKv }) =>
      recordedEvent(type === Event_EventType.DELETE ? "delete" : "put", kv!, prevKv),
    ),
  };
}
