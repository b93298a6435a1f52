/** What a client has reported about one watch, lease or lock. */
import { EventEmitter, once } from "node:events";
import type { Report } from "./client.js";

export class StreamRecord {
  /** Of the watched key, which has version 1 when the watch starts. */
  version = 1;
  revision = 0;
  isHeld = false;
  /** Why the client no longer has it. */
  loss: string | undefined;
  /** The first event that the client already had, or that is older than the watch. */
  staleEvent: string | undefined;
  private readonly changes = new EventEmitter();

  constructor(reports: AsyncIterable<Report>) {
    void this.read(reports);
  }

  /** Resolves when `isDone` holds, the stream is lost, or `signal` is aborted. */
  async until(isDone: () => boolean, signal: AbortSignal): Promise<void> {
    while (!isDone() && this.loss === undefined && !signal.aborted)
      await once(this.changes, "change", { signal }).catch(() => undefined);
  }

  private async read(reports: AsyncIterable<Report>): Promise<void> {
    try {
      for await (const report of reports) {
        this.note(report);
        this.changes.emit("change");
      }
      this.loss ??= "the client gave it up";
    } catch (error) {
      this.loss ??= (error as Error).message;
    }
    this.changes.emit("change");
  }

  private note({ events = [], revision = 0, held = false, error }: Report): void {
    for (const { version } of events.map(({ pair }) => pair)) {
      const sequence = `version ${version} after ${this.version}`;
      if (version <= this.version) this.staleEvent ??= sequence;
      if (version > this.version + 1) this.loss ??= `events are missing: ${sequence}`;
      this.version = Math.max(this.version, version);
    }
    this.revision = Math.max(this.revision, revision);
    this.isHeld ||= held;
    this.loss ??= error;
  }
}
