/** A queue of batches that a slow reader has not taken yet. It counts the memory that they use. */

/**
 * A FIFO queue with a head index: `Array.shift` on a long array would cost more than the batches themselves.
 */
export class BatchQueue<Batch> {
  private batches: Batch[] = [];
  private head = 0;
  private sizeBytes = 0;

  /** `sizeOf` returns the memory that a batch uses, in bytes. It must always be the same for a batch. */
  constructor(private readonly sizeOf: (batch: Batch) => number) {}

  get bytes(): number {
    return this.sizeBytes;
  }

  get isEmpty(): boolean {
    return this.head === this.batches.length;
  }

  push(batch: Batch): void {
    this.batches.push(batch);
    this.sizeBytes += this.sizeOf(batch);
  }

  shift(): Batch | undefined {
    const batch = this.batches[this.head];
    if (batch === undefined) return undefined;
    this.head++;
    this.sizeBytes -= this.sizeOf(batch);
    // Compact when half of the slots are empty: on average one move per batch.
    if (this.head * 2 >= this.batches.length) {
      this.batches = this.batches.slice(this.head);
      this.head = 0;
    }
    return batch;
  }

  clear(): void {
    this.batches = [];
    this.head = 0;
    this.sizeBytes = 0;
  }
}
