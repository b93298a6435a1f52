/** Lets one writer run at a time, in the order of the calls. After a failed write no writer runs again. */

import { InOrder } from "../../base/async/in-order.js";
import { storeError } from "../../base/etcd/errors.js";

export class WriterLock {
  private readonly writers = new InOrder();
  private failure: unknown;

  /**
   * Runs `task` after all earlier ones. Rejects with the first failure if a write failed before, or with Stopped
   * after `stop`.
   */
  run<Result>(task: () => Promise<Result>): Promise<Result> {
    return this.writers.run(() => {
      this.check();
      return task();
    });
  }

  /** Runs `task` like `run`. After a failure of `task` no other runs, because neither LevelDB nor the page cache can be trusted. */
  write<Result>(task: () => Promise<Result>): Promise<Result> {
    return this.run(async () => {
      try {
        return await task();
      } catch (error) {
        this.failure ??= error;
        throw error;
      }
    });
  }

  /** Throws the failure that made the store unusable, if there was one. */
  check(): void {
    if (this.failure !== undefined) throw this.failure;
  }

  /** True once no writer runs any more. */
  get isStopped(): boolean {
    return this.failure !== undefined;
  }

  /** Refuses new writers, and resolves when the running one has ended. */
  async stop(): Promise<void> {
    this.failure ??= storeError("Stopped");
    await this.writers.idle;
  }
}
