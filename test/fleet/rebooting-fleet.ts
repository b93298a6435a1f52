/** A store in memory with the keys of a reboot group, and requests of machines against it. */
import type { Change } from "../../src/fleet/rules/change.js";
import {
  defaultSettings,
  type Group,
  type GroupSettings,
  readGroup,
  settingsKey,
} from "../../src/fleet/rules/group.js";
import {
  type InstanceRecord,
  instanceKey,
  instanceValue,
  readInstance,
} from "../../src/fleet/rules/instances.js";
import type { Voter } from "../../src/fleet/rules/quorum.js";
import { drainOf, type Guard } from "../../src/fleet/rules/reboot.js";
import type { SlotContext } from "../../src/fleet/rules/refusals.js";
import { reportBack } from "../../src/fleet/rules/returns.js";
import { airlockKey, airlockValue, type Pair, type Semaphore } from "../../src/fleet/rules/semaphore.js";
import { endDrain, type Plan, takeSlot } from "../../src/fleet/rules/slots.js";
import { MemoryFleetStore } from "./memory-store.js";

export const startMs = Date.UTC(2026, 0, 5, 12);
const groupName = "default";

export class RebootingFleet {
  nowMs = startMs;
  voters: readonly Voter[] = [];
  heldForMs: (id: string) => number = () => 0;
  readonly store = new MemoryFleetStore();

  get pairs(): readonly Pair[] {
    return this.store.pairs;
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

  put(key: string, value: string | undefined): void {
    this.store.put(key, value);
  }

  /** Writes what a registrar would. Undefined: its lease has ended. */
  register(service: string, machine: string, state: InstanceRecord["state"] | undefined, minimum = 1): void {
    const reason = state === "unhealthy" ? "check failed" : "";
    const record = state && { hostName: `${machine}.example`, state, reason, sinceMs: this.nowMs, minimum };
    this.put(instanceKey(service, machine, `${machine}:80`), record && instanceValue(record));
  }

  /** Returns false if the change was planned with keys that have changed. */
  commit(change: Change | undefined): boolean {
    return change === undefined || this.store.apply(change);
  }

  take(id: string, ignores: readonly Guard[] = []): Plan {
    const plan = takeSlot(this.group, id, this.around, ignores);
    this.commit(plan.change);
    return plan.next === "ask again" ? this.take(id, ignores) : plan;
  }

  endDrain(id: string): Plan {
    const plan = endDrain(this.group, id, drainOf(id, this.pairs), this.around);
    this.commit(plan.change);
    return plan;
  }

  giveBack(id: string): void {
    this.commit(reportBack(this.group, id, this.around));
  }
}
