/** One watch and one copy of a queue's state for all workers of a `WorkQueue`. It runs while any of them has a session. */
import type { QuorateClient } from "../../index.js";
import { follow } from "../follow.js";
import type { JobKeys } from "./job-keys.js";
import { QueueState } from "./queue-state.js";

export interface QueueListener {
  changed(): void;
  failed(error: unknown): void;
}

export class QueueWatch {
  readonly state: QueueState;
  private readonly listeners = new Set<QueueListener>();
  private readonly ending = new AbortController();

  constructor(client: QuorateClient, keys: JobKeys) {
    this.state = new QueueState(keys);
    this.run(client, keys).catch((error: unknown) => {
      this.ending.abort();
      for (const listener of this.listeners) listener.failed(error);
    });
  }

  /** True after an error, and after the last listener has left. */
  get hasEnded(): boolean {
    return this.ending.signal.aborted;
  }

  add(listener: QueueListener): void {
    this.listeners.add(listener);
  }

  remove(listener: QueueListener): void {
    this.listeners.delete(listener);
    if (this.listeners.size > 0) return;
    this.ending.abort();
    this.state.clear();
  }

  private async run(client: QuorateClient, keys: JobKeys): Promise<void> {
    for await (const update of follow(client, keys.state, { prefix: true, signal: this.ending.signal })) {
      this.state.apply(update);
      for (const listener of this.listeners) listener.changed();
    }
  }
}
