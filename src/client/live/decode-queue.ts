/** Keeps the changes of a live copy in their order while an async decoder works. With a sync decoder, nothing ever waits here. */
import { eitherSignal } from "../../base/async/on-abort.js";
import { pause } from "../../base/timers.js";
import { canceledBy, GrpcCode, unsentError } from "../errors.js";

export class DecodeQueue {
  /** Resolves when the newest step is done. Undefined if all are. */
  private last: Promise<void> | undefined;
  /** Size of the changes that wait behind the step that runs. */
  waitingBytes = 0;

  get isIdle(): boolean {
    return this.last === undefined;
  }

  /** Runs `step` after the earlier ones, and at once if there are none. It must not fail. */
  add(bytes: number, step: () => Promise<void> | undefined): void {
    const running = this.last === undefined ? step() : this.after(this.last, bytes, step);
    if (running === undefined) return;
    const last = running.then(() => {
      if (this.last === last) this.last = undefined;
    });
    this.last = last;
  }

  /** Resolves when the steps that were added before the call are done. Errors: `QuorateClientError` Canceled, DeadlineExceeded. */
  async done(timeoutMs: number, signal: AbortSignal | undefined): Promise<void> {
    if (this.last === undefined) return;
    const finished = new AbortController();
    void this.last.then(() => finished.abort());
    await pause(timeoutMs, eitherSignal(finished.signal, signal));
    if (finished.signal.aborted) return;
    if (signal?.aborted === true) throw canceledBy(signal);
    throw unsentError(GrpcCode.DeadlineExceeded, "the values of the live copy were not decoded in time");
  }

  private async after(
    earlier: Promise<void>,
    bytes: number,
    step: () => Promise<void> | undefined,
  ): Promise<void> {
    this.waitingBytes += bytes;
    await earlier;
    this.waitingBytes -= bytes;
    await step();
  }
}
