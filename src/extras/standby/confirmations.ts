/** `standby wait`: clients wait at the primary until a standby confirms that it has a revision on its disks. */
import type { Revision } from "../../base/brand.js";
import type { Caller } from "../../core/auth/caller.js";
import type { Clock } from "../../core/ports/clock.js";
import { locate, type Position, positionOf } from "../../core/timeline/history.js";
import type { Member } from "../../member/contract.js";
import type { Conditions } from "./conditions.js";
import { refused } from "./steps.js";

export interface ConfirmationsDeps {
  readonly member: Member;
  readonly clock: Clock;
  readonly conditions: Conditions;
  /** The client URLs of each standby that replicates from this member and is no drill. */
  readonly standbys: () => readonly (readonly string[])[];
}

/** The name of a wait that any standby may end. */
const anyStandby = "";

export class Confirmations {
  private readonly waits = new Set<{ readonly revision: Revision; readonly standby: string }>();
  /** The highest confirmed revision of `timeline`, by client URL of the standby, and for `anyStandby`. */
  private readonly confirmed = new Map<string, Revision>();
  private timeline = "";

  constructor(private readonly deps: ConfirmationsDeps) {}

  /** The highest revision that somebody waits for from the standby at `endpoints`; 0 if there is none. */
  awaitedFrom(endpoints: readonly string[]): Revision {
    let highest = 0;
    for (const { revision, standby } of this.waits)
      if (isNamed(endpoints, standby)) highest = Math.max(highest, revision);
    return highest;
  }

  /** `endpoints`: empty for a standby of an earlier release, which does not name itself. */
  confirm({ timeline, revision }: Position, endpoints: readonly string[]): void {
    if (timeline !== this.position.timeline) return;
    if (timeline !== this.timeline) this.confirmed.clear();
    this.timeline = timeline;
    for (const name of [anyStandby, ...endpoints])
      this.confirmed.set(name, Math.max(this.confirmed.get(name) ?? 0, revision));
    this.deps.conditions.check();
  }

  /**
   * Resolves with the revision that the standby has. `asked`: 0 for the newest one. Errors: OutOfRange, DataLoss, DeadlineExceeded, and
   * Unavailable if the standby does not replicate from this member.
   */
  async wait(asked: Revision, standby: string, caller: Caller): Promise<Revision> {
    const { member, clock, conditions, standbys } = this.deps;
    await member.requests.linearize(caller);
    const { timeline, revision: newest } = this.position;
    if (asked > newest || asked < 0) throw refused("OutOfRange", `revision ${asked} is in the future`);
    const wait = { revision: asked || newest, standby };
    this.checkNotLost({ timeline, revision: wait.revision });
    const isConfirmed = (): boolean => this.confirmedBy(standby) >= wait.revision;
    const isConnected = (): boolean => standbys().some((endpoints) => isNamed(endpoints, standby));
    this.waits.add(wait);
    conditions.check();
    const limitMs = caller.untilMs - clock.monotonicMs();
    await conditions.until(() => isConfirmed() || !isConnected(), { limitMs });
    this.waits.delete(wait);
    // The cluster may have changed its timeline meanwhile.
    this.checkNotLost({ timeline, revision: wait.revision });
    if (isConfirmed()) return this.confirmedBy(standby);
    if (isConnected()) throw refused("DeadlineExceeded", "the standby has not confirmed yet");
    // Another member may have the standby. The client asks there.
    const who = standby === anyStandby ? "no standby" : `no standby with the client URL ${standby}`;
    throw refused("Unavailable", `${who} reads from this member now`);
  }

  private get position(): Position {
    return positionOf(this.deps.member.timelines.history);
  }

  private confirmedBy(standby: string): Revision {
    return this.timeline === this.position.timeline ? (this.confirmed.get(standby) ?? 0) : 0;
  }

  private checkNotLost(position: Position): void {
    const { verdict, commonRevision } = locate(position, this.deps.member.timelines.history);
    if (position.timeline === "" || verdict !== "diverged") return;
    const text = `the write of revision ${position.revision} was lost in a failover`;
    throw refused("DataLoss", `${text}; the last one before it that survived is ${commonRevision}`);
  }
}

function isNamed(endpoints: readonly string[], standby: string): boolean {
  return standby === anyStandby || endpoints.includes(standby);
}
