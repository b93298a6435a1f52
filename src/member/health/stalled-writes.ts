/**
 * Notices that writes wait, whatever the cause: the log has entries or puts are held, and nothing was applied for as long as a request may take.
 * The health detector compares a member with the others, so it misses a single member, and what a majority suffers from.
 */
import type { Index } from "../../base/brand.js";
import { noMember } from "../../core/raft/message.js";
import type { PartContext } from "../context.js";
import type { Settings } from "../settings.js";
import type { QuorumSpace } from "../space/quorum-space.js";
import type { StoreKeeper } from "../store/store-keeper.js";

const caller = "member/health";

export class StalledWrites {
  /** Undefined while writes complete, or there are none. */
  reason: string | undefined;
  private applied: Index = 0;
  /** Counted in ticks, so that a pause of the process is no stall. */
  private waitedMs = 0;

  constructor(
    private readonly options: Settings<"heartbeatMs" | "requestTimeoutMs">,
    private readonly deps: PartContext<"core" | "driver" | "logger"> & {
      readonly keeper: Pick<StoreKeeper, "busy">;
      readonly space: Pick<QuorumSpace, "holdsWrites">;
    },
  ) {
    deps.driver.onTick(() => this.tick());
  }

  private tick(): void {
    const { core, keeper, space, logger } = this.deps;
    const { leader, log } = core.raft.state;
    const isWaiting = core.applied === this.applied && (core.applied < log.lastIndex() || space.holdsWrites);
    this.applied = core.applied;
    if (!isWaiting) {
      if (this.reason !== undefined) logger.info(caller, "writes are no longer stalled");
      this.reason = undefined;
      this.waitedMs = 0;
      return;
    }
    // A missing leader and a snapshot are reported as such.
    if (this.reason !== undefined || leader === noMember || keeper.busy) return;
    this.waitedMs += this.options.heartbeatMs;
    if (this.waitedMs < this.options.requestTimeoutMs) return;
    if (core.applied < log.committed) this.reason = "writes wait for its store";
    else if (core.applied < log.lastIndex()) this.reason = "writes wait for a quorum to sync them to disk";
    else this.reason = "writes wait for disk space at a quorum";
    logger.warn(caller, "writes are stalled", { reason: this.reason, "applied-index": core.applied });
  }
}
