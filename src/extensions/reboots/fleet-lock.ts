/**
 * FleetLock: machines ask before they reboot, and report when they are back. The rules are in src/fleet. Requests have no
 * user, so they act as the one of --fleetlock-user, or else as the member if they have a secret. While authentication is on, they need one of the two.
 */

import type { MemberId } from "../../base/brand.js";
import { storeError } from "../../base/etcd/errors.js";
import type { LinkedMember } from "../../base/quorum.js";
import { pause } from "../../base/timers.js";
import { anonymous, type Caller, ownServer } from "../../core/auth/caller.js";
import { type LockSite, requestSlot, returnSlot } from "../../fleet/lock.js";
import { type Group, heldSinceMs, readGroup } from "../../fleet/rules/group.js";
import type { ClientIdentity } from "../../fleet/rules/identity.js";
import { mayRunMember, type Voter } from "../../fleet/rules/quorum.js";
import type { Refusal } from "../../fleet/rules/refusals.js";
import type { Plan } from "../../fleet/rules/slots.js";
import { formatId } from "../../member/cluster/ids.js";
import type { Member } from "../../member/contract.js";
import type { MemberExtensionContext } from "../../server/extension.js";
import { memberRebootStore } from "./member-store.js";
import type { RebootSettings } from "./settings.js";

type FleetLockOptions = Pick<RebootSettings, "groups" | "user" | "secrets">;

export class UnknownGroupError extends Error {
  override readonly name = "UnknownGroupError";
}

/** True while the machine waits for its answer. */
export type IsCallerWaiting = () => boolean;

type Links = readonly LinkedMember<MemberId>[];

const source = "api/fleetlock";

export class FleetLock {
  private readonly ages = new HeldAges();
  private readonly closing = new AbortController();

  constructor(
    private readonly options: FleetLockOptions,
    private readonly deps: Pick<MemberExtensionContext, "member" | "clock" | "logger">,
  ) {}

  /**
   * Takes a slot, or finds that the machine has one, and drains the machine. Returns the reason if it must not reboot. Errors:
   * UnknownGroupError, RebootDataError, ConflictError, StoreError.
   */
  async take({ id, group }: ClientIdentity, isAsked: IsCallerWaiting): Promise<Refusal | undefined> {
    const { logger } = this.deps;
    const fields = { group, machine: id };
    // A drain ends also without its caller, whose time limit may be shorter. Its next request is then answered at once.
    let isDraining = false;
    const onPlan = ({ change, refusal, next, expired = [] }: Plan): void => {
      isDraining = next === "drain";
      for (const machine of expired)
        logger.warn(source, "took the slot of a machine that did not come back", { group, machine });
      if (refusal !== undefined)
        logger.debug(source, "a machine has to wait", { ...fields, reason: refusal.text });
      else if (change !== undefined && next !== "ask again")
        logger.info(source, isDraining ? "a machine drains" : "a machine may reboot", fields);
    };
    const site = this.site(group, () => isDraining || isAsked());
    return requestSlot(site, { machine: id, ignores: [], checkAsked: () => checkAsked(isAsked), onPlan });
  }

  /** The machine has started. It is no error if it has no slot. Errors: those of `take`. */
  async return({ id, group }: ClientIdentity, isAsked: IsCallerWaiting): Promise<void> {
    const { wasHolder, shortfalls } = await returnSlot(this.site(group, isAsked), id);
    const awaited = shortfalls.length > 0 && { "waits-for": shortfalls.map(({ service }) => service).join() };
    if (wasHolder) this.deps.logger.info(source, "a machine is back", { group, machine: id, ...awaited });
  }

  /** Ends the requests that wait for a drain. Their machines ask another member. */
  close(): void {
    this.closing.abort();
  }

  private site(name: string, isAsked: IsCallerWaiting): LockSite {
    const { member, clock } = this.deps;
    const call = {
      get cancelled() {
        return !isAsked();
      },
    };
    // One decision sees one age.
    let seenMs = 0;
    return {
      store: memberRebootStore(member, name, () => ({ ...fleetLockCaller(this.options, member), call })),
      group: (pairs) => {
        checkAsked(isAsked);
        const group = readGroup(name, pairs, this.options.groups.get(name));
        if (group === undefined) throw new UnknownGroupError(`unknown group ${JSON.stringify(name)}`);
        seenMs = clock.monotonicMs();
        this.ages.observe(group, seenMs);
        return group;
      },
      nowMs: () => clock.nowMs(),
      heldForMs: (id) => this.ages.heldForMs(name, id, seenMs),
      voters: async (machine, pairs) => {
        const mayMatter = mayRunMember(machine, votersOf(member, []), pairs);
        return votersOf(member, mayMatter ? await member.cluster.surveyLinks() : []);
      },
      pause: async (ms) => {
        await pause(ms, this.closing.signal);
        if (this.closing.signal.aborted) throw storeError("Stopped");
      },
    };
  }
}

/**
 * A machine that got no answer asks another member. If this one only now reaches the others, the machine may be away again, with a new
 * slot, which the old report would give to somebody else. Errors: StoreError Canceled.
 */
function checkAsked(isAsked: IsCallerWaiting): void {
  if (!isAsked()) throw storeError("Canceled");
}

/** The user that FleetLock acts as. Errors, when it is used: PermissionDenied, UserEmpty without a user. */
function fleetLockCaller({ user, secrets }: FleetLockOptions, { access }: Member): Caller {
  // The endpoints have checked the secret.
  if (user === "" && secrets.length > 0) return ownServer;
  const { enabled, revision } = access.auth;
  const identity =
    enabled && user !== "" ? ({ kind: "user", name: user, authRevision: revision } as const) : anonymous;
  return { identity, untilMs: Number.POSITIVE_INFINITY, way: "inside" };
}

function votersOf({ cluster }: Member, links: Links): readonly Voter[] {
  return cluster
    .members()
    .filter(({ isLearner }) => !isLearner)
    .map(({ id, name }) => ({
      id: formatId(id),
      name,
      isUp: cluster.about(id).isActive && cluster.about(id).isStalled !== true,
      brokenLinks: links.find((each) => each.id === id)?.brokenLinks.map(formatId) ?? [],
    }));
}

/**
 * Tracks how long this member has seen each machine with its slot, by the monotonic clock. The wall clock may jump by a year, and a machine that is
 * rebooting must not lose its slot by that. After a restart of the member, the ages begin at 0.
 */
export class HeldAges {
  /** The held slots, by group and then by machine. */
  private readonly seen = new Map<string, ReadonlyMap<string, SeenSlot>>();

  /** Updates the ages. Call it with each state of a group that is read. */
  observe(state: Group, monotonicMs: number): void {
    const before = this.seen.get(state.name);
    const now = new Map<string, SeenSlot>();
    for (const id of state.semaphore.holders) {
      const known = before?.get(id);
      const sinceMs = heldSinceMs(state, id) ?? known?.sinceMs;
      if (sinceMs !== undefined)
        now.set(id, known?.sinceMs === sinceMs ? known : { sinceMs, seenMs: monotonicMs });
    }
    if (now.size === 0) this.seen.delete(state.name);
    else this.seen.set(state.name, now);
  }

  heldForMs(group: string, id: string, monotonicMs: number): number {
    const seen = this.seen.get(group)?.get(id);
    return seen === undefined ? 0 : monotonicMs - seen.seenMs;
  }
}

interface SeenSlot {
  /** Differs when a machine has taken a slot again. */
  readonly sinceMs: number;
  readonly seenMs: number;
}
