/**
 * What a member does for reboot groups without a request:
 *
 * - It brings the groups of --fleetlock-groups into the store, once after its start. So airlock and the commands see them.
 * - It writes down on which machine it runs, so that the lock keeps the store's quorum (fleet/rules/quorum.ts).
 * - As the leader, it frees the slot of a machine whose services are healthy again.
 * - It logs machines that did not come back.
 *
 * It writes as the member itself, so it needs no user. In a cluster without groups, it reads and writes nothing.
 */

import { isStoreError, StoreError } from "../../base/etcd/errors.js";
import { ownServer } from "../../core/auth/caller.js";
import { rebootLimits } from "../../fleet/limits.js";
import { endReboots, nextEnd } from "../../fleet/lock.js";
import { ConflictError, changeStore } from "../../fleet/reboot-store.js";
import { changeSlots } from "../../fleet/rules/change.js";
import { type Group, heldSinceMs, keysOf, readGroup, readGroups } from "../../fleet/rules/group.js";
import { machineKey } from "../../fleet/rules/quorum.js";
import { overdueHolders, roundedDuration } from "../../fleet/rules/refusals.js";
import {
  airlockFolder,
  airlockPrefix,
  groupOfKey,
  type Pair,
  RebootDataError,
} from "../../fleet/rules/semaphore.js";
import { formatId } from "../../member/cluster/ids.js";
import { repeat } from "../../member/timers/repeat.js";
import type { MemberExtensionContext } from "../../server/extension.js";
import { commitAs, fetchPairs, memberRebootStore, readOwn, readPairs } from "./member-store.js";
import type { RebootSettings } from "./settings.js";

const source = "api/fleetlock";

/** The groups without their waiting machines. */
interface StoredGroups {
  readonly revision: number;
  readonly pairs: readonly Pair[];
  readonly groups: readonly Group[];
}

export class RebootUpkeep {
  private stored: StoredGroups | undefined;
  /** Groups of the flag that are not in the store yet. */
  private readonly flagGroups: Map<string, number>;
  /** Each machine is logged once for each slot that it takes. */
  private reported: ReadonlySet<string> = new Set();
  /** The last reason for which each write has failed. It is logged once. */
  private readonly failures = new Map<string, string>();

  constructor(
    private readonly options: Pick<RebootSettings, "groups" | "machineId">,
    private readonly deps: MemberExtensionContext,
  ) {
    this.flagGroups = new Map(options.groups);
  }

  /** Call the result to end it. */
  start(): () => void {
    const looks = repeat(rebootLimits.lookMs, () => this.look(), this.deps);
    void looks.now();
    return looks.stop;
  }

  private async look(): Promise<void> {
    const { pairs, groups } = await this.read();
    this.reportOverdue(groups);
    // A standby has the groups of its primary.
    if (this.deps.member.access.standby.isReadOnly) return;
    if (pairs.some(({ key }) => groupOfKey(key) !== undefined))
      await this.attempt("record the machine of this member", () => this.writeMachine(pairs));
    for (const [name, slots] of this.flagGroups)
      await this.attempt(`create the reboot group ${name}`, () => this.bringGroup(name, slots));
    const { cluster, memberId } = this.deps.member;
    for (const group of groups)
      if (group.reboots.length > 0 && cluster.leader === memberId)
        await this.attempt(`end the reboots of the group ${group.name}`, () => this.endReboots(group, pairs));
  }

  /** It asks the other members only if its own state shows a reboot that is over. */
  private async endReboots(group: Group, pairs: readonly Pair[]): Promise<void> {
    const site = {
      store: memberRebootStore(this.deps.member, group.name, () => ownServer),
      group: (newest: readonly Pair[]) => readGroup(group.name, newest, 0)!,
      nowMs: () => this.deps.clock.nowMs(),
    };
    if ((await nextEnd(site, group, pairs)) !== undefined) await endReboots(site);
  }

  /** A write fails without a leader, at a limit, in a full store, or on a damaged key. The next look tries again. */
  private async attempt(what: string, write: () => Promise<void>): Promise<void> {
    try {
      await write();
      this.failures.delete(what);
    } catch (error) {
      const isExpected =
        error instanceof StoreError || error instanceof ConflictError || error instanceof RebootDataError;
      if (!isExpected) throw error;
      if (this.failures.get(what) !== error.message && !isStoreError(error, "Stopped"))
        this.deps.logger.warn(source, `failed to ${what}; retrying`, { error: error.message });
      this.failures.set(what, error.message);
    }
  }

  private async read(): Promise<StoredGroups> {
    const { member } = this.deps;
    const { revision } = member.header();
    if (this.stored?.revision === revision && this.stored.pairs.length > 0) return this.stored;
    await fetchPairs(member, airlockPrefix, keysOf.withoutWaiters);
    const pairs = readOwn((caller) => readPairs(member, airlockPrefix, caller, keysOf.withoutWaiters));
    this.stored = { revision, pairs, groups: readGroups(pairs).groups };
    return this.stored;
  }

  /** Slots that a command has set count before those of the flag. */
  private async bringGroup(name: string, flagSlots: number): Promise<void> {
    const store = memberRebootStore(this.deps.member, name, () => ownServer);
    const { change } = await changeStore(store, airlockFolder(name), (pairs) => {
      const group = readGroup(name, pairs, flagSlots)!;
      const slots = group.settings.slots ?? flagSlots;
      const isCurrent = group.storedSlots === slots;
      return { change: isCurrent ? undefined : changeSlots(group, slots, this.deps.clock.nowMs()) };
    });
    this.flagGroups.delete(name);
    if (change !== undefined)
      this.deps.logger.info(source, "set the slots of a reboot group", { group: name, slots: flagSlots });
  }

  private async writeMachine(pairs: readonly Pair[]): Promise<void> {
    const { machineId } = this.options;
    const key = machineKey(formatId(this.deps.member.memberId));
    const recorded = pairs.find((pair) => pair.key === key)?.value;
    if (machineId === "" && recorded === undefined)
      throw new RebootDataError("there is no /etc/machine-id; in a container, mount the host's");
    if (machineId === "" || recorded === machineId) return;
    const write = (value: string | undefined) =>
      commitAs(this.deps.member, { unchanged: [], writes: [{ key, value }] }, () => ownServer);
    // A limit may refuse the new record, and a wrong one is worse than none.
    if (recorded !== undefined) await write(undefined);
    await write(machineId);
  }

  private reportOverdue(groups: readonly Group[]): void {
    const { clock, logger } = this.deps;
    const overdue = new Set<string>();
    for (const group of groups) {
      for (const machine of overdueHolders(group, clock.nowMs())) {
        const sinceMs = heldSinceMs(group, machine)!;
        const slot = `${group.name} ${machine} ${sinceMs}`;
        overdue.add(slot);
        if (this.reported.has(slot)) continue;
        const age = roundedDuration(clock.nowMs() - sinceMs);
        logger.warn(source, "a machine did not come back from its reboot", {
          group: group.name,
          machine,
          age,
        });
      }
    }
    this.reported = overdue;
  }
}
