/** Bounds the reads that a store has under way. Reads for an entry or of a single value go before those of ranges. */
import { limits } from "../../../base/limits.js";

/** A list of reads. They start in order. */
interface Job {
  readonly count: number;
  readonly read: (position: number) => Promise<void> | undefined;
  readonly done: () => void;
  started: number;
  ended: number;
}

export class ReadQueue {
  private readonly urgent = new Set<Job>();
  private readonly others = new Set<Job>();
  private running = 0;
  private startedCount = 0;

  /** Calls `read` for each item, and resolves when all have ended. Failures are ignored. */
  run<Item>(
    items: readonly Item[],
    { isUrgent }: { readonly isUrgent: boolean },
    read: (item: Item) => Promise<void> | undefined,
  ): Promise<void> {
    if (items.length === 0) return Promise.resolve();
    return new Promise((done) => {
      const job: Job = { count: items.length, read: (at) => read(items[at]!), done, started: 0, ended: 0 };
      (isUrgent ? this.urgent : this.others).add(job);
      this.startMore();
    });
  }

  private startMore(): void {
    const { urgent, others } = this;
    while (this.running < limits.readsAtOnceMax && urgent.size + others.size > 0) {
      // Scans are never starved.
      const isOthersNext = urgent.size === 0 || (others.size > 0 && ++this.startedCount % 4 === 0);
      const jobs = isOthersNext ? others : urgent;
      const job = jobs.values().next().value!;
      const position = job.started++;
      if (job.started === job.count) jobs.delete(job);
      const reading = job.read(position);
      if (reading === undefined) {
        endRead(job);
        continue;
      }
      this.running++;
      const ended = (): void => {
        this.running--;
        endRead(job);
        this.startMore();
      };
      reading.then(ended, ended);
    }
  }
}

function endRead(job: Job): void {
  if (++job.ended === job.count) job.done();
}
