/** Lets machines reboot one after the other: FleetLock, with its metrics and the care for its groups. */

import { gauge } from "../../base/etcd/metric-catalogue.js";
import { respondText } from "../../http2/http/respond.js";
import { ungatedEndpoints } from "../../net/api/http/gated.js";
import type { Endpoint } from "../../net/api/http/health.js";
import type { Extension, MemberExtensionContext } from "../../server/extension.js";
import { fleetLockEndpoints, requestMetrics } from "./endpoints.js";
import { FleetLock } from "./fleet-lock.js";
import { fetchPairs, readOwn, readPairs } from "./member-store.js";
import { readGroups } from "./rules/group.js";
import { airlockPrefix } from "./rules/semaphore.js";
import { currentWaiters, overdueHolders } from "./rules/slots.js";
import { readRebootSettings, rebootFlags } from "./settings.js";
import { RebootUpkeep } from "./upkeep.js";

/** The first four have airlock's names. */
const metrics = {
  airlock_database_semaphore_lock_holders: gauge("Machines that hold a slot to reboot", ["group"]),
  airlock_database_semaphore_slots: gauge("Machines that may reboot at once", ["group"]),
  ...requestMetrics,
  quorate_reboot_longest_wait_seconds: gauge("Time that a machine has waited to reboot", ["group"]),
  quorate_reboot_overdue_machines: gauge("Machines that did not come back from a reboot in time", ["group"]),
  quorate_reboot_waiting_machines: gauge("Machines that were refused and wait to reboot", ["group"]),
};

export const reboots: Extension = {
  flags: rebootFlags,
  metrics,
  configure: (values) => {
    const settings = readRebootSettings(values);
    return () => ({
      join: (context) => {
        const lock = new FleetLock(settings, context);
        return {
          endpoints: fleetLockEndpoints("/fleetlock", lock, context),
          // These are the paths of airlock.
          ownPort: {
            urls: settings.listenUrls,
            endpoints: new Map([
              ...fleetLockEndpoints("", lock, context),
              ...ungatedEndpoints([["/-/healthy", healthy]]),
            ]),
          },
          refreshMetrics: () => refreshMetrics(context),
          close: new RebootUpkeep(settings, context).start(),
        };
      },
    });
  },
};

const healthy: Endpoint = async (_request, response) => respondText(response, 200, "ok\n");

/** The gauges that describe the groups in this member's state. */
const gauges = [
  "airlock_database_semaphore_slots",
  "airlock_database_semaphore_lock_holders",
  "quorate_reboot_overdue_machines",
  "quorate_reboot_waiting_machines",
  "quorate_reboot_longest_wait_seconds",
] as const;

/** A scrape does not wait for the disk. If values are missing, the next one shows them. */
function refreshMetrics(context: MemberExtensionContext): void {
  const fetching = fetchPairs(context.member, airlockPrefix);
  if (fetching === undefined) showGroups(context);
  else fetching.then(() => showGroups(context)).catch(context.fail);
}

function showGroups({ registry, member, clock }: MemberExtensionContext): void {
  const shown = registry.with(metrics);
  const nowMs = clock.nowMs();
  for (const name of gauges) shown.forget(name);
  const pairs = readOwn((caller) => readPairs(member, airlockPrefix, caller));
  for (const group of readGroups(pairs).groups) {
    const set = (name: (typeof gauges)[number], value: number): void =>
      shown.gauge(name, group.name).set(value);
    const waiters = currentWaiters(group, nowMs);
    set("airlock_database_semaphore_slots", group.semaphore.slots);
    set("airlock_database_semaphore_lock_holders", group.semaphore.holders.length);
    set("quorate_reboot_overdue_machines", overdueHolders(group, nowMs).length);
    set("quorate_reboot_waiting_machines", waiters.length);
    set("quorate_reboot_longest_wait_seconds", Math.max(0, nowMs - (waiters[0]?.sinceMs ?? nowMs)) / 1_000);
  }
}
