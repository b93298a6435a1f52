/** Asks the other voters for their vitals, with at most one RPC in flight to each. */
import type { MemberId } from "../../base/brand.js";
import { isStoreError } from "../../base/etcd/errors.js";
import type { ProbedPeer, Vitals } from "../../core/health/vitals.js";
import type { Ground } from "../ground.js";

interface Probe {
  silentSteps: number;
  vitals: Vitals | undefined;
}

export class PeerProbes {
  /** Empty while this member does not probe. */
  private probes = new Map<MemberId, Probe>();
  private readonly inFlight = new Set<MemberId>();
  private readonly callable = new Set<MemberId>();

  constructor(
    private readonly options: { readonly timeoutMs: number },
    private readonly deps: Ground<"peers">,
  ) {}

  /** Returns what is known of `voters`, and probes them again. Without voters, it forgets the answers. */
  step(voters: readonly MemberId[]): readonly ProbedPeer[] {
    if (voters.length + this.probes.size === 0) return [];
    const before = this.probes;
    this.probes = new Map();
    return voters.map((id) => {
      const probe = before.get(id) ?? { silentSteps: 0, vitals: undefined };
      const peer = { id, ...probe, isCallable: this.callable.has(id) };
      probe.silentSteps++;
      this.probes.set(id, probe);
      // Without a link, each RPC would open a connection of its own.
      if (!this.inFlight.has(id) && this.deps.peers.about(id).isActive) void this.probe(id);
      return peer;
    });
  }

  /** What is known of a voter while it is probed. */
  peer(id: MemberId): ProbedPeer | undefined {
    const probe = this.probes.get(id);
    return probe && { id, ...probe, isCallable: this.callable.has(id) };
  }

  /** Resolves with undefined for etcd and older releases. Rejects if the peer does not answer. */
  async ask(id: MemberId): Promise<Vitals | undefined> {
    const { peers } = this.deps;
    const { timeoutMs } = this.options;
    const vitals = await peers.ask(id, "vitals", undefined, timeoutMs).catch(async (error: unknown) => {
      if (!isStoreError(error, "NotCapable")) throw error;
      // For etcd, that error is made here, so it does not show that the peer is there.
      await peers.ask(id, "clock", undefined, timeoutMs);
      return undefined;
    });
    this.callable.add(id);
    return vitals;
  }

  private async probe(id: MemberId): Promise<void> {
    this.inFlight.add(id);
    try {
      const vitals = await this.ask(id);
      if (this.probes.has(id)) this.probes.set(id, { silentSteps: 0, vitals });
    } catch {
      // The peer stays silent.
    } finally {
      this.inFlight.delete(id);
    }
  }
}
