/** A store in memory with the keys of a reboot group, and requests of machines against it. */
import type { Change } from "../../src/fleet/rules/change.js";
import {
  defaultSettings,
  type Group,
  type GroupSettings,
  readGroup,
  settingsKey,
} from "../../src/fleet/rules/group.js";
import { readInstance } from "../../src/fleet/rules/instances.js";
import type { Voter } from "../../src/fleet/rules/quorum.js";
import type { SlotContext } from "../../src/fleet/rules/refusals.js";
import { reportBack } from "../../src/fleet/rules/returns.js";
import { airlockKey, airlockValue, type Pair, type Semaphore } from "../../src/fleet/rules/semaphore.js";
import { type Plan, takeSlot } from "../../src/fleet/rules/slots.js";

export const startMs = Date.UTC(2026, 0, 5, 12);
const groupName = "default";

export class RebootingFleet {
  nowMs = startMs;
  voters: readonly Voter[] = [];
  heldForMs: (id: string) => number = () => 0;
  private readonly keys = new Map<string, Pair>();
  private revision = 1;

  get pairs(): readonly Pair[] {
    return [...this.keys.values()];
  }

  get group(): Group {
    return readGroup(groupName, this.pairs, undefined)!;
  }

  get around(): SlotContext {
    const { nowMs, pairs, voters, heldForMs } = this;
    return { nowMs, pairs, voters, heldForMs, instances: pairs.flatMap((pair) => readInstance(pair) ?? []) };
  }

  configure(settings: Partial<GroupSettings>): void {
    this.put(settingsKey(groupName), JSON.stringify({ ...defaultSettings, ...settings }));
  }

  /** Writes the semaphore as airlock does, which knows no other key. */
  writeAsAirlock(semaphore: Semaphore): void {
    this.put(airlockKey(groupName), airlockValue(semaphore));
  }

  put(key: string, value: string): void {
    this.revision++;
    this.keys.set(key, { key, value, modRevision: this.revision });
  }

  /** Returns false if the change was planned with keys that have changed. */
  commit(change: Change | undefined): boolean {
    if (change === undefined) return true;
    const isCurrent = change.unchanged.every(
      ({ key, modRevision }) => (this.keys.get(key)?.modRevision ?? 0) === modRevision,
    );
    if (!isCurrent) return false;
    const keys = change.writes.map(({ key }) => key);
    if (new Set(keys).size !== keys.length) throw new Error("a transaction may write a key only once");
    for (const { key, value } of change.writes) {
      if (value === undefined) this.keys.delete(key);
      else this.put(key, value);
    }
    return true;
  }

  take(id: string): Plan {
    const plan = takeSlot(this.group, id, this.around);
    this.commit(plan.change);
    return plan;
  }

  giveBack(id: string): void {
    this.commit(reportBack(this.group, id, this.around));
  }
}
