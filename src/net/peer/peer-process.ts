/**
 * Which process is at the other end of a link. A copy of a member's data directory has all its ids, so only a random id of each start tells
 * the two apart. The member is the one that answers at its stored peer URL.
 *
 * A member that restarts has ended its calls, so nothing is compared, and it waits for no check.
 */
import { limits } from "../../base/limits.js";
import type { Clock } from "../../core/ports/clock.js";
import type { MemberOrigin } from "../../core/ports/peer-rpcs.js";

/** A refused caller comes back within `limits.peerRetryMsMax`. */
const twinKnownMs = 10 * limits.peerRetryMsMax;

export class PeerProcess {
  private id: string | undefined;
  private twin: { readonly urls: readonly string[]; readonly untilMs: number } | undefined;

  constructor(
    private readonly deps: {
      readonly clock: Pick<Clock, "monotonicMs">;
      readonly isConnected: () => boolean;
    },
  ) {}

  /** See `PeerState.twinUrls`. */
  get twinUrls(): readonly string[] | undefined {
    const { twin } = this;
    return twin && this.deps.clock.monotonicMs() < twin.untilMs ? twin.urls : undefined;
  }

  /** True if another process than `id` has connections to or from this member. They may be dead. */
  isOtherThan(id: string): boolean {
    return this.id !== undefined && this.id !== id && this.deps.isConnected();
  }

  /** Notes that the process `id` has called, and was admitted. */
  noteCaller(id: string): void {
    this.id = id;
  }

  /** Notes that a process has accepted a call. If it is a second one, its own call leads to the check. */
  noteCalled({ processId }: MemberOrigin): void {
    if (!this.isOtherThan(processId)) this.id = processId;
  }

  noteTwin(urls: readonly string[]): void {
    this.twin = { urls, untilMs: this.deps.clock.monotonicMs() + twinKnownMs };
  }
}
