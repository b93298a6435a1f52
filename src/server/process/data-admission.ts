/**
 * Notices when keys, leases and users nearly fill V8's heap. The member then refuses requests that add data. Otherwise the process would
 * end, and again at each start, because a start loads all keys.
 *
 * A member with a full heap must still be able to delete all its keys at once. That takes memory before a compaction frees
 * any. So room for that is kept.
 *
 * Leases, users and roles have no arrays that grow. The room that is kept for their growth goes to the later ones of `dataKinds`, so a
 * leak of leases stops the leaking connection first, and keys last.
 *
 * What V8 calls used contains garbage. If it seems to be too much, a collection shows how much of it is alive. That
 * collection runs in steps, and keeps the garbage of the requests that are served meanwhile, which can be half of a small heap. So a
 * shortage is confirmed by a collection that pauses the process.
 *
 * In a program that embeds members, most of the heap and of the container may be the program's own, which does not grow with the keys.
 *
 * Keys can fill a small heap in less than a second. So the heap is looked at each second, and also after so many new keys that
 * they might have filled half of what was free.
 */
import { getHeapStatistics } from "node:v8";
import { limits, pressureParts, usableContainerPart } from "../../base/limits.js";
import type { Logger } from "../../base/logger.js";
import { collectInSteps } from "../../base/runtime/garbage-collector.js";
import { sharedInterval } from "../../base/shared-interval.js";
import { type DataKind, dataKinds, passingShortage } from "../../member/context.js";
import { MemoryUse } from "../../memory/budget.js";
import type { Memory } from "../../memory/memory.js";
import { dividedBytesOf } from "../../memory/shares.js";

const caller = "server/heap";
const mib = 1024 * 1024;
const lookIntervalMs = 1_000;
/** Memory of a tombstone until it is flushed (storage/leveldb/deferred-values.ts): up to 50 bytes, and more for a key with a history. */
const deletedKeyBytes = 75;
/** A generous estimate of what a new key needs, with what is kept free for its deletion. */
const newKeyBytes = 500;
/** New keys that may fill this part of the limit never cause a look by themselves: each may need a collection. */
const smallestPart = 1 / 32;
/** The same with many leases, users and roles. The limits of two `dataKinds` lie a 25th apart, and one step must not pass both. */
const smallestRecordsPart = 1 / 128;
/** Arrays that grow become half longer than needed. This is also the room for clients. */
const growthFactor = 1.5;
/** The text of a key never grows. This part of it gets no such room; that of the rest remains for clients. */
const fixedKeyPart = 1 / 4;
/**
 * The first of `dataKinds` stays below the first part, and the last below the second. Up to the third, what clients hold stops no write:
 * from there on, their connections are closed instead.
 */
const [tightPart, fullPart, safePart] = pressureParts.heap;
/** Leases, users and roles below this part of the limit are not the cause of a shortage. An administrator may need a new user then. */
const fewRecordsPart = 3 / 16;
/** Their estimate may be too high, so it counts up to this part. */
const recordsPartMax = 0.3;
/** Of the names of users and roles while a snapshot is saved: one to sort them, and one in its pages. */
const snapshotCopies = 2;
/**
 * Permissions outside the heap count so much against further records, and against keys. The rest lies in the room for the growth of their
 * records, which never grow. Some more than fit are accepted while the heap is collected, and keys need room after them.
 */
const permissionPart = { records: 3 / 4, keys: 5 / 8 };
/** Data that another thread has copied also fills the caches of the store. */
const copyFactor = 1.1;
/** A collection in steps can keep the garbage of a whole young generation (bin/etcd), with its gaps. */
const keptGarbageBytes = 12 * mib;
/** Whole pages may fill this much more of the limit than the objects in them. */
const gapPart = 0.15;
/** What a program must have free, as a part of the limit. */
const programPart = 1 / 4;
/** After a shortage, the heap must fill no more than this part of the limit before the member accepts data again. */
const resumeShare = 0.95;
/** A collection reads the whole heap, so the next one waits a second for each such part of it. */
const collectedPartBytes = 64 * mib;

/** Each put asks for these numbers, so they must cost nothing. */
export interface DataSizes {
  /** Those that exist. */
  readonly keys: () => number;
  readonly keyBytes: () => number;
  /** Of all keys that were ever added. */
  readonly addedKeyBytes: () => number;
  /** Of the keys that lie outside the heap: the longest ones. */
  readonly externalKeyBytes: () => number;
  /** What long keys, names and records leave empty in the pages of the heap (heap-pages.ts). */
  readonly gapBytes: () => number;
  /** Of the keys in permissions, which lie outside the heap too. */
  readonly permissionBytes: () => number;
  /** About the memory of leases, users and roles. */
  readonly recordBytes: () => number;
  /** Of the names of users and roles. A snapshot holds them all at once. */
  readonly nameBytes: () => number;
  /** Of all revisions. The log and the caches keep a part of them in memory. */
  readonly storedBytes: () => number;
}

export class DataAdmission {
  /** So many of `dataKinds` are refused, for this reason. */
  private refusedKinds = 0;
  private reason = "";
  /** `DataSizes.recordBytes` when the first kind was refused. */
  private shortRecordBytes = Number.POSITIVE_INFINITY;
  /** The code of a member, which does not grow. */
  private readonly startBytes = getHeapStatistics().used_heap_size;
  private readonly limitBytes: number;
  private looksToCollection = 0;
  private isCollecting = false;
  private data: DataSizes = {
    keys: () => 0,
    keyBytes: () => 0,
    addedKeyBytes: () => 0,
    externalKeyBytes: () => 0,
    gapBytes: () => 0,
    permissionBytes: () => 0,
    recordBytes: () => 0,
    nameBytes: () => 0,
    storedBytes: () => 0,
  };
  /** With so much `processGrowth`, the heap is looked at before its next second. */
  private keysAtNextLook = Number.POSITIVE_INFINITY;

  /** `owner`: "member" if the process is a member and nothing else. */
  constructor(
    private readonly owner: "member" | "program",
    private readonly logger: Logger,
    private readonly memory: Memory,
  ) {
    this.limitBytes = memory.limits.heapLimitBytes;
  }

  /** The reason why the heap has no room for more data of this kind; undefined if it has. To be read before data is added. */
  shortage(kind: DataKind): string | undefined {
    if (this.processGrowth >= this.keysAtNextLook) {
      this.looksToCollection = 0;
      this.look();
    }
    if (kind !== "keys" && !this.hasManyRecords) return undefined;
    if (this.rankOf(kind) < this.refusedKinds) return this.reason;
    return this.memory.budget.gauge.isContainerCritical && !this.fitsBesideProgram()
      ? containerShortage(this.memory)
      : undefined;
  }

  /** Looks at the heap now, and then every second while the member exists. */
  watch(data: DataSizes): void {
    this.data = data;
    this.look();
    // A program may start and stop many members, and nothing here may keep their memory.
    const room = new WeakRef(this);
    const stop = sharedInterval(lookIntervalMs, () => {
      const existing = room.deref();
      if (existing === undefined) stop();
      else existing.look();
    });
  }

  /** A program may fill most of its container by itself. Its member accepts data while all that it has would fit once more. */
  private fitsBesideProgram(): boolean {
    if (this.owner === "member") return false;
    // Calls in progress can take many times their bytes.
    if (this.memory.budget.passingBytes > limits.largeAccountBytes) return false;
    const { keys, recordBytes, storedBytes } = this.data;
    const { source } = this.memory.budget.gauge;
    const freeBytes = usableContainerPart * source.containerBytes - source.residentBytes();
    return newKeyBytes * keys() + recordBytes() + storedBytes() < freeBytes;
  }

  /** The position in `dataKinds`. Only the first keeps all room for a snapshot, so that is where users and roles belong once they are large. */
  private rankOf(kind: DataKind): number {
    if (kind !== "auth") return dataKinds.indexOf(kind);
    return this.data.nameBytes() > smallestPart * this.limitBytes ? 0 : dataKinds.indexOf("records");
  }

  /** In keys. A key may have a megabyte, and then counts as many. */
  private get growth(): number {
    const { keys, addedKeyBytes, recordBytes } = this.data;
    return keys() + (addedKeyBytes() + recordBytes()) / newKeyBytes;
  }

  /** With the values that another thread has copied. */
  private get processGrowth(): number {
    return this.growth + this.memory.copiedBytes / newKeyBytes;
  }

  private get hasManyRecords(): boolean {
    return this.data.recordBytes() >= fewRecordsPart * this.limitBytes;
  }

  private look(): void {
    this.looksToCollection--;
    const usedBytes = getHeapStatistics().used_heap_size;
    if (this.kindsWithoutRoom(usedBytes) === 0) {
      this.decide(usedBytes);
    } else if (this.looksToCollection <= 0 && !this.isCollecting) {
      this.looksToCollection = Math.ceil(usedBytes / collectedPartBytes);
      this.keysAtNextLook = Number.POSITIVE_INFINITY;
      this.isCollecting = true;
      collectInSteps(() => {
        this.isCollecting = false;
        const leftBytes = getHeapStatistics().used_heap_size;
        this.decide(this.needsConfirmation(leftBytes) ? this.memory.budget.gauge.liveHeapBytes() : leftBytes);
      });
    }
  }

  /** In a large heap the pause would be long, and the garbage of one collection is a small part. */
  private needsConfirmation(usedBytes: number): boolean {
    return this.kindsWithoutRoom(usedBytes) > this.refusedKinds && usedBytes <= limits.collectedHeapBytesMax;
  }

  private kindsWithoutRoom(aliveBytes: number): number {
    const limitBytes = (rank: number): number =>
      this.limitBytes * (rank < this.refusedKinds ? resumeShare : 1);
    const last = dataKinds.findLastIndex((_, rank) => this.neededBytes(aliveBytes, rank) > limitBytes(rank));
    // A table that doubles can pass two limits at once. The other connections still get some room after the leaking one.
    const hasRoom = this.data.recordBytes() - this.shortRecordBytes < smallestRecordsPart * this.limitBytes;
    return dataKinds[last] === "records" && hasRoom ? last : last + 1;
  }

  /** `rank`: the position of a kind in `dataKinds`. */
  private neededBytes(aliveBytes: number, rank: number): number {
    const keys = this.data.keys();
    // The reserve is meant for what clients hold. Counted twice, the watches of one client would stop the writes of all.
    const dataBytes = Math.max(0, aliveBytes - clientHeapBytes(this.memory));
    // Calls in progress can take many times their bytes. That ends with them, and their admission bounds it.
    const isBusy = this.owner === "member" && this.memory.budget.passingBytes > limits.largeAccountBytes;
    const growingBytes =
      this.owner === "member"
        ? Math.min(dataBytes - this.startBytes, isBusy ? newKeyBytes * this.growth : dataBytes)
        : Math.min(dataBytes, newKeyBytes * keys);
    const reserveBytes = this.owner === "member" ? 0 : programPart * this.limitBytes;
    const recordBytes = Math.min(this.data.recordBytes(), recordsPartMax * this.limitBytes);
    const lateness = rank / (dataKinds.length - 1);
    const sparedBytes = lateness * (growthFactor - 1) * recordBytes;
    const dataPart = this.owner === "member" ? tightPart + lateness * (fullPart - tightPart) : fullPart;
    const fixedBytes = fixedKeyPart * Math.max(0, this.data.keyBytes() - this.data.externalKeyBytes());
    const growthBytes = (growthFactor - 1) * (growingBytes - fixedBytes);
    const grownBytes = dataBytes + Math.max(growthBytes, reserveBytes) - sparedBytes;
    // Records that come in long requests must not pass the limit that keys have once the member is idle.
    const busyBytes = lateness < 1 ? (this.startBytes + growingBytes) / dataPart : 0;
    const safeBytes = isBusy ? busyBytes : Math.max(dataBytes / dataPart, aliveBytes / safePart);
    const copiedBytes = this.owner === "member" ? copyFactor * this.memory.copiedBytes : 0;
    // Keys and the leases of others may take half of this room: an earlier release may have stored more names.
    const snapshotBytes = (rank === 0 ? 1 : 1 / 2) * snapshotCopies * this.data.nameBytes();
    const gapBytes = this.data.gapBytes();
    const objectBytes = isBusy ? this.startBytes + growingBytes : dataBytes;
    const pageBytes = objectBytes + gapBytes + Math.min(2 * gapBytes, keptGarbageBytes);
    const permissionBytes = permissionPart[lateness < 1 ? "records" : "keys"] * this.data.permissionBytes();
    const outsideBytes = this.externalPart(copiedBytes + permissionBytes) * this.limitBytes;
    // Gaps count against V8's own limit, which what lies outside the heap does not.
    const heapBytes = Math.max(
      Math.max(grownBytes, safeBytes) + outsideBytes,
      pageBytes / (dataPart + gapPart),
    );
    return heapBytes + deletedKeyBytes * keys + snapshotBytes;
  }

  /** Keys and other data outside the heap have the container for their limit. The part of it that they take is lost to the heap. */
  private externalPart(otherBytes: number): number {
    const roomBytes = pressureParts.container[0] * dividedBytesOf(this.memory.limits.containerBytes);
    return (this.data.externalKeyBytes() + otherBytes) / roomBytes;
  }

  private decide(aliveBytes: number): void {
    const before = this.refusedKinds;
    const refused = this.kindsWithoutRoom(aliveBytes);
    this.refusedKinds = refused;
    if (refused === 0) this.shortRecordBytes = Number.POSITIVE_INFINITY;
    else if (before === 0) this.shortRecordBytes = this.data.recordBytes();
    const areKeysRefused = refused === dataKinds.length;
    const freeBytes = this.limitBytes - this.neededBytes(aliveBytes, refused);
    const stepPart = this.hasManyRecords ? smallestRecordsPart : smallestPart;
    const newKeys = Math.max(freeBytes / 2, this.limitBytes * stepPart) / newKeyBytes;
    this.keysAtNextLook = areKeysRefused ? Number.POSITIVE_INFINITY : this.processGrowth + newKeys;
    if (refused === before) return;
    const keys = this.data.keys();
    const limitMib = Math.round(this.limitBytes / mib);
    const fields = { keys, "heap-mib": Math.round(aliveBytes / mib), "heap-limit-mib": limitMib };
    const full = `the memory for ${areKeysRefused ? "keys" : "leases, users and roles"} is nearly full`;
    this.reason = `${full}: ${keys} keys, and a heap of at most ${limitMib} MiB`;
    if (areKeysRefused) this.logger.warn(caller, `${full}; refusing requests that add data`, fields);
    else if (before === dataKinds.length)
      this.logger.info(caller, "there is free memory again; accepting requests that add data", fields);
    else if (before === 0 && this.hasManyRecords)
      this.logger.warn(caller, `${full}; refusing connections that add many`, fields);
  }
}

/** The bytes of requests and answers lie outside the heap. Streams and connections take up to twice what they count for. */
function clientHeapBytes({ budget }: Memory): number {
  const bytes = budget.bytesByUse;
  return (
    bytes[MemoryUse.Watches]! +
    bytes[MemoryUse.Reads]! +
    2 * bytes[MemoryUse.Streams]! +
    bytes[MemoryUse.Connections]!
  );
}

/** While clients hold the memory, their connections are closed instead. Keys can be the cause only if the heap may outgrow the container. */
function containerShortage(memory: Memory): string | undefined {
  const { gauge } = memory.budget;
  // No timer measures memory that clients do not hold, and refused requests may be too small to cause a measurement.
  gauge.measure();
  if (!gauge.isContainerCritical || memory.budget.pressure === gauge.pressure) return undefined;
  const { heapLimitBytes, containerBytes } = memory.limits;
  if (heapLimitBytes <= pressureParts.container[0] * containerBytes) return passingShortage;
  return `the memory for keys is nearly full: the container has ${Math.round(containerBytes / mib)} MiB`;
}
