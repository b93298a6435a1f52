/**
 * Admits the work of clients by measured memory (gauge.ts). Each connection has a rough account. It never decides whether memory
 * is short, only whom to slow down first. The steps, from the mildest:
 *
 * 1. Congested: memory is tight, or many bytes are on their way. Large work needs a reservation (reservations.ts), and long answers are
 *    read from the store as their clients take them.
 * 2. Full: connections that hold much get no further calls and watches. The others are served.
 * 3. Critical: the connections that hold most are closed, and only the newest few of those that come now stay open.
 *
 * Steps 2 and 3 need clients that hold something. Otherwise the memory is the member's own, that of an embedding program, or free
 * pages that malloc keeps, and a refusal would free nothing. Applying a committed entry never asks here.
 */

import { assert } from "../base/assert.js";
import { StoreError } from "../base/etcd/errors.js";
import { memoryShortageText } from "../base/etcd/refusal-texts.js";
import { limits } from "../base/limits.js";
import { setTimeout } from "../base/timers.js";
import { MemoryGauge, type MemorySource, Pressure } from "./gauge.js";
import type { MemoryLimits } from "./port.js";
import { Reservations } from "./reservations.js";

/** `Requests` and `Answers`: their bytes in the transport. `Reads`: sorted lists, and long answers before they are sent. */
export const MemoryUse = {
  Requests: 0,
  Answers: 1,
  Reads: 2,
  Watches: 3,
  Streams: 4,
  Connections: 5,
} as const;
export type MemoryUse = (typeof MemoryUse)[keyof typeof MemoryUse];

/** While large work runs or waits in tight memory, it is measured this often. Nothing tells of garbage, a collection or a freed page. */
const lookIntervalMs = 25;
/** Parts of the limit. Clients that together hold less than the first are not the cause of a shortage. One eviction frees the second. */
const causePart = 1 / 32;
const evictedPart = 1 / 16;
/** While memory is tight, work in progress may take this part of what is left until it is critical. */
const tightSparePart = 1 / 16;

function limitBytesOf({ heapLimitBytes, containerBytes }: MemoryLimits): number {
  return Math.min(heapLimitBytes, containerBytes);
}

/** With more `passingBytes`, large work needs a reservation. */
export function passingBytesMaxOf(memory: MemoryLimits): number {
  return Math.min(limits.passingBytesMax, limitBytesOf(memory) * limits.passingPart);
}

export class MemoryBudget {
  refusals = 0;
  evictions = 0;
  readonly gauge: MemoryGauge;
  readonly reservations: Reservations;
  /** The bytes held for each `MemoryUse`. An event that waits for many watchers counts for each. */
  readonly bytesByUse = new Float64Array(Object.keys(MemoryUse).length);
  /** The part of the answers that waits in streams which their clients have paused. */
  stalledBytes = 0;
  /** What the long keys of watches leave empty in the pages of the heap. */
  watchGapBytes = 0;
  private readonly accounts = new Set<MemoryAccount>();
  /** Opened while the pressure was critical, the oldest first. */
  private readonly late = new Set<MemoryAccount>();
  private isLooking = false;

  constructor(source: MemorySource) {
    this.gauge = new MemoryGauge(source, this);
    const roomBytes = (): number => this.roomBytes;
    this.reservations = new Reservations({
      roomBytes,
      nowMs: source.nowMs,
      began: (bytes) => this.note(bytes),
    });
  }

  get passingBytesMax(): number {
    return passingBytesMaxOf(this.gauge.source);
  }

  get usedBytes(): number {
    return this.bytesByUse.reduce((sum, bytes) => sum + bytes);
  }

  get areClientsTheCause(): boolean {
    return this.usedBytes > limitBytesOf(this.gauge.source) * causePart;
  }

  /** The bytes of the requests and answers that are in flight. */
  get passingBytes(): number {
    const bytes = this.bytesByUse;
    return bytes[MemoryUse.Requests]! + bytes[MemoryUse.Answers]! + bytes[MemoryUse.Reads]!;
  }

  get isCongested(): boolean {
    return this.passingBytes > this.passingBytesMax || this.gauge.pressure !== Pressure.None;
  }

  /** True if the congestion leaves no spare memory for another answer. */
  get isSaturated(): boolean {
    return this.isCongested && this.passingBytes >= this.roomBytes;
  }

  /** Bursts get half of the capacity, so that they alone cause no congestion. */
  get allowsBursts(): boolean {
    return this.passingBytes - this.stalledBytes < this.roomBytes / 2;
  }

  /** True if the requests that have arrived take all spare memory. */
  get isFlooded(): boolean {
    return this.bytesByUse[MemoryUse.Requests]! >= this.spareBytes;
  }

  /** The gauge's pressure, as far as clients cause it. */
  get pressure(): Pressure {
    const { pressure } = this.gauge;
    return pressure <= Pressure.Tight || this.areClientsTheCause ? pressure : Pressure.Tight;
  }

  /** `evict` must close the connection. It is called at most once, and never inside a call of an account. */
  open(evict: (reason: string) => void): MemoryAccount {
    const account = new MemoryAccount(this, evict);
    this.accounts.add(account);
    if (this.pressure < Pressure.Full) this.late.clear();
    else if (this.pressure === Pressure.Critical) this.late.add(account);
    // A probe needs its connection for a moment only.
    const [oldest] = this.late;
    if (this.late.size > limits.lateConnectionsMax) this.evict(oldest!);
    return account;
  }

  /** An account that is never closed. */
  openPermanent(): MemoryAccount {
    return new MemoryAccount(this, () => {});
  }

  /** Measures, closes connections if it must, and passes turns on. */
  look(): void {
    this.gauge.measure();
    this.evictLargest();
    this.reservations.pass();
    this.lookSoon();
  }

  // The methods from here on are for accounts, and `note` for work that has none.

  note(bytes: number): void {
    if (!this.gauge.note(bytes)) return;
    // A timer would wait until all sockets have been read.
    this.evictLargest();
    this.lookSoon();
  }

  lookSoon(): void {
    const isShort = this.gauge.bytesBelow(Pressure.Full) === 0 && this.areClientsTheCause;
    const isBusy = this.gauge.pressure !== Pressure.None && this.passingBytes > limits.largeAccountBytes;
    if (this.isLooking || !(isShort || isBusy || this.reservations.hasWaiting)) return;
    this.isLooking = true;
    setTimeout(() => {
      this.isLooking = false;
      this.look();
    }, lookIntervalMs).unref();
  }

  forget(account: MemoryAccount): void {
    this.accounts.delete(account);
    this.late.delete(account);
  }

  private get roomBytes(): number {
    return Math.min(this.spareBytes, this.passingBytesMax);
  }

  /** The memory that work in progress may take. Memory can stay tight for good, and writes that run one at a time share no sync of the disk. */
  private get spareBytes(): number {
    const { gauge } = this;
    const tightBytes = tightSparePart * gauge.bytesBelow(Pressure.Critical);
    return Math.max(gauge.bytesBelow(Pressure.Tight), tightBytes);
  }

  private evictLargest(): void {
    if (this.pressure !== Pressure.Critical) return;
    const large = [...this.accounts].filter(({ heldBytes }) => heldBytes > limits.largeAccountBytes);
    let leftBytes = limitBytesOf(this.gauge.source) * evictedPart;
    for (const account of large.sort((a, b) => b.heldBytes - a.heldBytes)) {
      if (leftBytes <= 0) return;
      leftBytes -= account.heldBytes;
      this.evict(account);
      this.gauge.doubt();
    }
  }

  private evict(account: MemoryAccount): void {
    this.evictions++;
    account.evict();
  }
}

/** What is held for one connection, roughly. Whatever is counted must be taken off again, also after the connection has closed. */
export class MemoryAccount {
  /** The bytes held for the connection, without its own fixed cost. */
  heldBytes = 0;
  private unsentBytes = 0;
  /** The part of `unsentBytes` that waits in paused streams. */
  private stalledBytes = 0;
  isClosed = false;

  constructor(
    /** Undefined: nothing is counted, and nothing waits. */
    private readonly budget: MemoryBudget | undefined,
    private readonly closeConnection: (reason: string) => void,
  ) {}

  /** True if large work needs a reservation. */
  get isCongested(): boolean {
    return this.budget?.isCongested === true;
  }

  get pressure(): Pressure {
    return this.budget?.pressure ?? Pressure.None;
  }

  get isFlooded(): boolean {
    return this.budget?.isFlooded === true;
  }

  get isSaturated(): boolean {
    return this.budget?.isSaturated === true;
  }

  /** True if a stream may queue as much as its client is ready to receive. */
  get allowsBursts(): boolean {
    return this.budget?.allowsBursts === true;
  }

  /** True if more answers would only wait behind those that the client has yet to read. Nothing waits behind a paused stream. */
  get isBackedUp(): boolean {
    return this.unsentBytes - this.stalledBytes > limits.backedUpBytes && this.isCongested;
  }

  /** True if the connection should get nothing that takes more memory. */
  get isRefused(): boolean {
    const { pressure } = this;
    if (pressure < Pressure.Full) return this.isClosed;
    return (
      this.heldBytes > (pressure === Pressure.Full ? limits.largeAccountBytes : limits.smallAccountBytes)
    );
  }

  /** `bytes` is negative for memory that is free again. */
  count(use: MemoryUse, bytes: number): void {
    const { budget } = this;
    if (budget === undefined) return;
    budget.bytesByUse[use]! += bytes;
    if (use !== MemoryUse.Connections) this.heldBytes += bytes;
    if (use === MemoryUse.Answers) {
      this.unsentBytes += bytes;
      if (this.unsentBytes < this.stalledBytes) this.noteSendable(0);
    }
    assert(this.heldBytes >= 0, "no more memory is freed than was counted");
    if (bytes > 0) budget.note(bytes);
  }

  /** Adds to `MemoryBudget.watchGapBytes`. */
  countGaps(bytes: number): void {
    if (this.budget !== undefined) this.budget.watchGapBytes += bytes;
  }

  /** Only `bytes` of the unsent answers wait for the connection. The others are in paused streams. */
  noteSendable(bytes: number): void {
    if (this.budget === undefined) return;
    assert(bytes <= this.unsentBytes, "what can be sent was counted");
    const stalledBytes = this.unsentBytes - bytes;
    this.budget.stalledBytes += stalledBytes - this.stalledBytes;
    this.stalledBytes = stalledBytes;
  }

  /** Reports work that may have allocated `bytes` and is not counted. That brings the next measurement nearer. */
  note(bytes: number): void {
    this.budget?.note(bytes);
  }

  /** Reserves memory for this account: see `Reservations.take`. */
  reserve(job: object, bytes: number): Promise<void> | undefined {
    const reserved = this.budget?.reservations.take(this, job, bytes);
    if (reserved !== undefined) this.budget!.lookSoon();
    return reserved;
  }

  /** See `Reservations.end`. */
  endReservation(job: object): void {
    this.budget?.reservations.end(job);
  }

  /** Counts a refusal. etcd's clients try again after its status. */
  refusal(): StoreError {
    if (this.budget !== undefined) this.budget.refusals++;
    return new StoreError({ code: "Other", status: "Unavailable", text: this.reason });
  }

  evict(): void {
    const { reason } = this;
    this.close();
    queueMicrotask(() => this.closeConnection(reason));
  }

  close(): void {
    this.isClosed = true;
    this.budget?.forget(this);
  }

  private get reason(): string {
    const mib = (this.heldBytes / 2 ** 20).toFixed(1);
    return `etcdserver: ${memoryShortageText}: this connection holds about ${mib} MiB`;
  }
}

/** A count whose size changes while some work continues. */
export class Tally {
  private bytes = 0;

  constructor(
    private readonly account: MemoryAccount,
    private readonly use: MemoryUse,
  ) {}

  set(bytes: number): void {
    const addedBytes = bytes - this.bytes;
    this.bytes = bytes;
    this.account.count(this.use, addedBytes);
  }
}

/** The account of other members, and of the client's side of a connection. It admits everything. */
export const unlimitedAccount = new MemoryAccount(undefined, () => {});
