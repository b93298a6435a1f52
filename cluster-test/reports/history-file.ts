/**
 * The whole history of a run in one file, written as it comes. So it is there after a crash too, and needs no memory. The file
 * is a row of MessagePack objects: a `HistoryHead` and then `HistoryBatch`es.
 */
import { createReadStream, createWriteStream } from "node:fs";
import { pipeline } from "node:stream";
import { finished } from "node:stream/promises";
import { PackrStream, UnpackrStream } from "msgpackr";
import type { Timed } from "../workloads/workload.js";

export interface HistoryHead {
  readonly title: string;
  /** By performance.now, as all times in the file. */
  readonly startedMs: number;
}

/** Operations of one workload, in the order in which each of its clients made them. */
export interface HistoryBatch {
  readonly workload: string;
  /** Its keys begin with this. Later operations of the same workload have another prefix, and other clients. */
  readonly prefix: string;
  /** All operations have ended or were given up by then. */
  readonly notedMs: number;
  readonly operations: readonly Timed[];
}

export interface HistorySink {
  note(batch: HistoryBatch): void;
}

export class HistoryFile implements HistorySink {
  private readonly packer = new PackrStream();
  private readonly file: ReturnType<typeof createWriteStream>;

  constructor(path: string, head: HistoryHead) {
    this.file = this.packer.pipe(createWriteStream(path));
    this.packer.write(head);
  }

  note(batch: HistoryBatch): void {
    this.packer.write(batch);
  }

  async close(): Promise<void> {
    this.packer.end();
    await finished(this.file);
  }
}

/** The head, and then all batches. A file that ends in the middle of a batch, because the run was killed, ends before it. */
export async function* readHistory(path: string): AsyncGenerator<HistoryHead | HistoryBatch> {
  const objects = new UnpackrStream();
  // Its errors end `objects` too, which reports them.
  pipeline(createReadStream(path), objects, () => undefined);
  try {
    yield* objects as AsyncIterable<HistoryHead | HistoryBatch>;
  } catch (error) {
    if ((error as { readonly incomplete?: boolean }).incomplete !== true) throw error;
  }
}
