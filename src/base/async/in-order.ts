/** Runs tasks one after the other, in the order of the calls. A task that fails does not stop the next. */
export class InOrder {
  /** Resolves when all tasks so far have ended. It holds no result. */
  idle: Promise<void> = Promise.resolve();

  run<Result>(task: () => Promise<Result>): Promise<Result> {
    const result = this.idle.then(task);
    this.idle = result.then(nothing, nothing);
    return result;
  }
}

function nothing(): void {}
