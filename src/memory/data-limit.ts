/**
 * Decides whether there is memory for more data. Applying an entry and starting a member cannot refuse anything, so data stops early
 * enough for both, and for deleting all of it at once.
 *
 * Example: Node.js takes 96 MiB of a container of 1 GiB, and the reserve a third of the remainder. That leaves 618 MiB for data: 11 million
 * keys with 27 bytes in the index and 32 for their deletion. Fewer fit only if the measured rest outgrows the reserve.
 */
import { memoryShortageText } from "../base/etcd/refusal-texts.js";
import { pressureParts } from "../base/limits.js";
import { dividedBytesOf } from "./shares.js";

/** The part of the memory that is left for queues, caches, clients and garbage. */
const reservePart = 1 / 3;
/** Data below this part of its limit is not the cause of a shortage, and refusing it would save nothing. */
const negligiblePart = 1 / 8;
/** A refusal ends only this far below its limit, so that it does not come and go with each request. */
const resumePart = 0.95;
/**
 * How much of each limit a kind of data may fill, so that a leak stops before the writes of others do. Records are leases, users and
 * roles. First come those of a connection that keeps adding them, then all users and roles, then all records.
 */
const kindParts = { manyRecords: 0.9, auth: 0.96, records: 0.98, keys: 1 } as const;
export type DataKind = keyof typeof kindParts;

/** The one shortage that ends without a deletion: the data fits, but work in progress fills the container. */
export const passingShortage = `${memoryShortageText}: its container is nearly full`;

export interface CountedData {
  /** The pages of the key index, and the copies that other threads keep. */
  readonly keyBytes: number;
  /** What deleting all keys would add, until it is flushed and compacted. */
  readonly deletionBytes: number;
  /** Records are on the heap, so this is an upper estimate. */
  readonly recordBytes: number;
}

/** What is measured beyond the counted data, without garbage, caches and clients. Negative if the records are estimated too high. */
export interface MeasuredRest {
  readonly residentBytes: number;
  readonly heapBytes: number;
}

/** Repeats fields of readings.ts, which needs Node.js. The pure core compiles this file through port.ts. */
type Limits = Readonly<Record<"plannedBytes" | "containerBytes" | "heapLimitBytes", number>>;

export function dataRoomBytes(containerBytes: number): number {
  return (1 - reservePart) * dividedBytesOf(containerBytes);
}

export function hasRoom(
  kind: DataKind,
  wasRefused: boolean,
  { keyBytes, deletionBytes, recordBytes }: CountedData,
  rest: MeasuredRest,
  { plannedBytes, containerBytes, heapLimitBytes }: Limits,
): boolean {
  const roomBytes = dataRoomBytes(plannedBytes);
  const dataBytes = keyBytes + deletionBytes + recordBytes;
  const isKeys = kind === "keys";
  if ((isKeys ? dataBytes : recordBytes) < negligiblePart * roomBytes) return true;
  // The estimate of records stops records. Against keys, its excess counts only as far as it is measured.
  const excessBytes = isKeys ? Math.max(0, recordBytes - kindParts.manyRecords * roomBytes) : 0;
  const heapBytes = recordBytes + (isKeys ? rest.heapBytes : Math.max(0, rest.heapBytes));
  const [, heapFullPart] = pressureParts.heap;
  const [, , containerCriticalPart] = pressureParts.container;
  const part = kindParts[kind] * (wasRefused ? resumePart : 1);
  return (
    dataBytes - excessBytes <= part * roomBytes &&
    dataBytes + rest.residentBytes <= part * containerCriticalPart * containerBytes &&
    heapBytes <= part * heapFullPart * heapLimitBytes
  );
}
