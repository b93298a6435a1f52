/**
 * FleetLock: machines ask before they reboot, and report when they are back. The rules are in reboot/rules/. Requests have no
 * user, so they act as the one of --fleetlock-user. While authentication is on, they are refused without it.
 */

import { storeError } from "../../base/etcd/errors.js";
import { anonymous, type Caller } from "../../core/auth/caller.js";
import type { Member } from "../../member/contract.js";
import { formatId } from "../../member/ids.js";
import type { MemberGround } from "../../server/extra.js";
import { memberRebootStore } from "./member-store.js";
import { changeStore, type RebootStore } from "./reboot-store.js";
import { type Group, heldSinceMs, type Pair, readGroup } from "./rules/group.js";
import type { ClientIdentity } from "./rules/identity.js";
import type { Voter } from "./rules/quorum.js";
import { airlockPrefix } from "./rules/semaphore.js";
import { type Refusal, returnSlot, type Surroundings, takeSlot } from "./rules/slots.js";
import type { RebootSettings } from "./settings.js";

export type FleetLockOptions = Pick<RebootSettings, "groups" | "user">;

export class UnknownGroupError extends Error {
  override readonly name = "UnknownGroupError";
}

/** True while the machine waits for its answer. */
export type StillAsked = () => boolean;

const source = "api/fleetlock";

export class FleetLock {
  private readonly ages = new HeldAges();
  private readonly store: RebootStore;

  constructor(
    private readonly options: FleetLockOptions,
    private readonly deps: Pick<MemberGround, "member" | "clock" | "logger">,
  ) {
    this.store = memberRebootStore(deps.member, () => fleetLockCaller(options.user, deps.member));
  }

  /**
   * Takes a slot, or finds that the machine has one. Returns the reason if it gets none. Errors: UnknownGroupError,
   * RebootDataError, ConflictError, StoreError.
   */
  async take({ id, group: name }: ClientIdentity, isAsked: StillAsked): Promise<Refusal | undefined> {
    const { clock, logger } = this.deps;
    const { refusal, expired, change } = await changeStore(this.store, airlockPrefix, (pairs) => {
      checkAsked(isAsked);
      const group = this.group(name, pairs);
      this.ages.observe(group, clock.monotonicMs());
      return takeSlot(group, id, this.surroundings(name, pairs));
    });
    for (const old of expired)
      logger.warn(source, "took the slot of a machine that did not come back", { group: name, machine: old });
    if (refusal !== undefined)
      logger.debug(source, "a machine has to wait", { group: name, machine: id, reason: refusal.text });
    else if (change !== undefined) logger.info(source, "a machine may reboot", { group: name, machine: id });
    return refusal;
  }

  /** Gives the slot back. It is no error if the machine has none. Errors: those of `take`. */
  async return({ id, group: name }: ClientIdentity, isAsked: StillAsked): Promise<void> {
    const { clock, logger } = this.deps;
    const { change } = await changeStore(this.store, airlockPrefix, (pairs) => {
      checkAsked(isAsked);
      return returnSlot(this.group(name, pairs), id, "returned", clock.nowMs());
    });
    if (change !== undefined) logger.info(source, "a machine is back", { group: name, machine: id });
  }

  private group(name: string, pairs: readonly Pair[]): Group {
    const group = readGroup(name, pairs, this.options.groups.get(name));
    if (group === undefined) throw new UnknownGroupError(`unknown group ${JSON.stringify(name)}`);
    return group;
  }

  private surroundings(group: string, pairs: readonly Pair[]): Surroundings {
    const { clock, member } = this.deps;
    const nowMs = clock.monotonicMs();
    return {
      nowMs: clock.nowMs(),
      pairs,
      voters: votersOf(member),
      heldForMs: (id) => this.ages.heldForMs(group, id, nowMs),
    };
  }
}

/**
 * A machine that got no answer asks another member. If this one only now reaches the others, the machine may be away again, with a new
 * slot, which the old report would give to somebody else. Errors: StoreError Canceled.
 */
function checkAsked(isAsked: StillAsked): void {
  if (!isAsked()) throw storeError("Canceled");
}

/** The user that FleetLock acts as. Errors, when it is used: PermissionDenied, UserEmpty without a user. */
export function fleetLockCaller(user: string, { access }: Member): Caller {
  const { enabled, revision } = access.auth;
  const identity =
    enabled && user !== "" ? ({ kind: "user", name: user, authRevision: revision } as const) : anonymous;
  return { identity, untilMs: Number.POSITIVE_INFINITY, way: "inside" };
}

function votersOf({ cluster }: Member): readonly Voter[] {
  return cluster
    .members()
    .filter(({ isLearner }) => !isLearner)
    .map(({ id, name }) => ({ id: formatId(id), name, isUp: cluster.about(id).isActive }));
}

/**
 * For how long this member has seen each machine with its slot, by the monotonic clock. The wall clock may jump by a year, and a
 * machine that is rebooting must not lose its slot by that. After a restart of the member, the ages begin at 0.
 */
export class HeldAges {
  /** By group and machine. `sinceMs` differs when a machine has taken a slot again. */
  private readonly seen = new Map<string, { readonly sinceMs: number; readonly seenMs: number }>();

  /** To be called with each state of a group that is read. */
  observe(state: Group, monotonicMs: number): void {
    const { name, semaphore } = state;
    for (const key of [...this.seen.keys()]) {
      const [group, id] = JSON.parse(key) as [string, string];
      if (group === name && !semaphore.holders.includes(id)) this.seen.delete(key);
    }
    for (const id of semaphore.holders) {
      const key = JSON.stringify([name, id]);
      const sinceMs = heldSinceMs(state, id);
      if (sinceMs === undefined || this.seen.get(key)?.sinceMs === sinceMs) continue;
      this.seen.set(key, { sinceMs, seenMs: monotonicMs });
    }
  }

  heldForMs(group: string, id: string, monotonicMs: number): number {
    const seen = this.seen.get(JSON.stringify([group, id]));
    return seen === undefined ? 0 : monotonicMs - seen.seenMs;
  }
}
