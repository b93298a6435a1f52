/**
 * Foresees a full disk (ports/disk-headroom.ts). The disk of a member is divided like this:
 *
 *   data | free for clients | margin | reserve
 *
 * The reserve is a file whose space is allocated, so that no other program can take it. It is as large as what a compaction
 * may need at once: LevelDB writes merged tables before it deletes the old ones. A start, a flush, a compaction and the Raft
 * log get this space when the rest does not suffice. The file grows again when they are done and there is free space.
 *
 * Clients can add no data once the margin is touched, and can again when twice the margin is free. If a flush after the end of all
 * leases would need more than the reserve, because the store lags or has many leased keys, the margin begins that much earlier.
 * Deletes may take the margin, or half of what is left with the reserve.
 *
 * The disk may hang, so it is measured in the background, and requests are judged by the last measurement less what was accepted since.
 */
import { InOrder } from "../base/in-order.js";
import { limits } from "../base/limits.js";
import type { Logger } from "../base/logger.js";
import { oneAtATime } from "../base/one-at-a-time.js";
import type { DiskHeadroom, FlushNeeds } from "../core/ports/disk-headroom.js";
import type { Space } from "./disk-space.js";

/** Of the fuller disk, if the Raft log is on another one than the store. */
export interface MemberSpace extends Space {
  /** Of the store's disk. */
  readonly storeFreeBytes: number;
}

/** The files that matter here (reserve-file.ts). Tests use a simulated disk. */
export interface ReserveDisk {
  space(): Promise<MemberSpace>;
  readonly reservedBytes: number;
  /** Adds to the reserve. Rejects if the system refuses. */
  reserve(bytes: number): Promise<void>;
  /** Frees so much of the reserve, from its end. */
  release(bytes: number): Promise<void>;
  /** Bytes that a compaction may write before it frees any: at most limits.diskMergeBytesMax. */
  mergeBytes(): Promise<number>;
  logBytes(): Promise<number>;
}

const caller = "storage/disk-headroom";
const mib = 1024 * 1024;
/** What a flush leaves free when it uses the reserve. */
const lastBytes = mib;
/** A client's data is written to the Raft log, to LevelDB's log and to a table. */
const copiesWritten = 3;
/** The margin is this part of the disk, within limits. */
const marginPart = 1 / 16;
/** A write that found the disk full gets this part of the reserve. If another program takes it, the write gets the next one. */
const givenPart = 1 / 4;
/** Checks before a reserve that was freed grows again. Otherwise a busy member would write it again and again. */
const restChecks = 10;
/** More than a reserve and a margin can need together. */
const plentyBytes = limits.diskReserveBytesMin + limits.diskMergeBytesMax + 2 * limits.diskMarginBytesMax;
/** A check of an idle member looks at its files only if other programs changed the free space by this part of what is left. */
const changedPart = 1 / 8;

export class ReservedHeadroom implements DiskHeadroom {
  logIsLarge = false;
  private reason: string | undefined;
  /** The last measurement. The other fields are of the same time. */
  private space = {
    freeBytes: Number.POSITIVE_INFINITY,
    totalBytes: Number.POSITIVE_INFINITY,
    storeFreeBytes: Number.POSITIVE_INFINITY,
    reservedBytes: 0,
    flushBytes: 0,
    leaseBytes: 0,
  };
  private needs = (): FlushNeeds => ({ flushBytes: 0, secondCopyBytes: 0, leaseBytes: 0 });
  /** `wantedBytes` is the size that the reserve should have. */
  private files = { wantedBytes: limits.diskReserveBytesMin, logBytes: 0 };
  /** What clients will write for the requests that were accepted since the last measurement began. */
  private acceptedBytes = 0;
  private loans = 0;
  private readonly checkWaiters: (() => void)[] = [];
  private checksToRest = 0;
  /** The free space at the last check; undefined if the member has written since, or the reserve may still grow. */
  private settledBytes: number | undefined;
  /** Changes of the reserve and measurements of the free space run one after the other, so that they add up. */
  private readonly tasks = new InOrder();

  constructor(
    private readonly disk: ReserveDisk,
    private readonly logger: Logger,
  ) {}

  /** Makes the least reserve. To be called before the member serves clients, because the start may have used it. */
  prepare(): Promise<void> {
    this.checksToRest = 0;
    return this.check();
  }

  /** Measures the disk, and lets the reserve grow. To be called now and then. */
  readonly check = oneAtATime(async () => {
    if (!(await this.isAsBefore())) await this.measureAndGrow();
    for (const wake of this.checkWaiters.splice(0)) wake();
  });

  nextCheck(): Promise<void> {
    return new Promise((resolve) => this.checkWaiters.push(resolve));
  }

  private async measureAndGrow(): Promise<void> {
    await this.measureFiles();
    await this.tasks.run(async () => {
      await this.look();
      if (--this.checksToRest >= 0 || this.loans > 0) return;
      if (await this.growReserve()) await this.look();
      else if (this.reason === undefined && this.acceptedBytes === 0)
        this.settledBytes = this.space.freeBytes;
    });
  }

  /** True if the member has written nothing since the last check, and other programs little. */
  private async isAsBefore(): Promise<boolean> {
    if (this.settledBytes === undefined) return false;
    await this.measureSpace();
    const changedBytes = Math.abs(this.space.freeBytes - (this.settledBytes ?? Number.NaN));
    return changedBytes < (this.roomBytes - marginOf(this.space.totalBytes)) * changedPart;
  }

  shortage(bytes: number): string | undefined {
    this.settledBytes = undefined;
    // While there is a shortage, only `check` measures: refused requests must cost little.
    if (this.reason !== undefined) return this.reason;
    const leftBytes = this.roomBytes - marginOf(this.space.totalBytes);
    // One request may reach into the margin, because space may have been freed since the measurement.
    const bytesMax = this.acceptedBytes > leftBytes ? leftBytes : this.roomBytes;
    this.acceptedBytes += copiesWritten * bytes;
    if (this.acceptedBytes > bytesMax) this.judge();
    // Early enough that the next measurement comes before the rest is used up.
    else if (2 * this.acceptedBytes > leftBytes) void this.measureSpace();
    return this.reason;
  }

  keepRoomFor(needs: () => FlushNeeds): void {
    this.needs = needs;
  }

  get deleteRoomBytes(): number {
    const { storeFreeBytes, reservedBytes, flushBytes } = this.space;
    // A lease may have ended since the measurement.
    const needs = this.needs();
    const dueBytes = Math.max(flushBytes + this.acceptedBytes, needs.flushBytes);
    const leftBytes = storeFreeBytes + reservedBytes;
    // A compaction needs at most as much as the deletes take. The second copy of puts fits into its half.
    const halfBytes = (leftBytes - lastBytes) / 2 + needs.secondCopyBytes;
    return Math.max(leftBytes - this.files.wantedBytes, halfBytes) - dueBytes;
  }

  countDelete(bytes: number): void {
    this.settledBytes = undefined;
    this.acceptedBytes += bytes;
  }

  async measure(): Promise<void> {
    await this.measureSpace();
    // Usually there is enough, however large the store is.
    if (this.reason === undefined && this.space.freeBytes >= plentyBytes) return;
    await this.measureFiles();
    await this.measureSpace();
  }

  async lend<Result>(work: () => Promise<Result>): Promise<Result> {
    this.loans++;
    this.settledBytes = undefined;
    try {
      await this.measure();
      if (this.isTight) await this.tasks.run(() => this.release(this.disk.reservedBytes));
      return await work();
    } finally {
      this.loans--;
    }
  }

  fits(bytes: number, reserve: "kept" | "used"): boolean {
    const { storeFreeBytes, reservedBytes } = this.space;
    if (reserve === "kept") return storeFreeBytes >= limits.diskReserveBytesMin + bytes;
    return storeFreeBytes + reservedBytes >= lastBytes + bytes;
  }

  get isTight(): boolean {
    return this.space.storeFreeBytes < this.files.wantedBytes;
  }

  giveUp(): Promise<boolean> {
    return this.tasks.run(async () => {
      const { reservedBytes } = this.disk;
      if (reservedBytes === 0) return false;
      await this.release(Math.max(Math.ceil(reservedBytes * givenPart), mib));
      const fields = { "reserve-bytes": this.disk.reservedBytes };
      this.logger.warn(caller, "the disk is full; a part of the reserve was freed for a write", fields);
      return this.disk.reservedBytes < reservedBytes;
    });
  }

  private async release(bytes: number): Promise<void> {
    if (bytes === 0) return;
    await this.disk.release(bytes);
    this.settledBytes = undefined;
    this.checksToRest = restChecks;
    // Clients must not use it up before the next check.
    await this.look();
  }

  private readonly measureSpace = oneAtATime(() => this.tasks.run(() => this.look()));

  /** Takes a look at each file of the store, so the free space does not wait for it. */
  private readonly measureFiles = oneAtATime(async () => {
    const wantedBytes = limits.diskReserveBytesMin + (await this.disk.mergeBytes());
    this.files = { wantedBytes, logBytes: await this.disk.logBytes() };
  });

  private async look(): Promise<void> {
    const { acceptedBytes } = this;
    const needs = this.needs();
    const space = await this.disk.space();
    this.space = { ...space, reservedBytes: this.disk.reservedBytes, ...needs };
    this.acceptedBytes -= acceptedBytes;
    this.judge();
  }

  /** What starts, flushes and compactions need. */
  private get keptBytes(): number {
    const { flushBytes, leaseBytes } = this.space;
    return Math.max(this.files.wantedBytes, limits.diskReserveBytesMin + flushBytes + leaseBytes);
  }

  /** The free space if all that is kept were in the reserve. */
  private get roomBytes(): number {
    return this.space.freeBytes + this.space.reservedBytes - this.keptBytes;
  }

  private judge(): void {
    const { freeBytes, totalBytes, reservedBytes } = this.space;
    const { logBytes } = this.files;
    const marginBytes = marginOf(totalBytes);
    const roomBytes = this.roomBytes - this.acceptedBytes;
    this.logIsLarge = logBytes > limits.walSegmentBytes && roomBytes < logBytes;
    const wasShort = this.reason !== undefined;
    const isShort = roomBytes < (wasShort ? 2 * marginBytes : marginBytes);
    this.reason = isShort ? shortageText(freeBytes + reservedBytes, this.keptBytes + marginBytes) : undefined;
    if (isShort === wasShort) return;
    const fields = { "free-bytes": freeBytes, "reserve-bytes": reservedBytes, "disk-bytes": totalBytes };
    if (isShort) this.logger.warn(caller, "the disk is nearly full; refusing requests that add data", fields);
    else this.logger.info(caller, "the disk has free space again; accepting requests that add data", fields);
  }

  /** False if the reserve is as large as it can be. */
  private async growReserve(): Promise<boolean> {
    const { freeBytes, totalBytes, reservedBytes } = this.space;
    // The least reserve is made at once and takes all that is left, because another program may fill the disk.
    const urgentBytes = Math.min(limits.diskReserveBytesMin - reservedBytes, freeBytes);
    const spareBytes = freeBytes - marginOf(totalBytes) / 2;
    const missingBytes = this.files.wantedBytes - reservedBytes;
    const stepBytes = Math.min(missingBytes, spareBytes, limits.diskReserveStepBytes);
    const bytes = Math.floor(Math.max(urgentBytes, stepBytes));
    if (bytes < mib) return false;
    try {
      await this.disk.reserve(bytes);
    } catch (error) {
      this.logger.warn(caller, "failed to reserve disk space", { error });
    }
    return true;
  }
}

function shortageText(leftBytes: number, keptBytes: number): string {
  const [left, kept] = [leftBytes, keptBytes].map((bytes) => Math.floor(bytes / mib));
  return `the disk of the data directory is nearly full: ${left} MiB are left, and ${kept} MiB are kept for starts and compactions`;
}

function marginOf(totalBytes: number): number {
  const { diskMarginBytesMin, diskMarginBytesMax } = limits;
  return Math.min(Math.max(totalBytes * marginPart, diskMarginBytesMin), diskMarginBytesMax);
}
