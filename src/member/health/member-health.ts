/** The health of this member and its peers, as the services see it (`Health` in contract.ts). */
import { assert } from "../../base/assert.js";
import type { MemberId } from "../../base/brand.js";
import type { Caller } from "../../core/auth/caller.js";
import { type Degradation, servesDespite } from "../../core/health/degradation.js";
import type { Health, Overload } from "../contract.js";
import type { MemberRequests } from "../requests/requests.js";
import type { Settings } from "../settings.js";

export class MemberHealth implements Health {
  degradation: Degradation | undefined;
  canServe = true;
  healthyPeers: readonly MemberId[] = [];
  readonly mitigates: boolean;
  private readonly listeners = new Set<() => void>();

  constructor(
    options: Settings<"degradedMitigation">,
    private readonly deps: { readonly requests: Pick<MemberRequests, "withdraw" | "overload"> },
  ) {
    this.mitigates = options.degradedMitigation;
  }

  get overload(): Overload | undefined {
    return this.deps.requests.overload.current;
  }

  onChange(listener: () => void): () => void {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  withdraw(select: (caller: Caller) => boolean, error?: Error): void {
    this.deps.requests.withdraw(select, error);
  }

  /** Takes a new verdict, and tells the listeners if it differs from the last. */
  update(degradation: Degradation | undefined, healthyPeers: readonly MemberId[]): void {
    assert(
      degradation !== undefined || healthyPeers.length === 0,
      "only a degraded member names healthy peers",
    );
    const before = this.healthyPeers;
    const hasSamePeers =
      before.length === healthyPeers.length && before.every((id, at) => id === healthyPeers[at]);
    if (degradation === this.degradation && hasSamePeers) return;
    this.degradation = degradation;
    this.canServe = !this.mitigates || servesDespite(degradation);
    this.healthyPeers = healthyPeers;
    for (const listener of [...this.listeners]) listener();
  }
}
