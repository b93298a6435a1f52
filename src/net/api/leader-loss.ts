/**
 * Ends the streams of clients that sent the metadata "hasleader" when no leader has been known for three election
 * timeouts in a row, as etcd does. So a client that watches on a member without a leader can turn to another member.
 */
import { storeError } from "../../base/etcd/errors.js";
import type { Clock } from "../../core/ports/clock.js";
import type { CallContext } from "../../http2/rpc.js";
import type { Member } from "../../member/contract.js";

interface LeaderLossDeps {
  readonly member: Pick<Member, "cluster">;
  readonly clock: Clock;
}

/**
 * Streams end after this number of consecutive checks without a leader; one check per election timeout; etcd's
 * maxNoLeaderCnt.
 */
const checksWithoutLeaderMax = 3;

export class LeaderLoss {
  private readonly calls = new Set<CallContext>();
  private checksWithoutLeader = 0;
  private stopChecks: (() => void) | undefined;

  constructor(
    private readonly options: { readonly electionMs: number },
    private readonly deps: LeaderLossDeps,
  ) {}

  /** After this long, a member that does not hear its leader knows of the loss. */
  get detectionMs(): number {
    return 2 * this.options.electionMs;
  }

  /** Ends `call` with NoLeader if its client wants that, and the leader is lost before `handled` settles. */
  async watch(call: CallContext, handled: Promise<void>): Promise<void> {
    if (!wantsLeader(call)) return handled;
    this.calls.add(call);
    this.stopChecks ??= this.deps.clock.every(this.options.electionMs, () => this.check());
    try {
      await handled;
    } finally {
      this.calls.delete(call);
      if (this.calls.size === 0) {
        this.stopChecks();
        this.stopChecks = undefined;
        this.checksWithoutLeader = 0;
      }
    }
  }

  private check(): void {
    this.checksWithoutLeader = this.deps.member.cluster.leader === 0n ? this.checksWithoutLeader + 1 : 0;
    if (this.checksWithoutLeader < checksWithoutLeaderMax) return;
    for (const call of this.calls) call.abort(storeError("NoLeader"));
  }
}

export function wantsLeader(call: CallContext): boolean {
  return call.metadata("hasleader") === "true";
}
