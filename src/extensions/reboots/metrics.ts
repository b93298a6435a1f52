/** The metrics of reboots and services. Anybody may read metrics, so they name no service and no host unless the operator allows that. */
import { readOrElse } from "../../base/async/one-at-a-time.js";
import { StoreError } from "../../base/etcd/errors.js";
import { gauge } from "../../base/etcd/metric-catalogue.js";
import { escapeControls } from "../../base/text/printed-text.js";
import { type Group, readGroups } from "../../fleet/rules/group.js";
import type { Instance } from "../../fleet/rules/instances.js";
import { shortfallsOf } from "../../fleet/rules/reboot.js";
import { overdueHolders } from "../../fleet/rules/refusals.js";
import { airlockPrefix, RebootDataError } from "../../fleet/rules/semaphore.js";
import { currentWaiters } from "../../fleet/rules/waiters.js";
import { instancesAfter, servicesDown } from "../../fleet/survey.js";
import type { MemberExtensionContext } from "../../server/extension.js";
import { fetchPairs, ownRecords, readOwn, readPairs } from "./member-store.js";
import type { RebootSettings } from "./settings.js";

/** The first two have airlock's names. */
export const fleetMetrics = {
  airlock_database_semaphore_lock_holders: gauge("Machines that hold a slot to reboot", ["group"]),
  airlock_database_semaphore_slots: gauge("Machines that may reboot at once", ["group"]),
  quorate_reboot_longest_wait_seconds: gauge("Time that a machine has waited to reboot", ["group"]),
  quorate_reboot_overdue_machines: gauge("Machines that did not come back from a reboot in time", ["group"]),
  quorate_reboot_recovery_seconds: gauge(
    "Time since a machine came back from a reboot, while a service is unhealthy or missing there. Only --metrics-name-clients fills host and service",
    ["group", "host", "service", "problem"],
  ),
  quorate_reboot_waiting_machines: gauge("Machines that were refused and wait to reboot", ["group"]),
  quorate_services_down: gauge(
    "Services that have instances, but no healthy one. Only --metrics-name-clients fills service",
    ["service"],
  ),
};

interface Fleet {
  readonly groups: readonly Group[];
  /** The instances of the machines that are back. */
  readonly returned: readonly Instance[];
  readonly down: readonly string[];
}

/** Returns the function that updates the gauges before a scrape. If the disk is slow, the next scrape shows its result. */
export function metricsUpdate(
  settings: RebootSettings,
  context: MemberExtensionContext,
): () => Promise<void> {
  const update = async (): Promise<void> => {
    try {
      show(await readFleet(context), settings, context);
    } catch (error) {
      // The store is being replaced, or a client has filled it with records. The gauges keep their values.
      if (!(error instanceof StoreError || error instanceof RebootDataError)) context.fail(error);
    }
  };
  return readOrElse(update, () => {});
}

async function readFleet({ member }: MemberExtensionContext): Promise<Fleet> {
  await fetchPairs(member, airlockPrefix);
  const { groups } = readGroups(readOwn((caller) => readPairs(member, airlockPrefix, caller)));
  const records = ownRecords(member);
  const returned = await instancesAfter(
    records,
    groups.flatMap(({ reboots }) => reboots),
  );
  return { groups, returned, down: await servicesDown(records) };
}

function show(
  { groups, returned, down }: Fleet,
  { showsNames }: RebootSettings,
  { registry, clock }: MemberExtensionContext,
): void {
  const shown = registry.with(fleetMetrics);
  const secondsSince = (ms: number): number => Math.max(0, clock.nowMs() - ms) / 1_000;
  const label = (name: string): string => (showsNames ? escapeControls(name) : "");
  for (const name of Object.keys(fleetMetrics)) shown.forget(name as keyof typeof fleetMetrics);
  for (const group of groups) {
    const { name, semaphore } = group;
    const waiters = currentWaiters(group, clock.nowMs());
    shown.gauge("airlock_database_semaphore_slots", name).set(semaphore.slots);
    shown.gauge("airlock_database_semaphore_lock_holders", name).set(semaphore.holders.length);
    shown.gauge("quorate_reboot_overdue_machines", name).set(overdueHolders(group, clock.nowMs()).length);
    shown.gauge("quorate_reboot_waiting_machines", name).set(waiters.length);
    shown
      .gauge("quorate_reboot_longest_wait_seconds", name)
      .set(secondsSince(waiters[0]?.sinceMs ?? Infinity));
    // Without names, machines share a series, and the last one sets it.
    const back = group.reboots
      .filter(({ isRecovering }) => isRecovering)
      .sort((a, b) => b.sinceMs - a.sinceMs);
    for (const reboot of back)
      for (const { service, problem } of shortfallsOf(reboot, returned)) {
        const labels = [name, label(reboot.hostName || reboot.machine), label(service), problem];
        shown.gauge("quorate_reboot_recovery_seconds", ...labels).set(secondsSince(reboot.sinceMs));
      }
  }
  for (const [service, { length }] of Map.groupBy(down, label))
    shown.gauge("quorate_services_down", service).set(length);
}
