/** A store with a watch hub, and clients that record their answers and read as fast as the test lets them. */

import { recordedAnswer } from "../../../../cluster-test/checkers/recorded-answer.js";
import type {
  RecordedAnswer,
  RecordedEvent,
  RecordedPair,
  RecordedWatch,
} from "../../../../cluster-test/checkers/watch-checker.js";
import type { Revision } from "../../../../src/base/brand.js";
import { bytesToLatin1, concatBytes, latin1ToBytes } from "../../../../src/base/bytes.js";
import type { RevisionHistory, RevisionRecord } from "../../../../src/core/mvcc/contract.js";
import { decodeKeyValue } from "../../../../src/core/mvcc/key-value.js";
import { encodeWatchEvents } from "../../../../src/core/mvcc/watch/codec.js";
import type { EncodedEvents } from "../../../../src/core/mvcc/watch/event-batch.js";
import { LongEvents } from "../../../../src/core/mvcc/watch/long-events.js";
import type { Watch, WatchCreate, WatchId } from "../../../../src/core/mvcc/watch/watch.js";
import { WatchHub } from "../../../../src/core/mvcc/watch/watch-hub.js";
import { WatchOption } from "../../../../src/core/mvcc/watch/watch-options.js";
import type { WatchOutlet, WatchStream } from "../../../../src/core/mvcc/watch/watch-stream.js";
import { WatchResponse } from "../../../../src/gen/etcdserver.js";
import { MemoryLeases, MemoryLog, sliceOf } from "../../../support/fakes/mvcc.js";
import { StoreAtOnce } from "../../../support/fakes/store-at-once.js";
import { testMemory } from "../../../support/fakes/test-memory.js";

/** A revision log that supports `walk`. */
export class WalkedLog extends MemoryLog implements RevisionHistory {
  appended: (record: RevisionRecord) => void = () => {};

  override append(main: Revision, sub: number, tombstone: boolean, keyValue: Uint8Array): void {
    super.append(main, sub, tombstone, keyValue);
    this.appended({ main, sub, tombstone, keyValue });
  }

  walk(fromMain: Revision, visit: (record: RevisionRecord) => boolean): void {
    for (const record of this.records) if (record.main >= fromMain && !visit(record)) return;
  }
}

const header = { clusterId: 1n, memberId: 2n, raftTerm: 3 };

export interface ReceivedAnswer {
  readonly watchId: number;
  readonly answer: RecordedAnswer;
}

/** The client of one stream. Answers beyond `room` wait until it reads, as in a socket. */
export class FakeClient implements WatchOutlet {
  readonly received: ReceivedAnswer[] = [];
  readonly stream: WatchStream;
  /** For each answer with events, the bytes that watches can share. */
  readonly eventBytes: (readonly Uint8Array[])[] = [];
  /** Parts in which large revisions were read. */
  longSteps = 0;
  private unread = 0;
  private room = Number.POSITIVE_INFINITY;

  constructor(private readonly bench: WatchBench) {
    this.stream = bench.hub.open(this);
  }

  /** The client stops reading. `room` more answers fit into the connection. */
  stopReading(room: number): void {
    this.room = room;
  }

  read(): void {
    this.room = Number.POSITIVE_INFINITY;
    this.unread = 0;
    if (this.stream.behind) this.stream.resume();
  }

  create(
    key: string,
    more: Partial<Omit<WatchCreate, "key" | "rangeEnd">> & { readonly rangeEnd?: string } = {},
  ): number {
    const made = this.stream.create(watchCreate(key, more));
    if (typeof made === "string") throw new Error(made);
    this.record(made.id, { created: true, revision: this.bench.store.revision });
    return Number(made.id);
  }

  events(watch: Watch, given: EncodedEvents | LongEvents, revision: Revision): boolean {
    const events = given instanceof LongEvents ? this.readAll(given) : given;
    this.eventBytes.push(events.parts);
    const bytes = concatBytes([encodeWatchEvents({ ...header, revision }, watch.id, events, false)].flat());
    return this.record(watch.id, recordedAnswer(WatchResponse.decode(bytes)));
  }

  private readAll(long: LongEvents): EncodedEvents {
    const parts: Uint8Array[] = [];
    for (; !long.isDone; this.longSteps++) parts.push(...long.next().parts);
    long.close();
    return { parts, bytes: Number.POSITIVE_INFINITY } as unknown as EncodedEvents;
  }

  compacted(watchId: WatchId, compactRevision: Revision): boolean {
    return this.record(watchId, { canceled: true, compactRevision });
  }

  progress(watchId: WatchId, revision: Revision): boolean {
    return this.record(watchId, { revision });
  }

  answersOf(watchId: number): readonly RecordedAnswer[] {
    return this.received.filter((each) => each.watchId === watchId).map(({ answer }) => answer);
  }

  /** Returns all events of a watch as "key@revision". */
  eventsOf(watchId: number): readonly string[] {
    return this.answersOf(watchId).flatMap(({ events }) => events.map(eventText));
  }

  private record(watchId: WatchId, part: Partial<RecordedAnswer>): boolean {
    if (this.stream?.behind && part.created !== true)
      throw new Error("a stream that is behind got an answer");
    const answer = {
      revision: 0,
      created: false,
      canceled: false,
      compactRevision: 0,
      fragment: false,
      events: [],
    };
    this.received.push({ watchId: Number(watchId), answer: { ...answer, ...part } });
    return ++this.unread <= this.room;
  }
}

export function eventText({ kind, pair }: RecordedEvent): string {
  return `${kind === "put" ? "" : "-"}${pair.key}@${pair.modRevision}`;
}

export function watchCreate(
  key: string,
  more: Partial<Omit<WatchCreate, "key" | "rangeEnd">> & { readonly rangeEnd?: string } = {},
): WatchCreate {
  const { rangeEnd = "", ...rest } = more;
  return {
    startRevision: 0,
    watchId: 0,
    options: 0,
    ...rest,
    key: latin1ToBytes(key),
    rangeEnd: latin1ToBytes(rangeEnd),
  };
}

/** Store, hub and history of one member, and a list of everything written for the checker. */
export class WatchBench {
  store: StoreAtOnce;
  log = new WalkedLog();
  readonly hub: WatchHub;
  readonly written: RecordedEvent[] = [];
  readable = true;
  eventBytesMax = Number.POSITIVE_INFINITY;
  woken = false;

  constructor() {
    this.hub = new WatchHub({
      source: () => ({
        store: this.store,
        history: this.log,
        readable: this.readable,
        shares: testMemory.shares,
        pool: testMemory.pool,
        eventBytesMax: this.eventBytesMax,
      }),
      wake: () => {
        this.woken = true;
      },
    });
    this.store = new StoreAtOnce({ log: this.log, leases: new MemoryLeases() });
    this.log.appended = (record) => this.recordWrite(record);
    this.hub.deliver();
  }

  /** Runs the steps that the hub asks for until there are no more. */
  settle(): void {
    this.hub.deliver();
    for (let steps = 0; this.woken && this.readable; steps++) {
      if (steps > 10_000) throw new Error("the hub never stops asking for steps");
      this.woken = false;
      this.hub.catchUp();
    }
  }

  /** Replaces the store by that of a member that is ahead, as a snapshot does. */
  install(other: WatchBench): void {
    const store = new StoreAtOnce({ log: other.log, leases: new MemoryLeases() });
    store.restoreSlice(sliceOf(other.log.records));
    store.finishRestore({ revision: other.store.revision, compactedRevision: other.store.compactedRevision });
    this.store = store;
    this.log = other.log;
    this.log.appended = (record) => this.recordWrite(record);
    this.written.length = 0;
    this.written.push(...other.written);
  }

  compact(revision: Revision): void {
    this.store.compact(revision);
    this.log.compact((record) => this.store.isAlive(record, this.store.compactedRevision));
  }

  client(): FakeClient {
    return new FakeClient(this);
  }

  private recordWrite({ main, tombstone, keyValue }: RevisionRecord): void {
    const pair = ownPair(keyValue);
    const previous = this.written.findLast((write) => write.pair.key === pair.key);
    this.written.push({
      kind: tombstone ? "delete" : "put",
      pair: tombstone ? { ...pair, modRevision: main } : pair,
      previous: previous?.kind === "put" ? previous.pair : undefined,
    });
  }
}

function ownPair(keyValue: Uint8Array): RecordedPair {
  const { key, value, createRevision, modRevision, version } = decodeKeyValue(keyValue);
  return { key: bytesToLatin1(key), value: bytesToLatin1(value), createRevision, modRevision, version };
}

/** Returns the record of a watch in the form that the checker needs. */
export function recordedWatch(
  client: FakeClient,
  watchId: number,
  request: WatchCreate,
  completeTo: number | undefined,
): RecordedWatch {
  return {
    name: `watch ${watchId} of ${bytesToLatin1(request.key)}`,
    key: bytesToLatin1(request.key),
    rangeEnd: bytesToLatin1(request.rangeEnd),
    startRevision: request.startRevision,
    prevKv: (request.options & WatchOption.PrevKv) !== 0,
    noPut: (request.options & WatchOption.NoPut) !== 0,
    noDelete: (request.options & WatchOption.NoDelete) !== 0,
    // A progress notification for the whole stream counts for each of its watches.
    answers: client.received
      .filter((each) => each.watchId === watchId || each.watchId === -1)
      .map(({ answer }) => answer),
    completeTo,
  };
}
