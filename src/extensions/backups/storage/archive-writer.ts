/** Writes backups, as immutable objects (object-writer.ts) or as plain files (file-writer.ts). All methods fail with the errors of the store. */
import type { EpochMs, MemberId } from "../../../base/brand.js";
import type { LogSummary, SnapshotSummary } from "./object-names.js";
import type { SegmentHead } from "./segment-format.js";

/** How often a location is used. */
export interface WriteSchedule {
  /** The least time between two writes of the log, unless `writeBytes` wait. */
  readonly writeMs: number;
  readonly writeBytes: number;
  /** The approximate interval at which an idle log records that nothing was written. */
  readonly idleMs: number;
  /** The interval at which a healthy saver checks that its backups still exist. */
  readonly listMs: number;
  /** The first wait before a snapshot that a failure has made necessary. */
  readonly retryMs: number;
}

export interface LogChunk extends LogSummary {
  /** Encoded. */
  readonly batches: readonly Uint8Array[];
}

export interface WriteCost {
  /** The part of the write's time that went to compression and encryption. */
  readonly codecMs: number;
}

export interface LogWriter {
  /** Each chunk continues the one before. `isBehind`: as many entries as it has are waiting after it. */
  write(chunk: LogChunk, backlog: { readonly isBehind: boolean }): Promise<WriteCost>;
  /** Makes the written chunks durable. */
  sync(): Promise<void>;
  /** Also syncs. */
  close(): Promise<void>;
}

export interface ArchiveWriter {
  readonly pace: WriteSchedule;
  /** Returns the name of a new backup; undefined if it is taken. Other clusters have the same member names. */
  reserve(member: string, savedMs: EpochMs, series: string): Promise<string | undefined>;
  /** Returns its path. */
  saveSnapshot(
    backup: string,
    content: AsyncIterable<Uint8Array>,
    summary: Omit<SnapshotSummary, "fingerprint">,
  ): Promise<string>;
  /** Stores the head at once: a restarted member finds its position by it, even if nothing is written until then. */
  openLog(backup: string, head: SegmentHead, writer: MemberId): Promise<LogWriter>;
}
