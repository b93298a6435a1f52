/**
 * A follower acknowledges entries when its log has them, so the leader's flow control does not see that it applies them too slowly. With
 * too many waiting, it ignores further appends. Raft sends them again, as after any lost message.
 */
import type { Index } from "../../base/brand.js";
import { limits } from "../../base/limits.js";
import type { MemoryShares } from "../../memory/port.js";
import { dataBytes } from "../raft/entry-page.js";
import type { Message } from "../raft/message.js";
import type { RaftLog } from "../raft/raft-log.js";

/** Measuring the backlog takes a pass over its entries, so it is done this often for each bound's worth of new entries. */
const looksPerBound = 16;

export class ApplyBacklog {
  private bytesToLook = 0;

  constructor(
    private readonly log: RaftLog,
    private readonly shares: Pick<MemoryShares, "uncommittedBytesMax">,
  ) {}

  /** Only committed entries count: they can be applied without any further message. */
  admits(message: Message, applied: Index): boolean {
    if (message.type !== "MsgApp" || message.entries.length === 0) return true;
    const { uncommittedBytesMax } = this.shares;
    this.bytesToLook -=
      dataBytes(message.entries) + message.entries.length * limits.unsyncedEntryOverheadBytes;
    if (this.bytesToLook > 0) return true;
    const { memory, committed } = this.log;
    // While a snapshot is installed, the log begins after it.
    const after = Math.max(applied, memory.firstIndex() - 1);
    if (memory.memoryBytes(after, committed) > uncommittedBytesMax) return false;
    this.bytesToLook = uncommittedBytesMax / looksPerBound;
    return true;
  }
}
