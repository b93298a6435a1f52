/**
 * Sends keep-alives to another member that leads. All that come in one turn of the event loop travel in one call.
 * While limits.renewalCallsMax calls are under way, later keep-alives gather until one of them ends, or until the next tick.
 */
import type { LeaseId, MemberId } from "../../base/brand.js";
import { limits } from "../../base/limits.js";
import type { RenewalOutcome } from "../../core/lease/renewal.js";
import type { PeerAsker } from "../../core/ports/peer-rpcs.js";

interface PendingRenewal {
  readonly lease: LeaseId;
  readonly resolve: (outcome: RenewalOutcome) => void;
  readonly reject: (error: unknown) => void;
}

interface Call {
  readonly leader: MemberId;
  readonly batch: readonly PendingRenewal[];
}

export class RenewalBatches {
  private readonly gathering = new Map<MemberId, PendingRenewal[]>();
  private readonly callsOut = new Set<Call>();
  private scheduled = false;

  constructor(
    private readonly options: { readonly timeoutMs: number },
    private readonly deps: { readonly peers: PeerAsker },
  ) {}

  /** Rejects when `leader` does not answer. */
  renew(leader: MemberId, lease: LeaseId): Promise<RenewalOutcome> {
    return new Promise((resolve, reject) => {
      const waiting = this.gathering.get(leader);
      if (waiting === undefined) this.gathering.set(leader, [{ lease, resolve, reject }]);
      else waiting.push({ lease, resolve, reject });
      this.schedule();
    });
  }

  /**
   * Gives up on members that do not lead: one that hangs would answer only at the time limit, and its calls would take the
   * places of those to the next leader.
   */
  leaderChanged(leader: MemberId): void {
    for (const call of this.callsOut) {
      if (call.leader === leader) continue;
      this.callsOut.delete(call);
      for (const { resolve } of call.batch) resolve("notLeader");
    }
    for (const [asked, waiting] of this.gathering) {
      if (asked === leader) continue;
      this.gathering.delete(asked);
      for (const { resolve } of waiting) resolve("notLeader");
    }
  }

  /** Sends all that has gathered. Calls can wait at the leader for longer than a TTL, and only a keep-alive that is there holds its lease. */
  tick(): void {
    this.sendAll(Number.POSITIVE_INFINITY);
  }

  private schedule(): void {
    if (this.scheduled || this.callsOut.size >= limits.renewalCallsMax) return;
    this.scheduled = true;
    setImmediate(() => {
      this.scheduled = false;
      this.sendAll(limits.renewalCallsMax);
    });
  }

  private sendAll(callsMax: number): void {
    for (const [leader, waiting] of this.gathering) {
      while (waiting.length > 0 && this.callsOut.size < callsMax) {
        this.send(leader, waiting.splice(0, limits.renewalsPerCallMax));
      }
      if (waiting.length === 0) this.gathering.delete(leader);
    }
  }

  private send(leader: MemberId, batch: readonly PendingRenewal[]): void {
    const call = { leader, batch };
    this.callsOut.add(call);
    this.deps.peers
      .ask(
        leader,
        "renewLeases",
        batch.map(({ lease }) => lease),
        this.options.timeoutMs,
      )
      .then(
        (answers) => {
          for (const [at, { resolve }] of batch.entries()) resolve(answers[at] ?? "notLeader");
        },
        (error: unknown) => {
          for (const { reject } of batch) reject(error);
        },
      )
      .finally(() => {
        this.callsOut.delete(call);
        if (this.gathering.size > 0) this.schedule();
      });
  }
}
