/**
 * Measures how full the process is: V8's heap against its limit, and resident anonymous memory against the limit of the container.
 *
 * A measurement takes some microseconds, so it is not made for each request. Callers `note` the bytes that pass, and the next
 * measurement comes long before that many could fill what was free.
 *
 * Both figures contain garbage. That is reason enough to slow work down, but nothing is refused before a collection has confirmed it.
 */
import { pressureParts, usableContainerPart } from "../base/limits.js";

/** `Tight`: large work needs a reservation. `Full`: large connections are refused. `Critical`: they are closed. */
export const Pressure = { None: 0, Tight: 1, Full: 2, Critical: 3 } as const;
export type Pressure = (typeof Pressure)[keyof typeof Pressure];

export interface MemorySource {
  /** The limit of V8's old generation. */
  readonly heapLimitBytes: number;
  readonly containerBytes: number;
  heapBytes(): number;
  residentBytes(): number;
  /** Frees all garbage, and then calls `done` with the time for which it has paused the process. */
  collect(done: (pauseMs: number) => void): void;
  nowMs(): number;
}

interface Clients {
  /** False if nothing would be refused anyway. Then a full heap is not collected: it may be that of an embedding program. */
  readonly areClientsTheCause: boolean;
}

/** A request can take a hundred times its bytes, and many may be at their beginning. */
const freeBytesPerNoted = 512;
const notedBytesMin = 32 * 1024;
const notedBytesMax = 4 * 1024 * 1024;
/** The rest after a collection, as a multiple of its pause. Only memory that is about to run out (`hasGrown`) cuts it short. */
const confirmingRest = 4;
const repeatingRest = 20;
const repeatingRestMsMin = 500;

/** One of the two figures. */
class Figure {
  bytes = 0;
  /** The lowest since the last collection. */
  private lowestBytes = 0;

  constructor(
    private readonly limitBytes: () => number,
    /** The parts of the limit at which the pressure becomes `Tight`, `Full` and `Critical`. */
    private readonly parts: readonly [number, number, number],
    private readonly usablePart = 1,
  ) {}

  set(bytes: number, isCollected: boolean): void {
    this.bytes = bytes;
    if (isCollected || bytes < this.lowestBytes) this.lowestBytes = bytes;
  }

  get pressure(): Pressure {
    return this.parts.filter((part) => this.bytes >= part * this.limitBytes()).length as Pressure;
  }

  /** True if a third of what the last collection left free is gone. */
  get hasGrown(): boolean {
    const grownBytes = this.bytes - this.lowestBytes;
    const freeBytes = this.usablePart * this.limitBytes() - this.lowestBytes;
    return grownBytes > Math.max(freeBytes / 3, this.limitBytes() / 64);
  }

  bytesBelow(pressure: Exclude<Pressure, 0>): number {
    return Math.max(0, this.parts[pressure - 1]! * this.limitBytes() - this.bytes);
  }
}

export class MemoryGauge {
  /** The pressure at the last measurement. */
  pressure: Pressure = Pressure.None;
  private readonly heap: Figure;
  private readonly resident: Figure;
  private bytesToMeasurement = 0;
  /** What the last collection found. */
  private confirmed: Pressure = Pressure.None;
  private collection = { endedMs: Number.NEGATIVE_INFINITY, pauseMs: 0 };
  private readonly confirming = new Set<() => void>();
  private isCollecting = false;

  constructor(
    readonly source: MemorySource,
    private readonly clients: Clients,
  ) {
    this.heap = new Figure(() => source.heapLimitBytes, pressureParts.heap);
    this.resident = new Figure(() => source.containerBytes, pressureParts.container, usableContainerPart);
  }

  /** Reports that `bytes` were received, or wait to be sent. Returns true if it has measured. */
  note(bytes: number): boolean {
    this.bytesToMeasurement -= bytes;
    if (this.bytesToMeasurement >= 0) return false;
    this.measure();
    return true;
  }

  measure(): void {
    this.read(false);
    if (this.isCollectionDue()) this.collect();
  }

  /** The size of the heap at the last measurement. */
  get heapBytes(): number {
    return this.heap.bytes;
  }

  get residentBytes(): number {
    return this.resident.bytes;
  }

  /** Calls `done` when both figures are free of garbage: after a collection now, or after the next one if the last was too recent. */
  confirm(done: () => void): void {
    this.confirming.add(done);
    if (this.heap.hasGrown || this.hasRested(repeatingRest, repeatingRestMsMin)) this.collect();
  }

  /** Much memory was given up, so only the next collection can show that it is still critical. */
  doubt(): void {
    this.confirmed = Pressure.Full;
    this.pressure = Pressure.Full;
  }

  /** What may be added before the pressure is reached. */
  bytesBelow(pressure: Exclude<Pressure, 0>): number {
    return Math.min(this.heap.bytesBelow(pressure), this.resident.bytesBelow(pressure));
  }

  /** True if the container is about to be exhausted, whoever holds the memory. */
  get isContainerCritical(): boolean {
    return this.confirmed === Pressure.Critical && this.resident.pressure === Pressure.Critical;
  }

  private get measured(): Pressure {
    return Math.max(this.heap.pressure, this.resident.pressure) as Pressure;
  }

  /** Nothing else pauses the process for a collection. */
  private collect(): void {
    if (this.isCollecting) return;
    this.isCollecting = true;
    const before = this.resident.pressure;
    this.source.collect((pauseMs) => {
      this.isCollecting = false;
      this.read(true);
      // The work that has left this garbage continues, and a container that overflows gets no second chance.
      if (before === Pressure.Critical && this.resident.pressure === Pressure.Full)
        this.pressure = Pressure.Critical;
      this.collection = { endedMs: this.source.nowMs(), pauseMs };
      for (const done of this.confirming) done();
      this.confirming.clear();
    });
  }

  private hasRested(pauses: number, msMin = 0): boolean {
    const { endedMs, pauseMs } = this.collection;
    return this.source.nowMs() - endedMs >= Math.max(pauses * pauseMs, msMin);
  }

  private read(isCollected: boolean): void {
    this.heap.set(this.source.heapBytes(), isCollected);
    this.resident.set(this.source.residentBytes(), isCollected);
    const { measured } = this;
    if (isCollected || measured < this.confirmed) this.confirmed = measured;
    this.pressure = Math.min(measured, Math.max(this.confirmed, Pressure.Tight)) as Pressure;
    const bytes = this.bytesBelow(Pressure.Full) / freeBytesPerNoted;
    this.bytesToMeasurement = Math.min(Math.max(bytes, notedBytesMin), notedBytesMax);
  }

  private isCollectionDue(): boolean {
    const { heap, resident, measured, confirmed } = this;
    // V8 does not know the container, and lets dead buffers fill it.
    if (resident.pressure >= Pressure.Tight && resident.hasGrown) return true;
    if (measured < Pressure.Full) return false;
    if (resident.pressure < Pressure.Critical && !this.clients.areClientsTheCause) return false;
    if (measured > confirmed) return heap.hasGrown || this.hasRested(confirmingRest);
    return this.hasRested(repeatingRest, repeatingRestMsMin);
  }
}
