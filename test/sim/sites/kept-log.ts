/** What a standby keeps of the log of the primary during a full resync. It does not survive a crash. */
import { copyBytes } from "../../../src/base/bytes.js";
import type { KeptLog } from "../../../src/extensions/standby/ports.js";

export class SimulatedKeptLog implements KeptLog {
  private readonly kept: Uint8Array[] = [];
  private readTo = 0;

  async append(parts: readonly Uint8Array[]): Promise<void> {
    this.kept.push(...parts.map(copyBytes));
  }

  async *parts(): AsyncGenerator<Uint8Array> {
    while (this.readTo < this.kept.length) yield this.kept[this.readTo++]!;
  }

  async [Symbol.asyncDispose](): Promise<void> {}
}
