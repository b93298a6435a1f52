/** Speed of the watch hub alone: from a put to the encoded events, without sockets and clients. */

import { finish } from "../../src/base/async/steps.js";
import { latin1ToBytes, partsBytes } from "../../src/base/bytes.js";
import type { RevisionHistory, RevisionLog, RevisionRecord } from "../../src/core/mvcc/contract.js";
import { encodeWatchEvents } from "../../src/core/mvcc/watch/codec.js";
import type { EncodedEvents } from "../../src/core/mvcc/watch/event-batch.js";
import type { Watch, WatchCreate } from "../../src/core/mvcc/watch/watch.js";
import { WatchHub } from "../../src/core/mvcc/watch/watch-hub.js";
import type { WatchOutlet, WatchStream } from "../../src/core/mvcc/watch/watch-stream.js";
import { LogInMemory } from "../../test/support/fakes/log-in-memory.js";
import { StoreAtOnce } from "../../test/support/fakes/store-at-once.js";
import { testMemory } from "../../test/support/fakes/test-memory.js";
import { type Figure, type Timing, time, usedBytes } from "../harness/timing.js";

class BenchLog extends LogInMemory implements RevisionLog, RevisionHistory {
  private readonly records: RevisionRecord[] = [];

  read(main: number): Uint8Array {
    return this.records[main - 2]!.keyValue;
  }

  allocate(sizeBytes: number): Uint8Array {
    return new Uint8Array(sizeBytes);
  }

  append(main: number, sub: number, tombstone: boolean, keyValue: Uint8Array): void {
    this.records.push({ main, sub, tombstone, keyValue });
  }

  walk(fromMain: number, visit: (record: RevisionRecord) => boolean): void {
    for (let at = fromMain - 2; at < this.records.length; at++) if (!visit(this.records[at]!)) return;
  }
}

const ids = { clusterId: 0xcafen, memberId: 0xbeefn, raftTerm: 7 };
const noLeases = { find: () => undefined };

/** Accepts everything, like a client that always reads. */
class Sink implements WatchOutlet {
  count = 0;
  bytes = 0;

  events(watch: Watch, events: EncodedEvents, revision: number): boolean {
    const header = { clusterId: ids.clusterId, memberId: ids.memberId, revision, raftTerm: ids.raftTerm };
    this.bytes += partsBytes(encodeWatchEvents(header, watch.id, events, false));
    this.count += events.count;
    return true;
  }

  compacted(): boolean {
    return true;
  }

  progress(): boolean {
    return true;
  }
}

class Bench {
  readonly sink = new Sink();
  readonly hub: WatchHub;
  readonly store: StoreAtOnce;
  woken = false;

  constructor() {
    const log = new BenchLog();
    this.hub = new WatchHub({
      source: () => ({
        store: this.store,
        history: log,
        readable: true,
        shares: testMemory.shares,
        pool: testMemory.pool,
        eventBytesMax: Number.POSITIVE_INFINITY,
      }),
      wake: () => {
        this.woken = true;
      },
    });
    this.store = new StoreAtOnce({ log, leases: noLeases });
    this.hub.deliver();
  }

  streams(count: number): readonly WatchStream[] {
    return Array.from({ length: count }, () => this.hub.open(this.sink));
  }

  put(key: string): void {
    const common = { lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false };
    this.store.put({ key: latin1ToBytes(key), value, ...common });
  }

  /** The end of a turn of the member core, and the catching up that follows from it. */
  turn(): void {
    this.hub.deliver();
    this.settle();
  }

  settle(): void {
    while (this.woken) {
      this.woken = false;
      this.hub.catchUp();
    }
  }
}

const value = new Uint8Array(32);

function create(key: string, more: Partial<WatchCreate> = {}): WatchCreate {
  const common = { rangeEnd: new Uint8Array(0), startRevision: 0, watchId: 0, options: 0 };
  return { ...common, ...more, key: latin1ToBytes(key) };
}

/** Watches of one key, and puts to it; `putsPerTurn` puts arrive in one turn of the member. Counts events. */
function fanOut(name: string, streams: number, watches: number, putsPerTurn: number): Timing {
  const bench = new Bench();
  for (const stream of bench.streams(streams)) for (let n = 0; n < watches; n++) stream.create(create("key"));
  const turn = (): void => {
    for (let n = 0; n < putsPerTurn; n++) bench.put("key");
    bench.turn();
  };
  return time(name, turn, streams * watches * putsPerTurn);
}

/** One watch for each of many keys or prefixes, and puts to random keys: the cost of finding the watch. */
function findOne(name: string, watches: number, prefixes: boolean): Timing {
  const bench = new Bench();
  const [stream] = bench.streams(1);
  for (let n = 0; n < watches; n++) {
    const rangeEnd = prefixes ? latin1ToBytes(`${keyOf(n)}0`) : new Uint8Array(0);
    stream!.create(create(`${keyOf(n)}/`, { rangeEnd }));
  }
  let puts = 0;
  return time(name, () => {
    bench.put(`${keyOf(Math.imul(puts++, 0x9e37) % watches)}/`);
    bench.hub.deliver();
  });
}

/** Watches that start at the first revision of a key read all its history. Counts events. */
function catchUp(name: string, watches: number, revisions: number): Timing {
  const bench = new Bench();
  for (let n = 0; n < revisions; n++) bench.put("key");
  const readAll = (): void => {
    const [stream] = bench.streams(1);
    for (let n = 0; n < watches; n++) stream!.create(create("key", { startRevision: 2 }));
    bench.settle();
    finish(stream!.close());
  };
  return time(name, readAll, watches * revisions);
}

function keyOf(number: number): string {
  return `/bench/watch/${String(Math.abs(number)).padStart(8, "0")}`;
}

/** Heap bytes of one idle watch, with its key of 21 bytes. */
function memoryPerWatch(watches: number, keyFor: (number: number) => string): number {
  const bench = new Bench();
  const [stream] = bench.streams(1);
  const before = usedBytes();
  for (let n = 0; n < watches; n++) stream!.create(create(keyFor(n)));
  const bytes = usedBytes() - before;
  // This use keeps the hub alive until its memory is measured.
  return bytes / bench.hub.watchCount;
}

export function run(): (Figure | Timing)[] {
  const memory = "memory of a watch of";
  return [
    fanOut("event to 10 streams × 100 watches of one key", 10, 100, 1),
    fanOut("the same, 10 puts in a turn", 10, 100, 10),
    fanOut("event to 10,000 watches of one key", 1, 10_000, 1),
    findOne("put with its event, 1 watch", 1, false),
    findOne("put with its event, 100,000 watches of a key each", 100_000, false),
    findOne("put with its event, 100,000 watches of a prefix each", 100_000, true),
    catchUp("event from history, 100 watches", 100, 10_000),
    { name: `${memory} its own key`, value: memoryPerWatch(100_000, keyOf), unit: "bytes" },
    { name: `${memory} a shared key`, value: memoryPerWatch(100_000, () => keyOf(1)), unit: "bytes" },
  ];
}
