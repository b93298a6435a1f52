/**
 * The files that hold large blocks. They are on disk in production (block-directory.ts), and in memory or on a simulated
 * disk in tests. Numbers start at 1. Blocks are only appended, and a file is removed as a whole.
 */

export interface BlockFileSize {
  readonly file: number;
  readonly sizeBytes: number;
}

/** New blocks at the end of a file. */
export interface BlockAppend {
  readonly file: number;
  /** The end of the file; 0 creates it. */
  readonly offset: number;
  /** They must not change before they are written. */
  readonly parts: readonly Uint8Array[];
}

export interface BlockDisk {
  /** All files, in ascending order of their numbers. */
  list(): Promise<readonly BlockFileSize[]>;
  /** The bytes and the names of the files are on stable storage when it resolves. */
  append(writes: readonly BlockAppend[]): Promise<void>;
  /** Returns fewer bytes if the file ends earlier, none if it is missing. The caller may keep them. */
  readSync(file: number, offset: number, length: number): Uint8Array;
  /** Fills `target` while other work continues. Returns the part of it that the file had. */
  read(file: number, offset: number, target: Uint8Array): Promise<Uint8Array>;
  remove(file: number): Promise<void>;
  close(): Promise<void>;
}
