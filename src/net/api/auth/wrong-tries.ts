/**
 * Slows the search for a password: each wrong one doubles the time until the next try of that user from that address. Names of
 * users that do not exist count in the same way, so the waits do not tell which exist.
 */
import { backoffMs } from "../../../base/backoff.js";
import { limits } from "../../../base/limits.js";
import type { Clock } from "../../../core/ports/clock.js";

const firstWaitMs = 100;
/** etcd's clients wait 2 s for a login, so a right one still succeeds after wrong ones from the same address. */
const waitMsMax = 1_000;
/** After this time without a wrong try, the earlier ones are forgotten. */
const keptMs = 10 * 60_000;

interface Tries {
  readonly count: number;
  readonly lastMs: number;
}

interface LoginThrottle {
  /** Returns the time until the next try, ms; 0 or less if it may come now. */
  waitMs(): number;
  add(wasRight: boolean): void;
}

export class WrongTries {
  /** The wrong tries, in the order of each key's last one. */
  private readonly tries = new Map<string, Tries>();

  constructor(private readonly deps: { readonly clock: Pick<Clock, "monotonicMs"> }) {}

  /** `user`: a hash of the name, which may be long. */
  of(user: string, address: string): LoginThrottle {
    const key = `${address} ${user}`;
    return {
      waitMs: () => {
        const tries = this.tries.get(key);
        if (tries === undefined) return 0;
        const waitMs = backoffMs({ firstMs: firstWaitMs, msMax: waitMsMax }, tries.count - 1);
        return tries.lastMs + waitMs - this.deps.clock.monotonicMs();
      },
      add: (wasRight) => {
        const count = this.tries.get(key)?.count ?? 0;
        this.tries.delete(key);
        if (wasRight) return;
        this.tries.set(key, { count: count + 1, lastMs: this.deps.clock.monotonicMs() });
        this.forget();
      },
    };
  }

  private forget(): void {
    const endedMs = this.deps.clock.monotonicMs() - keptMs;
    for (const [key, { lastMs }] of this.tries) {
      if (lastMs > endedMs && this.tries.size <= limits.wrongTriesMax) return;
      this.tries.delete(key);
    }
  }
}
