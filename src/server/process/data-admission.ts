/**
 * Notices when keys, leases and users nearly fill V8's heap. The member then refuses requests that add data. Otherwise the process would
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
import { getHeapStatistics } from "node:v8";
import { limits, pressureParts } from "../../base/limits.js";
import type { Logger } from "../../base/logger.js";
import { MemoryUse } from "../../base/memory-budget.js";
import { processMemory } from "../../base/process-memory.js";
import { collectInSteps, collectNow } from "../../base/runtime/garbage-collector.js";
import { sharedInterval } from "../../base/shared-interval.js";
import { clientMemory } from "../../http2/client-memory.js";

const caller = "server/heap";
const mib = 1024 * 1024;
const lookIntervalMs = 1_000;
/** Memory for the first older revision of a key (mvcc/key-leaf.ts): an array of four numbers, and its place. */
const deletedKeyBytes = 90;
/** A generous estimate of what a new key needs, with what is kept free for its deletion. */
const newKeyBytes = 500;
/** New keys that may fill this part of the limit never cause a look by themselves: each may need a collection. */
const smallestPart = 1 / 32;
/** Arrays that grow become half longer than needed. This is also the room for clients. */
const growthFactor = 1.5;
/** Up to here, the heap that clients hold stops no write: from here on, their connections are closed instead. */
const safePart = pressureParts.heap[2];
/** What a program must have free, as a part of the limit. */
const programPart = 1 / 4;
/** After a shortage, the heap must fill no more than this part of the limit before the member accepts data again. */
const resumeShare = 0.95;
/** A collection reads the whole heap, so the next one waits a second for each such part of it. */
const collectedPartBytes = 64 * mib;

export class DataAdmission {
  private reason: string | undefined;
  private readonly limitBytes = processMemory.heapLimitBytes;
  private looksToCollection = 0;
  private isCollecting = false;
  private keys = (): number => 0;
  private addedKeyBytes = (): number => 0;
  /** With so much `growth`, the heap is looked at before its next second. */
  private keysAtNextLook = Number.POSITIVE_INFINITY;

  /** `owner`: "member" if the process is a member and nothing else. */
  constructor(
    private readonly owner: "member" | "program",
    private readonly logger: Logger,
  ) {}

  /** The reason why the heap has no room for more data; undefined if it has. To be read before data is added. */
  get shortage(): string | undefined {
    if (this.growth >= this.keysAtNextLook) {
      this.looksToCollection = 0;
      this.look();
    }
    return this.reason ?? containerShortage();
  }

  /**
   * Looks at the heap now, and then every second while the member exists. `keys` returns the number of keys that exist, and
   * `addedKeyBytes` the bytes of all that were ever added, and of leases and users.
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
    } else if (this.looksToCollection <= 0 && !this.isCollecting) {
      this.looksToCollection = Math.ceil(usedBytes / collectedPartBytes);
      this.keysAtNextLook = Number.POSITIVE_INFINITY;
      this.isCollecting = true;
      collectInSteps(() => {
        this.isCollecting = false;
        if (this.needsConfirmation(getHeapStatistics().used_heap_size)) collectNow();
        this.decide(getHeapStatistics().used_heap_size);
      });
    }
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
    const dataBytes = Math.max(0, aliveBytes - clientHeapBytes());
    // Calls in progress can take many times their bytes. That ends with them, and their admission bounds it.
    if (this.owner === "member" && areClientsBusy())
      return (
        dataBytes +
        (growthFactor - 1) * Math.min(dataBytes, newKeyBytes * this.growth) +
        deletedKeyBytes * keys
      );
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

/** The bytes of requests and answers lie outside the heap. Streams and connections take up to twice what they count for. */
function clientHeapBytes(): number {
  const bytes = clientMemory.bytesByUse;
  return (
    bytes[MemoryUse.Watches]! +
    bytes[MemoryUse.Reads]! +
    2 * bytes[MemoryUse.Streams]! +
    bytes[MemoryUse.Connections]!
  );
}

function areClientsBusy(): boolean {
  const bytes = clientMemory.bytesByUse;
  const passingBytes = bytes[MemoryUse.Requests]! + bytes[MemoryUse.Answers]! + bytes[MemoryUse.Reads]!;
  return passingBytes > limits.largeAccountBytes;
}

/** For a heap whose limit is too large for the container. While clients hold the memory, their connections are closed instead. */
function containerShortage(): string | undefined {
  const { gauge } = clientMemory;
  if (!gauge.isContainerCritical || clientMemory.pressure === gauge.pressure) return undefined;
  return `the memory for keys is nearly full: the container has ${Math.round(processMemory.containerBytes / mib)} MiB`;
}
