/** Runs actions one after the other that would disturb each other. */
export class Turns {
  private latest: Promise<unknown> = Promise.resolve();

  /** Calls `action` when all earlier ones are over, also those that failed. */
  take<Result>(action: () => Promise<Result>): Promise<Result> {
    const done = this.latest.then(action);
    this.latest = done.catch(() => undefined);
    return done;
  }
}
