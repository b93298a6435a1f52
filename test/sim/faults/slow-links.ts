/** Links with little bandwidth. Append messages wait for their turn. The others pass, as heartbeats have a connection of their own. */
import type { MemberId } from "../../../src/base/brand.js";
import { typeNumbers } from "../../../src/core/raft/message.js";

interface SlowLink {
  readonly bytesPerSecond: number;
  readonly untilUs: number;
  /** When all that waits has been transferred. */
  freeUs: number;
}

export class SlowLinks {
  private readonly links = new Map<MemberId, SlowLink>();

  /** At `untilUs`, the links to `to` are fast again, and all that still waits arrives. */
  limit(to: MemberId, bytesPerSecond: number, untilUs: number): void {
    this.links.set(to, { bytesPerSecond, untilUs, freeUs: 0 });
  }

  /** Returns the messages of `batch` that pass now. Each of the others goes to `later`, with its delay. */
  pass(
    to: MemberId,
    batch: readonly Uint8Array[],
    nowUs: number,
    later: (message: Uint8Array, delayUs: number) => void,
  ): readonly Uint8Array[] {
    const link = this.links.get(to);
    if (link === undefined || link.untilUs <= nowUs) return batch;
    return batch.filter((bytes) => {
      if (bytes[1] !== typeNumbers.MsgApp) return true;
      link.freeUs = Math.max(link.freeUs, nowUs) + (bytes.length / link.bytesPerSecond) * 1e6;
      later(bytes, Math.min(link.freeUs, link.untilUs) - nowUs);
      return false;
    });
  }
}
