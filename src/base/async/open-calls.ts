/** Calls that are under way, for a stop that lets them end first. */
export class OpenCalls {
  /** True once `drain` was called. */
  isDraining = false;
  private readonly open = new Map<Promise<unknown>, (() => void) | undefined>();

  /** Settles as `call` does. `askToEnd` is for a call that would not end by itself. */
  track<Result>(call: Promise<Result>, askToEnd?: () => void): Promise<Result> {
    this.open.set(call, askToEnd);
    return call.finally(() => this.open.delete(call));
  }

  /** Resolves when the calls that are open now have ended, which may be never. */
  async drain(): Promise<void> {
    this.isDraining = true;
    for (const askToEnd of [...this.open.values()]) askToEnd?.();
    await Promise.allSettled(this.open.keys());
  }
}
