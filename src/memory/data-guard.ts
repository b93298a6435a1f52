/**
 * Gives `hasRoom` (data-limit.ts) the figures of the process, and explains the refusals of one member.
 *
 * The data is counted for each request. The rest comes from the gauge, and contains garbage. So it may refuse something only after a
 * collection has confirmed it.
 */
import { limits, usableContainerPart } from "../base/limits.js";
import type { Logger } from "../base/logger.js";
import { type MemoryBudget, MemoryUse } from "./budget.js";
import {
  type CountedData,
  type DataKind,
  hasRoom,
  type MeasuredRest,
  passingShortage,
} from "./data-limit.js";
import type { MemoryReadings, ProcessOwner } from "./readings.js";

const caller = "server/heap";
const mib = 1024 * 1024;
const noRest: MeasuredRest = { residentBytes: Number.NEGATIVE_INFINITY, heapBytes: Number.NEGATIVE_INFINITY };

export interface DataSizes extends CountedData {
  readonly keys: number;
  /** The size of all revisions, on disk or on their way there. */
  readonly storedBytes: number;
  /** The cache is emptied before memory runs out. */
  readonly cachedBytes: number;
}

interface MeasuredMemory {
  readonly readings: Omit<MemoryReadings, "refresh" | "heapBytes" | "residentBytes">;
  readonly budget: MemoryBudget;
  dataSizes(): DataSizes;
}

export class DataGuard {
  private readonly refused = new Set<DataKind>();
  /** The lowest since the last collection. */
  private confirmed = noRest;

  constructor(
    private readonly owner: ProcessOwner,
    private readonly memory: MeasuredMemory,
    private readonly logger: Pick<Logger, "info" | "warn">,
  ) {}

  /** The reason why more data of this kind does not fit into memory; undefined if it fits. */
  shortage(kind: DataKind): string | undefined {
    const data = this.memory.dataSizes();
    const isRefused = !this.admits(kind, data);
    if (isRefused !== this.refused.has(kind)) this.noteChange(kind, data);
    if (isRefused) return this.reason(kind, data);
    return this.memory.budget.gauge.isContainerCritical ? this.containerShortage(kind, data) : undefined;
  }

  private get isBusy(): boolean {
    return this.memory.budget.passingBytes > limits.largeAccountBytes;
  }

  /** Large calls can take many times their bytes, and end by themselves. The reserve is for them, but a program may have taken it. */
  private get isMeasurable(): boolean {
    return !this.isBusy || this.owner === "program";
  }

  private readonly noteCollected = (): void => {
    if (this.isMeasurable) this.confirmed = this.restBeside(this.memory.dataSizes());
  };

  private admits(kind: DataKind, data: DataSizes): boolean {
    const { readings, budget } = this.memory;
    const wasRefused = this.refused.has(kind);
    const rest = this.restBeside(data);
    this.confirmed = {
      residentBytes: Math.min(rest.residentBytes, this.confirmed.residentBytes),
      heapBytes: Math.min(rest.heapBytes, this.confirmed.heapBytes),
    };
    if (hasRoom(kind, wasRefused, data, rest, readings)) return true;
    if (!hasRoom(kind, wasRefused, data, noRest, readings)) return false;
    if (this.isMeasurable) budget.gauge.confirm(this.noteCollected);
    return hasRoom(kind, wasRefused, data, this.confirmed, readings);
  }

  /**
   * The memory in use beside the data. What clients hold does not count: their connections are refused instead, or the watches of one would
   * stop the writes of all.
   */
  private restBeside({ keyBytes, recordBytes, cachedBytes }: DataSizes): MeasuredRest {
    const { gauge, bytesByUse } = this.memory.budget;
    const clientBytes =
      bytesByUse[MemoryUse.Watches]! + bytesByUse[MemoryUse.Streams]! + bytesByUse[MemoryUse.Connections]!;
    return {
      residentBytes: gauge.residentBytes - keyBytes - recordBytes - clientBytes - cachedBytes,
      heapBytes: gauge.heapBytes - recordBytes - clientBytes,
    };
  }

  private containerShortage(kind: DataKind, data: DataSizes): string | undefined {
    const { budget, readings } = this.memory;
    const { gauge } = budget;
    // No timer measures memory that clients do not hold, and refused requests may be too small to cause a measurement.
    gauge.measure();
    // While clients hold the memory, their connections are closed instead.
    if (!gauge.isContainerCritical || budget.areClientsTheCause) return undefined;
    if (this.owner === "member" || this.isBusy) return passingShortage;
    // A program may fill its container by itself. Its member accepts data while all that it has is tiny, or would fit once more.
    const freeBytes = usableContainerPart * readings.availableBytes - gauge.residentBytes;
    const ownBytes = data.storedBytes + data.deletionBytes + data.recordBytes;
    return ownBytes < Math.max(freeBytes, mib) ? undefined : this.reason(kind, data);
  }

  private reason(kind: DataKind, { keys, keyBytes, recordBytes }: DataSizes): string {
    const { plannedBytes, systemBytes, heapLimitBytes } = this.memory.readings;
    const free =
      recordBytes > keyBytes ? "revoke leases or delete users and roles" : "delete keys and compact";
    // bin/limit-heap rounds down to whole megabytes.
    const isSizedByHeap = plannedBytes + 3 * mib < systemBytes;
    const add = `give ${this.owner === "member" ? "all members" : "the program"} more memory`;
    const flag = isSizedByHeap ? ` (--max-old-space-size is ${Math.round(heapLimitBytes / mib)})` : "";
    return `${fullText(kind)}: ${keys} keys; ${free}, or ${add}${flag}`;
  }

  private noteChange(kind: DataKind, { keys, keyBytes, recordBytes }: DataSizes): void {
    const { readings, budget } = this.memory;
    const hasEnded = this.refused.delete(kind);
    if (!hasEnded) this.refused.add(kind);
    const fields = {
      keys,
      "keys-mib": Math.round(keyBytes / mib),
      "records-mib": Math.round(recordBytes / mib),
      "memory-mib": Math.round(budget.gauge.residentBytes / mib),
      "memory-limit-mib": Math.round(readings.containerBytes / mib),
      "heap-mib": Math.round(budget.gauge.heapBytes / mib),
      "heap-limit-mib": Math.round(readings.heapLimitBytes / mib),
    };
    if (hasEnded)
      this.logger.info(caller, `there is free memory again; accepting ${refusedTexts[kind]}`, fields);
    else this.logger.warn(caller, `${fullText(kind)}; refusing ${refusedTexts[kind]}`, fields);
  }
}

const refusedTexts: Readonly<Record<DataKind, string>> = {
  manyRecords: "connections that add many",
  auth: "new users and roles",
  records: "new leases",
  keys: "requests that add data",
};

function fullText(kind: DataKind): string {
  return `the memory for ${kind === "keys" ? "keys" : "leases, users and roles"} is nearly full`;
}
