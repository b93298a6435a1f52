/** `standby wait`: clients wait at the primary until a standby confirms that it has a revision on its disks. */
import type { Revision } from "../../base/brand.js";
import { refusalError } from "../../base/etcd/errors.js";
import type { Caller } from "../../core/auth/caller.js";
import type { Clock } from "../../core/ports/clock.js";
import { locate, type Position, positionOf } from "../../core/timelines/timelines.js";
import type { Member } from "../../member/contract.js";
import { Conditions } from "./conditions.js";

interface ConfirmationsDeps {
  readonly member: Member;
  readonly clock: Clock;
  readonly conditions: Conditions;
  /** The client URLs of each standby that replicates from this member and is no drill. */
  readonly standbys: () => readonly (readonly string[])[];
}

/** The name of a wait that any standby may end. */
const anyStandby = "";

export class Confirmations {
  /** The highest revisions of `timeline` that were waited for and confirmed, by client URL of the standby, and for `anyStandby`. */
  private readonly awaited = new Map<string, Revision>();
  private readonly confirmed = new Map<string, Revision>();
  private timeline = "";
  /** Separate from the member's conditions, so that a thousand waits are not tested after each turn. */
  private readonly waits: Conditions;

  constructor(private readonly deps: ConfirmationsDeps) {
    this.waits = new Conditions(deps.clock);
  }

  /** The highest revision that the standby at `endpoints` is yet to confirm; 0 if there is none. */
  awaitedFrom(endpoints: readonly string[]): Revision {
    let highest = 0;
    for (const [standby, revision] of this.awaited)
      if (isNamed(endpoints, standby) && revision > this.confirmedBy(standby))
        highest = Math.max(highest, revision);
    return highest;
  }

  /** Tests the waits again. Call it when a standby has disconnected. */
  standbyLeft(): void {
    this.waits.check();
  }

  /** `endpoints`: empty if the caller does not name itself. */
  confirm({ timeline, revision }: Position, endpoints: readonly string[]): void {
    if (timeline !== this.position.timeline) return;
    for (const name of [anyStandby, ...endpoints]) this.raise(this.confirmed, name, revision);
    this.waits.check();
  }

  /**
   * Resolves with the revision that the standby has. `asked`: 0 for the newest one. Errors: OutOfRange, DataLoss, DeadlineExceeded, and
   * Unavailable if the standby does not replicate from this member.
   */
  async wait(asked: Revision, standby: string, caller: Caller): Promise<Revision> {
    const { member, clock, conditions, standbys } = this.deps;
    await member.requests.linearize(caller);
    const { timeline, revision: newest } = this.position;
    if (asked < 0) throw refusalError("InvalidArgument", `revision ${asked} is negative`);
    if (asked > newest) throw refusalError("OutOfRange", `revision ${asked} is in the future`);
    const revision = asked || newest;
    this.checkNotLost({ timeline, revision });
    const isConfirmed = (): boolean => this.confirmedBy(standby) >= revision;
    const isConnected = (): boolean => standbys().some((endpoints) => isNamed(endpoints, standby));
    if (isConnected()) this.raise(this.awaited, standby, revision);
    // The log readers pass the revision on.
    conditions.check();
    const limitMs = caller.untilMs - clock.monotonicMs();
    await this.waits.until(() => isConfirmed() || !isConnected(), { limitMs });
    // The cluster may have changed its timeline meanwhile.
    this.checkNotLost({ timeline, revision });
    if (isConfirmed()) return this.confirmedBy(standby);
    if (isConnected()) throw refusalError("DeadlineExceeded", "the standby has not confirmed yet");
    // Another member may have the standby. The client asks there.
    const who = standby === anyStandby ? "no standby" : `no standby with the client URL ${standby}`;
    throw refusalError("Unavailable", `${who} reads from this member now`);
  }

  private get position(): Position {
    return positionOf(this.deps.member.timelines.history);
  }

  private raise(marks: Map<string, Revision>, standby: string, revision: Revision): void {
    const { timeline } = this.position;
    if (timeline !== this.timeline) for (const old of [this.awaited, this.confirmed]) old.clear();
    this.timeline = timeline;
    marks.set(standby, Math.max(marks.get(standby) ?? 0, revision));
  }

  private confirmedBy(standby: string): Revision {
    const current = this.deps.member.access.standby.timelines.at(-1)?.id;
    return this.timeline === current ? (this.confirmed.get(standby) ?? 0) : 0;
  }

  private checkNotLost(position: Position): void {
    const { verdict, commonRevision } = locate(position, this.deps.member.timelines.history);
    if (position.timeline === "" || verdict !== "diverged") return;
    const text = `the write of revision ${position.revision} was lost in a failover`;
    throw refusalError("DataLoss", `${text}; the last one before it that survived is ${commonRevision}`);
  }
}

function isNamed(endpoints: readonly string[], standby: string): boolean {
  return standby === anyStandby || endpoints.includes(standby);
}
