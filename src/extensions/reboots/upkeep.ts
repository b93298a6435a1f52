/**
 * What a member does for reboot groups without a request:
 *
 * - It brings the groups of --fleetlock-groups into the store, once after its start. So airlock and the commands see them.
 * - It writes down on which machine it runs, so that the lock keeps the store's quorum (extensions/reboots/rules/quorum.ts).
 * - It logs machines that did not come back.
 *
 * In a cluster without groups, it reads and writes nothing.
 */

import { StoreError } from "../../base/etcd/errors.js";
import { formatId } from "../../member/cluster/ids.js";
import { repeat } from "../../member/timers/repeat.js";
import type { MemberExtensionContext } from "../../server/extension.js";
import { fleetLockCaller } from "./fleet-lock.js";
import { fetchPairs, memberRebootStore, readOwn, readPairs } from "./member-store.js";
import { ConflictError, changeStore, type RebootStore } from "./reboot-store.js";
import { type Group, heldSinceMs, keysOf, type Pair, readGroup, readGroups } from "./rules/group.js";
import { machineKey } from "./rules/quorum.js";
import { airlockFolder, airlockPrefix, groupOfKey, RebootDataError } from "./rules/semaphore.js";
import { changeSlots, overdueHolders, roundedDuration } from "./rules/slots.js";
import type { RebootSettings } from "./settings.js";

/**
 * A look reads a few keys of each group, if the store has changed. Before the first one, the lock does not know on which machines the members run.
 */
const lookMs = 2_000;
const source = "api/fleetlock";

/** The groups without their waiting machines. */
interface StoredGroups {
  readonly revision: number;
  readonly pairs: readonly Pair[];
  readonly groups: readonly Group[];
}

export class RebootUpkeep {
  private stored: StoredGroups | undefined;
  private readonly store: RebootStore;
  /** Groups of the flag that are not in the store yet. */
  private readonly flagGroups: Map<string, number>;
  /** Each machine is logged once for each slot that it takes. */
  private reported: ReadonlySet<string> = new Set();

  constructor(
    private readonly options: Omit<RebootSettings, "listenUrls">,
    private readonly deps: MemberExtensionContext,
  ) {
    this.flagGroups = new Map(options.groups);
    this.store = memberRebootStore(deps.member, () => fleetLockCaller(options.user, deps.member));
  }

  /** Call the result to end it. */
  start(): () => void {
    const looks = repeat(lookMs, () => this.look(), this.deps);
    void looks.now();
    return looks.stop;
  }

  private async look(): Promise<void> {
    const { pairs, groups } = await this.read();
    this.reportOverdue(groups);
    try {
      for (const [name, slots] of this.flagGroups) {
        await this.bringGroup(name, slots);
        this.flagGroups.delete(name);
      }
      if (pairs.some(({ key }) => groupOfKey(key) !== undefined)) await this.writeMachine(pairs);
    } catch (error) {
      // There is no leader, no permission, or a damaged key. The next look tries again.
      const isExpected = [StoreError, ConflictError, RebootDataError].some((kind) => error instanceof kind);
      if (!isExpected) throw error;
      this.deps.logger.debug(source, "could not write to the reboot groups", { reason: String(error) });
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
    const { change } = await changeStore(this.store, airlockFolder(name), (pairs) => {
      const group = readGroup(name, pairs, flagSlots)!;
      const slots = group.settings.slots ?? flagSlots;
      const isCurrent = group.storedSlots === slots;
      return { change: isCurrent ? undefined : changeSlots(group, slots, this.deps.clock.nowMs()) };
    });
    if (change !== undefined)
      this.deps.logger.info(source, "set the slots of a reboot group", { group: name, slots: flagSlots });
  }

  private async writeMachine(pairs: readonly Pair[]): Promise<void> {
    const { machineId } = this.options;
    const key = machineKey(formatId(this.deps.member.memberId));
    if (machineId === "" || pairs.some((pair) => pair.key === key && pair.value === machineId)) return;
    await this.store.commit({ unchanged: [], writes: [{ key, value: machineId }] });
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
