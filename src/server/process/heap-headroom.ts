/**
 * Notices when the keys nearly fill V8's heap. The member then refuses requests that add data. Otherwise the process would
 * end, and again at each start, because a start loads all keys.
 *
 * A member with a full heap must still be able to delete all its keys at once. That takes memory before a compaction frees
 * any, because each key gets an older revision. So room for that is kept.
 *
 * What V8 calls used contains garbage. If it seems to be too much, a collection shows how much of it is alive. That
 * collection runs in steps, and keeps the garbage of the requests that are served meanwhile, which can be half of a small heap. So a
 * shortage is confirmed by a collection that pauses the process.
 *
 * In a program that embeds members, most of the heap may be the program's own, which does not grow with the keys.
 *
 * Keys can fill a small heap in less than a second. So the heap is looked at each second, and also after so many new keys that
 * they might have filled half of what was free.
 */
import { constants, type PerformanceEntry, PerformanceObserver } from "node:perf_hooks";
import { getHeapStatistics } from "node:v8";
import { limits } from "../../base/limits.js";
import type { Logger } from "../../base/logger.js";
import { clientMemory } from "../../base/memory-budget.js";
import { exposedCollector, garbageCollector } from "../../base/runtime/garbage-collector.js";
import { sharedInterval } from "../../base/shared-interval.js";

const caller = "server/heap";
const mib = 1024 * 1024;
const lookIntervalMs = 1_000;
/** Memory for the first older revision of a key (mvcc/key-leaf.ts): an array of four numbers, and its place. */
const deletedKeyBytes = 90;
/** A generous estimate of what a new key needs, with what is kept free for its deletion. */
const newKeyBytes = 500;
/** New keys that may fill this part of the limit never cause a look by themselves: each may need a collection. */
const smallestPart = 1 / 32;
/** Arrays that grow become half longer than needed. This is also the room for the memory budget of clients. */
const growthFactor = 1.5;
/** Other programs have V8's default for the young generation, which is twice that of bin/etcd. */
const youngBytes = { member: limits.youngHeapBytes, program: 2 * limits.youngHeapBytes } as const;
/** V8 ends a process when collections free little and more than this part of the limit is in use. */
const safePart = 4 / 5;
/** What a program must have free, as a part of the limit. */
const programPart = 1 / 4;
/** After a shortage, the heap must fill no more than this part of the limit before the member accepts data again. */
const resumeShare = 0.95;
/** A collection reads the whole heap, so the next one waits a second for each such part of it. */
const collectedPartBytes = 64 * mib;

export class HeapHeadroom {
  private reason: string | undefined;
  private readonly limitBytes: number;
  private looksToCollection = 0;
  private collect: (() => void) | undefined;
  private keys = (): number => 0;
  private addedKeyBytes = (): number => 0;
  /** With so much `growth`, the heap is looked at before its next second. */
  private keysAtNextLook = Number.POSITIVE_INFINITY;

  /** `owner`: "member" if the process is a member and nothing else. */
  constructor(
    private readonly owner: keyof typeof youngBytes,
    private readonly logger: Logger,
  ) {
    this.limitBytes = getHeapStatistics().heap_size_limit - youngBytes[owner];
  }

  /** The reason why the heap has no room for more data; undefined if it has. To be read before data is added. */
  get shortage(): string | undefined {
    if (this.growth >= this.keysAtNextLook) {
      this.looksToCollection = 0;
      this.look();
    }
    return this.reason;
  }

  /**
   * Looks at the heap now, and then every second while the member exists. `keys` returns the number of keys that exist, and
   * `addedKeyBytes` the bytes of all that were ever added.
   */
  watch(keys: () => number, addedKeyBytes: () => number): void {
    this.keys = keys;
    this.addedKeyBytes = addedKeyBytes;
    this.look();
    // A program may start and stop many members, and nothing here may keep their memory.
    const room = new WeakRef(this);
    const stop = sharedInterval(lookIntervalMs, () => {
      const existing = room.deref();
      if (existing === undefined) stop();
      else existing.look();
    });
  }

  /** In keys. A key may have a megabyte, and then counts as many. */
  private get growth(): number {
    return this.keys() + this.addedKeyBytes() / newKeyBytes;
  }

  private look(): void {
    this.looksToCollection--;
    const usedBytes = getHeapStatistics().used_heap_size;
    if (this.hasRoom(usedBytes)) {
      this.decide(usedBytes);
    } else if (this.looksToCollection <= 0) {
      this.looksToCollection = Math.ceil(usedBytes / collectedPartBytes);
      this.keysAtNextLook = Number.POSITIVE_INFINITY;
      this.collect ??= this.observeCollections();
      this.collect();
    }
  }

  /**
   * Decides after each full collection from now on. Members whose heap has much room do not need this. Returns a function
   * that starts a collection.
   */
  private observeCollections(): () => void {
    const room = new WeakRef(this);
    const collectNow = exposedCollector();
    let decidedMs = 0;
    new PerformanceObserver((list, observer) => {
      const existing = room.deref();
      if (existing === undefined) observer.disconnect();
      const collections = list.getEntries() as readonly (PerformanceEntry & { detail?: { kind: number } })[];
      const newest = collections.findLast(
        ({ detail }) => detail?.kind === constants.NODE_PERFORMANCE_GC_MAJOR,
      );
      // The collection that confirms a shortage is reported too.
      if (existing === undefined || newest === undefined || newest.startTime < decidedMs) return;
      if (existing.needsConfirmation(getHeapStatistics().used_heap_size)) collectNow();
      existing.decide(getHeapStatistics().used_heap_size);
      decidedMs = performance.now();
    }).observe({ type: "gc" });
    return garbageCollector();
  }

  /** In a large heap the pause would be long, and the garbage of one collection is a small part. */
  private needsConfirmation(usedBytes: number): boolean {
    return this.reason === undefined && !this.hasRoom(usedBytes) && usedBytes <= limits.collectedHeapBytesMax;
  }

  private hasRoom(aliveBytes: number): boolean {
    return this.neededBytes(aliveBytes) <= this.limitBytes * (this.reason === undefined ? 1 : resumeShare);
  }

  private neededBytes(aliveBytes: number): number {
    const keys = this.keys();
    // The reserve is meant for what clients hold. Counted twice, the watches of one client would stop the writes of all.
    const dataBytes = Math.max(0, aliveBytes - clientMemory.heapBytes);
    const growingBytes = this.owner === "member" ? dataBytes : Math.min(dataBytes, newKeyBytes * keys);
    const growthBytes = (growthFactor - 1) * growingBytes;
    const reserveBytes = this.owner === "member" ? 0 : programPart * this.limitBytes;
    return (
      Math.max(dataBytes + Math.max(growthBytes, reserveBytes), aliveBytes / safePart) +
      deletedKeyBytes * keys
    );
  }

  private decide(aliveBytes: number): void {
    const hasRoom = this.hasRoom(aliveBytes);
    const freeBytes = this.limitBytes - this.neededBytes(aliveBytes);
    const newKeys = Math.max(freeBytes / 2, this.limitBytes * smallestPart) / newKeyBytes;
    this.keysAtNextLook = hasRoom ? this.growth + newKeys : Number.POSITIVE_INFINITY;
    if (hasRoom === (this.reason === undefined)) return;
    const limitMib = Math.round(this.limitBytes / mib);
    const fields = {
      keys: this.keys(),
      "heap-mib": Math.round(aliveBytes / mib),
      "heap-limit-mib": limitMib,
    };
    if (hasRoom) {
      this.reason = undefined;
      this.logger.info(caller, "there is free memory again; accepting requests that add data", fields);
    } else {
      this.reason = `the memory for keys is nearly full: ${this.keys()} keys, and a heap of at most ${limitMib} MiB`;
      this.logger.warn(caller, "the memory for keys is nearly full; refusing requests that add data", fields);
    }
  }
}
