/**
 * Foresees a full disk (ports/disk-headroom.ts). The disk of a member is divided like this:
 *
 *   data | free for clients | margin | reserve
 *
 * The reserve is a file whose space is allocated, so that no other program can take it. It is as large as what a compaction
 * may need at once: LevelDB writes merged tables before it deletes the old ones. A start, a flush, a compaction and the Raft
 * log get this space when the rest does not suffice. The file grows again when they are done and there is free space.
 *
 * Clients can add no data once the margin is touched, and can again when twice the margin is free.
 */
import { limits } from "../base/limits.js";
import type { Logger } from "../base/logger.js";
import type { DiskHeadroom } from "../core/ports/disk-headroom.js";
import type { Space } from "./disk-space.js";

/** The files that matter here (reserve-file.ts). Tests use a simulated disk. */
export interface ReserveDisk {
  space(): Space;
  readonly reservedBytes: number;
  /** Adds to the reserve. Throws if the system refuses. */
  reserve(bytes: number): void;
  /** Frees so much of the reserve, from its end. */
  release(bytes: number): void;
  /** Bytes that a compaction may write before it frees any: at most limits.diskMergeBytesMax. */
  mergeBytes(): number;
  logBytes(): number;
}

interface Measured extends Space {
  /** The size that the reserve should have. */
  readonly wantedBytes: number;
}

const caller = "storage/disk-headroom";
const mib = 1024 * 1024;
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
  /** Bytes that clients can add before the next look at the disk. The first request causes one. */
  private leftBytes = -1;
  private loans = 0;
  private checksToRest = 0;
  /** The free space at the last check; undefined if the member has written since, or the reserve may still grow. */
  private settledBytes: number | undefined;

  constructor(
    private readonly disk: ReserveDisk,
    private readonly logger: Logger,
  ) {}

  /** Makes the least reserve at once. To be called before the member serves clients, because the start may have used it. */
  prepare(): void {
    this.checksToRest = 0;
    this.check();
  }

  /** Looks at the disk, and lets the reserve grow. To be called now and then. */
  check(): void {
    if (this.isAsBefore()) return;
    const measured = this.look();
    if (--this.checksToRest >= 0 || this.loans > 0) return;
    const isComplete = !this.growReserve(measured);
    if (isComplete && this.reason === undefined) this.settledBytes = measured.freeBytes;
  }

  /** True if the member has written nothing since the last check, and other programs little. */
  private isAsBefore(): boolean {
    if (this.settledBytes === undefined) return false;
    return Math.abs(this.disk.space().freeBytes - this.settledBytes) < this.leftBytes * changedPart;
  }

  shortage(bytes: number): string | undefined {
    this.settledBytes = undefined;
    const writtenBytes = copiesWritten * bytes;
    // While there is a shortage, only `check` looks: refused requests must cost little.
    if (writtenBytes > this.leftBytes && this.reason === undefined) this.look(writtenBytes);
    this.leftBytes -= writtenBytes;
    return this.reason;
  }

  async lend<Result>(work: () => Promise<Result>): Promise<Result> {
    this.loans++;
    this.settledBytes = undefined;
    // Usually there is enough, however large the store is.
    if (this.reason !== undefined || this.disk.space().freeBytes < plentyBytes) {
      const { freeBytes, wantedBytes } = this.look();
      if (this.disk.reservedBytes > 0 && freeBytes < wantedBytes) this.release(this.disk.reservedBytes);
    }
    try {
      return await work();
    } finally {
      this.loans--;
    }
  }

  fits(bytes: number, reserve: "kept" | "used"): boolean {
    const { freeBytes } = this.disk.space();
    if (reserve === "kept") return freeBytes >= limits.diskReserveBytesMin + bytes;
    return freeBytes + this.disk.reservedBytes >= mib + bytes;
  }

  get isTight(): boolean {
    return this.disk.space().freeBytes < this.wantedBytes();
  }

  giveUp(): boolean {
    const { reservedBytes } = this.disk;
    if (reservedBytes === 0) return false;
    this.release(Math.max(Math.ceil(reservedBytes * givenPart), mib));
    const fields = { "reserve-bytes": this.disk.reservedBytes };
    this.logger.warn(caller, "the disk is full; a part of the reserve was freed for a write", fields);
    // Clients must not use it up before the next check.
    this.look();
    return this.disk.reservedBytes < reservedBytes;
  }

  private release(bytes: number): void {
    this.disk.release(bytes);
    this.settledBytes = undefined;
    this.checksToRest = restChecks;
  }

  /** `writtenBytes` are about to be written. Returns what it measured, because that takes a look at each file of the store. */
  private look(writtenBytes = 0): Measured {
    const { disk } = this;
    const { freeBytes, totalBytes } = disk.space();
    const marginBytes = marginOf(totalBytes);
    const wantedBytes = this.wantedBytes();
    const roomBytes = freeBytes + disk.reservedBytes - wantedBytes - writtenBytes;
    const logBytes = disk.logBytes();
    this.logIsLarge = logBytes > limits.walSegmentBytes && roomBytes < logBytes;
    const wasShort = this.reason !== undefined;
    const isShort = roomBytes < (wasShort ? 2 * marginBytes : marginBytes);
    this.leftBytes = roomBytes + writtenBytes - marginBytes;
    this.reason = isShort
      ? shortageText(freeBytes + disk.reservedBytes, wantedBytes + marginBytes)
      : undefined;
    const measured = { freeBytes, totalBytes, wantedBytes };
    if (isShort === wasShort) return measured;
    const fields = { "free-bytes": freeBytes, "reserve-bytes": disk.reservedBytes, "disk-bytes": totalBytes };
    if (isShort) this.logger.warn(caller, "the disk is nearly full; refusing requests that add data", fields);
    else this.logger.info(caller, "the disk has free space again; accepting requests that add data", fields);
    return measured;
  }

  /** False if the reserve is as large as it can be. */
  private growReserve({ freeBytes, totalBytes, wantedBytes }: Measured): boolean {
    const { disk } = this;
    // The least reserve is made at once and takes all that is left, because another program may fill the disk.
    const urgentBytes = Math.min(limits.diskReserveBytesMin - disk.reservedBytes, freeBytes);
    const spareBytes = freeBytes - marginOf(totalBytes) / 2;
    const missingBytes = wantedBytes - disk.reservedBytes;
    const stepBytes = Math.min(missingBytes, spareBytes, limits.diskReserveStepBytes);
    const bytes = Math.floor(Math.max(urgentBytes, stepBytes));
    if (bytes < mib) return false;
    try {
      disk.reserve(bytes);
    } catch (error) {
      this.logger.warn(caller, "failed to reserve disk space", { error });
    }
    return true;
  }

  private wantedBytes(): number {
    return limits.diskReserveBytesMin + this.disk.mergeBytes();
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
