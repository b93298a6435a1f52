/**
 * Foresees a full disk (ports/disk-headroom.ts). The disk of a member is divided like this:
 *
 *   data | free for clients | margin | reserve: to lend | reserve: for the next start
 *
 * The reserve is a file whose space is allocated, so that no other program can take it. It is as large as what the store may write
 * before it frees anything. A write borrows only what the disk lacks for it, and the reserve takes back what is left right afterwards,
 * because another program may take every free byte. Only a start gets the last share: LevelDB then turns its log into a table.
 *
 * Clients can add no data once the margin is touched, and can again when twice the margin is free. If a flush after the end of all
 * leases would need more than the reserve, because the store lags or has many leased keys, the margin begins that much earlier.
 * A follower takes entries for half of the margin. Deletes may take the margin, and most of what the reserve can lend.
 *
 * The disk may hang, so it is measured in the background, and requests are judged by the last measurement less what was accepted since.
 * That is the worst case, so it only makes requests wait. So does a margin that the next flush and log compaction will free again.
 */

import { InOrder } from "../base/async/in-order.js";
import { oneAtATime } from "../base/async/one-at-a-time.js";
import { limits } from "../base/limits.js";
import type { Logger } from "../base/logger.js";
import { copiesWritten, type DiskHeadroom, type FlushNeeds } from "../core/ports/disk-headroom.js";
import type { ReserveDisk } from "./disk-space.js";
import { DiskWaits } from "./disk-waits.js";
import { isDiskFull } from "./write-with-reserve.js";

const caller = "storage/disk-headroom";
const mib = 1024 * 1024;
/** What a start or a compaction writes besides data: LevelDB's list of tables, a few records, and entries of the Raft log. */
const recordBytes = mib;
/** Added to each loan: a file system allocates whole blocks, and the Raft log may grow by a step meanwhile. */
const slackBytes = 2 * limits.walFillBytes;
/** The margin is this part of the disk, within limits. */
const marginPart = 1 / 16;
/** This much free space is more than a reserve and a margin can need together. */
const plentyBytes = limits.diskReserveBytesMin + limits.diskMergeBytesMax + 2 * limits.diskMarginBytesMax;
/** Between two flushes, a check looks at the files only if the free space has changed by this part of what is left. */
const changedPart = 1 / 8;
/** Checks for which requests wait in the margin: 3 s. A flush and a log compaction begin within 2 s, and a request times out after 7 s. */
const settleChecksMax = 6;
const blockedText = "the disk of the data directory or of the log is full, and writes wait for it";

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
  private needs = (): FlushNeeds => ({ flushBytes: 0, leaseBytes: 0 });
  /** `wantedBytes` is the size that the reserve should have. */
  private files = { wantedBytes: limits.diskReserveBytesMin, logBytes: 0, levelLogBytes: 0, tableBytes: 0 };
  /** What clients will write for the requests that were accepted since the last measurement began. */
  private acceptedBytes = 0;
  /** `runningBytes`: what the writes under way need. `owedBytes`: what the reserve has lent and not got back. */
  private readonly loans = { runningBytes: 0, owedBytes: 0 };
  private readonly waits: DiskWaits;
  private checksInMargin = 0;
  private readonly shortageListeners = new Set<() => void>();
  /** The free space at the last check; undefined if the reserve may still grow. */
  private settledBytes: number | undefined;
  /** A write of the store has ended since a check last began to measure its files. */
  private hasWritten = false;
  /** Changes of the reserve and measurements of the free space run one after the other, so that they add up. */
  private readonly tasks = new InOrder();

  constructor(
    private readonly disk: ReserveDisk,
    private readonly logger: Logger,
  ) {
    this.waits = new DiskWaits(logger);
  }

  /** Makes the least reserve. To be called before the member serves clients, because the start may have used it. */
  prepare(): Promise<void> {
    this.waits.start();
    return this.check();
  }

  /** Writes wait no longer, so that the member can stop. */
  stop(): void {
    this.waits.stop();
  }

  /** Measures the disk, and lets the reserve grow. To be called now and then. */
  readonly check = oneAtATime(async () => {
    this.checksInMargin++;
    if (!(await this.isAsBefore())) await this.measureAndGrow();
    if (this.refusal !== undefined) for (const listener of this.shortageListeners) listener();
    this.waits.retry();
  });

  onShortage(listener: () => void): () => void {
    this.shortageListeners.add(listener);
    return () => this.shortageListeners.delete(listener);
  }

  private async measureAndGrow(): Promise<void> {
    this.settledBytes = undefined;
    this.hasWritten = false;
    await this.measureFiles();
    await this.tasks.run(async () => {
      await this.look();
      if (this.loans.runningBytes > 0) return;
      if ((await this.refillReserve()) || (await this.resizeReserve())) await this.look();
      else if (this.reason === undefined) this.settledBytes = this.space.freeBytes;
    });
  }

  /** True if the store has written nothing since the last check, and the log and other programs little. */
  private async isAsBefore(): Promise<boolean> {
    if (this.hasWritten || this.settledBytes === undefined) return false;
    await this.measureSpace();
    const changedBytes = Math.abs(this.space.freeBytes - (this.settledBytes ?? Number.NaN));
    return changedBytes < (this.roomBytes - marginOf(this.space.totalBytes)) * changedPart;
  }

  shortage(bytes: number): string | undefined {
    const diskBytes = copiesWritten * bytes;
    if (this.reason === undefined && diskBytes > this.roomBytes) this.judge(diskBytes);
    return this.refusal;
  }

  admit(bytes: number, unappliedBytes: number): boolean {
    // While there is a shortage, only `check` measures: refused requests must cost little.
    if (this.shortage(bytes) !== undefined) return false;
    const diskBytes = copiesWritten * bytes;
    // A measurement does not show what is still on its way to the disk.
    const leftBytes = this.clientRoomBytes - copiesWritten * unappliedBytes;
    // One request may reach into the margin, so that a measurement finds a shortage in the end.
    const fits = leftBytes > 0 && diskBytes <= leftBytes + marginOf(this.space.totalBytes);
    if (fits) this.acceptedBytes += diskBytes;
    // Early enough that the next measurement comes before the rest is used up.
    if (this.acceptedBytes + diskBytes > leftBytes) void this.measureSpace();
    return fits;
  }

  get clientRoomBytes(): number {
    if (this.refusal !== undefined) return 0;
    // Other members take 0 for a shortage.
    return this.roomBytes - marginOf(this.space.totalBytes) - this.unmeasuredBytes || 1;
  }

  get isBlocked(): boolean {
    return this.waits.isBlocked;
  }

  private get refusal(): string | undefined {
    return this.isBlocked ? blockedText : this.reason;
  }

  admitEntries(bytes: number, reserve: "kept" | "used"): boolean {
    const isInMargin = this.roomBytes - this.acceptedBytes >= marginOf(this.space.totalBytes) / 2;
    const fits = (isInMargin || reserve === "used") && copiesWritten * bytes <= this.deleteRoomBytes;
    if (fits) this.acceptedBytes += copiesWritten * bytes;
    if (this.acceptedBytes > this.clientRoomBytes) void this.measureSpace();
    return fits;
  }

  keepRoomFor(needs: () => FlushNeeds): void {
    this.needs = needs;
  }

  get deleteRoomBytes(): number {
    const dueBytes = this.space.flushBytes + this.unmeasuredBytes;
    // The compaction must be recorded afterwards, and LevelDB may turn its log into a table for that.
    return this.usableBytes - dueBytes - recordBytes - this.files.levelLogBytes;
  }

  countDelete(bytes: number): void {
    this.acceptedBytes += bytes;
  }

  async measure(): Promise<void> {
    await this.measureSpace();
    // Usually there is enough, however large the store is.
    if (this.reason === undefined && this.space.freeBytes >= plentyBytes) return;
    await this.measureFiles();
    await this.measureSpace();
  }

  async lend<Result>(bytes: number | "merge", write: () => Promise<Result>): Promise<Result> {
    const work = () =>
      write().finally(() => {
        this.hasWritten = true;
      });
    if (this.space.storeFreeBytes >= plentyBytes + (bytes === "merge" ? 0 : bytes)) return work();
    await (bytes === "merge" ? this.measure() : this.measureSpace());
    // Of a merge, only the table for the log is certain. A batch adds its size to the share of the next start.
    while (!this.fits(bytes === "merge" ? this.files.levelLogBytes : 2 * bytes, "used"))
      if (!(await this.waits.wait())) break;
    const { loans, files } = this;
    const loanBytes = slackBytes + (bytes === "merge" ? files.levelLogBytes + files.tableBytes : bytes);
    loans.runningBytes += loanBytes;
    try {
      await this.tasks.run(() =>
        this.release(loans.runningBytes - this.space.storeFreeBytes, this.startBytes),
      );
      return await work();
    } finally {
      loans.runningBytes -= loanBytes;
      if (loans.owedBytes > 0) await this.tasks.run(() => this.takeBack());
    }
  }

  fits(bytes: number, reserve: "kept" | "used"): boolean {
    if (reserve === "kept") return this.space.storeFreeBytes >= limits.diskReserveBytesMin + bytes;
    return this.usableBytes >= bytes;
  }

  get isTight(): boolean {
    const { storeFreeBytes, reservedBytes, totalBytes } = this.space;
    const clientsNeedBytes = this.keptBytes + 2 * marginOf(totalBytes) - reservedBytes;
    return storeFreeBytes < Math.max(this.files.wantedBytes, clientsNeedBytes);
  }

  async giveUp(bytes: number, error?: unknown): Promise<boolean> {
    this.waits.noteFailure();
    const isFreed = await this.tasks.run(async () => {
      if (this.waits.isStarting) return this.release(bytes + this.files.levelLogBytes + slackBytes, 0);
      await this.look();
      // Less than the write needs would only go to the program that fills the disk.
      return this.fits(bytes, "used") && this.release(bytes + slackBytes, this.startBytes);
    });
    return isFreed || this.waits.wait(error);
  }

  /** Frees up to `bytes` of the reserve, and leaves it `leftBytes`. False if nothing was freed. */
  private async release(bytes: number, leftBytes: number): Promise<boolean> {
    const { reservedBytes } = this.disk;
    if (bytes <= 0 || reservedBytes <= leftBytes) return false;
    await this.disk.release(Math.min(bytes, reservedBytes - leftBytes));
    this.loans.owedBytes += reservedBytes - this.disk.reservedBytes;
    this.settledBytes = undefined;
    // Clients must not use it up before the next check.
    await this.look();
    return this.disk.reservedBytes < reservedBytes;
  }

  private async takeBack(): Promise<void> {
    await this.look();
    if (this.loans.runningBytes === 0 && (await this.refillReserve())) await this.look();
  }

  private readonly measureSpace = oneAtATime(() => this.tasks.run(() => this.look()));

  /** Takes a look at each file of the store, so the free space does not wait for it. */
  private readonly measureFiles = oneAtATime(async () => {
    const { levelLogBytes, tableBytes, blockFileBytes } = await this.disk.storeSizes();
    const mergeBytes = Math.min(levelLogBytes + tableBytes + blockFileBytes, limits.diskMergeBytesMax);
    const wantedBytes = limits.diskReserveBytesMin + mergeBytes;
    this.files = { wantedBytes, levelLogBytes, tableBytes, logBytes: await this.disk.logBytes() };
  });

  private async look(): Promise<void> {
    const { acceptedBytes } = this;
    const needs = this.needs();
    const space = await this.disk.space();
    this.space = { ...space, reservedBytes: this.disk.reservedBytes, ...needs };
    this.acceptedBytes -= acceptedBytes;
    this.judge();
  }

  /** What was accepted or applied since the measurement. The end of a lease is only applied. */
  private get unmeasuredBytes(): number {
    return Math.max(this.acceptedBytes, this.needs().flushBytes - this.space.flushBytes);
  }

  /** The share of the reserve that only a start gets. */
  private get startBytes(): number {
    return recordBytes + this.files.levelLogBytes;
  }

  /** What the store can write, with all that the reserve can lend. */
  private get usableBytes(): number {
    return this.space.storeFreeBytes + this.space.reservedBytes - this.startBytes;
  }

  /** What starts, flushes and compactions need. */
  private get keptBytes(): number {
    const { flushBytes, leaseBytes } = this.space;
    // LevelDB's log becomes a table in a flush, and the share of the start must stay meanwhile.
    const leastBytes = limits.diskReserveBytesMin + 2 * this.files.levelLogBytes;
    return Math.max(this.files.wantedBytes, leastBytes + flushBytes + leaseBytes);
  }

  /** The free space if all that is kept were in the reserve. */
  private get roomBytes(): number {
    return this.space.freeBytes + this.space.reservedBytes - this.keptBytes;
  }

  /** The room that comes back by itself: a flush leaves one of its two copies, and a log compaction one segment. */
  private get returningBytes(): number {
    const pendingBytes = this.space.flushBytes / 2;
    const canFlush = this.space.freeBytes >= limits.diskReserveBytesMin + pendingBytes;
    if (!canFlush || this.checksInMargin > settleChecksMax) return 0;
    const logBytes = this.logIsLarge ? this.files.logBytes - limits.walSegmentBytes : 0;
    return pendingBytes + Math.max(pendingBytes, logBytes);
  }

  /** `requestBytes`: what one request needs. */
  private judge(requestBytes = 0): void {
    const { freeBytes, totalBytes, reservedBytes } = this.space;
    const { logBytes } = this.files;
    const marginBytes = marginOf(totalBytes);
    const { roomBytes } = this;
    this.logIsLarge = logBytes > limits.walSegmentBytes && roomBytes - this.acceptedBytes < logBytes;
    if (roomBytes >= marginBytes) this.checksInMargin = 0;
    const wasShort = this.reason !== undefined;
    const willPass = roomBytes + this.returningBytes >= Math.max(2 * marginBytes, requestBytes);
    const isShort = wasShort
      ? roomBytes < 2 * marginBytes
      : roomBytes < Math.max(marginBytes, requestBytes) && !willPass;
    this.reason = isShort ? shortageText(freeBytes + reservedBytes, this.keptBytes + marginBytes) : undefined;
    if (isShort === wasShort) return;
    const fields = { "free-bytes": freeBytes, "reserve-bytes": reservedBytes, "disk-bytes": totalBytes };
    if (isShort) this.logger.warn(caller, "the disk is nearly full; refusing requests that add data", fields);
    else this.logger.info(caller, "the disk has free space again; accepting requests that add data", fields);
  }

  /**
   * Makes the least reserve, and takes back what was lent. That may take all that is left, because another program may fill the disk.
   * False if the reserve has not grown.
   */
  private async refillReserve(): Promise<boolean> {
    const { disk, files, loans } = this;
    const { reservedBytes } = disk;
    const leastBytes = limits.diskReserveBytesMin + mib * Math.floor(files.levelLogBytes / mib);
    const targetBytes = Math.min(Math.max(leastBytes, reservedBytes + loans.owedBytes), files.wantedBytes);
    try {
      // Until the system refuses: it shows no free space while only the blocks for root are left.
      for (let bytes = targetBytes - reservedBytes; bytes > 0; bytes -= limits.diskReserveStepBytes)
        await disk.reserve(Math.min(bytes, limits.diskReserveStepBytes));
    } catch (error) {
      if (!isDiskFull(error)) this.logger.warn(caller, "failed to reserve disk space", { error });
    }
    loans.owedBytes = Math.max(0, targetBytes - disk.reservedBytes);
    return disk.reservedBytes > reservedBytes;
  }

  /** Takes a step towards the size that the reserve should have. False if there is none to take. */
  private async resizeReserve(): Promise<boolean> {
    const { freeBytes, totalBytes, reservedBytes } = this.space;
    const missingBytes = this.files.wantedBytes - reservedBytes;
    const stepBytes = limits.diskReserveStepBytes;
    // Clients count on what a store that has shrunk no longer needs.
    if (-missingBytes >= stepBytes && this.isTight && this.reason === undefined) {
      await this.disk.release(-missingBytes);
      return true;
    }
    if (Math.min(missingBytes, freeBytes - marginOf(totalBytes) / 2) < stepBytes) return false;
    try {
      await this.disk.reserve(stepBytes);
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
