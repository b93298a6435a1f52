/** Runs the check of a service again and again, and says whether the service counts as healthy. */
import { pause, setTimeout } from "../../base/timers.js";

export interface CheckOptions {
  /**
   * Resolves if the service is well, and rejects if not. Readers get the entry only while it resolves. Without a
   * check, they get it until `close()`. Whoever may list the service sees the error's message.
   */
  readonly check?: ((signal: AbortSignal) => Promise<unknown>) | undefined;
  /** Time in ms between two checks. Default: 5,000. */
  readonly checkIntervalMs?: number | undefined;
  /** A check that takes longer, in ms, has failed; its signal is aborted. Default: 3,000. */
  readonly checkTimeoutMs?: number | undefined;
  /** A healthy service becomes unhealthy after this many failed checks in a row. Default: 1. */
  readonly checkFailures?: number | undefined;
  /** A service becomes healthy after this many passed checks in a row, also at its start. Default: 1. */
  readonly checkPasses?: number | undefined;
}

const checkIntervalMsDefault = 5_000;
const checkTimeoutMsDefault = 3_000;

export class HealthCheck {
  /** The last failure while the service is unhealthy; undefined while it is healthy. */
  problem: Error | undefined;
  /** The first failure since the service was healthy. It does not change with the output of later checks. */
  cause: Error | undefined;
  /** The last checks in a row whose result contradicts the state. */
  private contrary = 0;

  constructor(
    private readonly options: CheckOptions,
    private readonly closing: AbortSignal,
  ) {
    const { check, checkPasses } = options;
    if (check !== undefined)
      this.problem = new Error(`the check has not passed ${checkPasses} times in a row yet`);
  }

  /** Resolves when `closing` is aborted. */
  async repeat(onResult: () => void): Promise<void> {
    const { check, checkIntervalMs = checkIntervalMsDefault } = this.options;
    while (check !== undefined) {
      await pause(checkIntervalMs, this.closing);
      if (this.closing.aborted) return;
      await this.run();
      onResult();
    }
  }

  async run(): Promise<void> {
    const { checkFailures = 1, checkPasses = 1 } = this.options;
    const failure = await this.failure();
    const isHealthy = this.problem === undefined;
    this.contrary = isHealthy === (failure === undefined) ? 0 : this.contrary + 1;
    const turns = this.contrary >= (isHealthy ? checkFailures : checkPasses);
    if (turns) this.contrary = 0;
    if (!turns && (isHealthy || failure === undefined)) return;
    this.problem = failure;
    this.cause = failure && (this.cause ?? failure);
  }

  private async failure(): Promise<Error | undefined> {
    const { check, checkTimeoutMs = checkTimeoutMsDefault } = this.options;
    if (check === undefined) return undefined;
    const stop = new AbortController();
    const abort = (): void => stop.abort();
    this.closing.addEventListener("abort", abort);
    const timer = setTimeout(abort, checkTimeoutMs);
    // The check may ignore its signal, so the time limit does not depend on it.
    const tooLong = new Promise<never>((_, reject) => {
      const late = new Error(`the check took longer than ${checkTimeoutMs} ms`);
      stop.signal.addEventListener("abort", () => reject(late));
    });
    try {
      await Promise.race([tooLong, check(stop.signal)]);
      return undefined;
    } catch (error) {
      return error instanceof Error ? error : new Error(String(error));
    } finally {
      clearTimeout(timer);
      this.closing.removeEventListener("abort", abort);
    }
  }
}
