/** Asks the other voters for their vitals, with at most one RPC in flight to each. */
import { assert } from "../../base/assert.js";
import type { MemberId } from "../../base/brand.js";
import { isStoreError } from "../../base/etcd/errors.js";
import { healthFigures } from "../../core/health/detector.js";
import type { ProbedPeer, Vitals } from "../../core/health/vitals.js";
import type { PartContext } from "../context.js";

export class PeerProbes {
  /** Empty while this member does not probe. */
  private probes = new Map<MemberId, ProbedPeer>();
  private readonly inFlight = new Set<MemberId>();

  constructor(
    private readonly options: { readonly timeoutMs: number; readonly stepMs: number },
    private readonly deps: PartContext<"peers">,
  ) {}

  /** Returns what is known of `voters`, and probes them again. Without voters, it forgets the answers. */
  step(voters: readonly MemberId[]): readonly ProbedPeer[] {
    if (voters.length + this.probes.size === 0) return [];
    const { timeoutMs, stepMs } = this.options;
    const before = this.probes;
    this.probes = new Map();
    return voters.map((id) => {
      const { isActive, isUncallable, roundTripMs = 0 } = this.deps.peers.about(id);
      const { silentSteps = 0, vitals } = before.get(id) ?? {};
      const delaySteps = Math.floor((2 * Math.min(roundTripMs, timeoutMs)) / stepMs);
      // A peer whose link has closed is no target for calls or leadership.
      const peer = {
        id,
        silentSteps,
        delaySteps,
        isDistant: healthFigures.electionRoundTrips * roundTripMs > timeoutMs,
        vitals: isActive ? vitals : undefined,
        isCallable: !isUncallable,
      };
      this.probes.set(id, { ...peer, silentSteps: silentSteps + 1 });
      // Without a link, each RPC would open a connection of its own.
      if (isActive && !isUncallable && !this.inFlight.has(id)) void this.probe(id);
      return peer;
    });
  }

  /** What is known of a voter while it is probed. */
  peer(id: MemberId): ProbedPeer | undefined {
    return this.probes.get(id);
  }

  /** Resolves with undefined for etcd. Rejects if the peer does not answer. */
  private ask(id: MemberId): Promise<Vitals | undefined> {
    const { peers } = this.deps;
    const { timeoutMs } = this.options;
    return peers.ask(id, "vitals", undefined, timeoutMs).catch(async (error: unknown) => {
      if (!isStoreError(error, "NotCapable")) throw error;
      // For etcd, that error is made here, so it does not show that the peer is there.
      await peers.ask(id, "clock", undefined, timeoutMs);
      return undefined;
    });
  }

  private async probe(id: MemberId): Promise<void> {
    assert(!this.inFlight.has(id), "at most one probe is in flight to a peer");
    this.inFlight.add(id);
    try {
      const vitals = await this.ask(id);
      const peer = this.probes.get(id);
      if (peer !== undefined) this.probes.set(id, { ...peer, silentSteps: 0, vitals, isCallable: true });
    } catch {
      // The peer stays silent.
    } finally {
      this.inFlight.delete(id);
    }
  }
}
