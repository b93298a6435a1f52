/** Mistakes of the reboot lock. Its rules are plain functions, so each mistake changes what they read or write. */
import type { LockSite } from "../../../src/fleet/lock.js";
import type { Change } from "../../../src/fleet/rules/change.js";
import { lastGrantKey } from "../../../src/fleet/rules/quorum.js";
import type { Reboot } from "../../../src/fleet/rules/reboot.js";

function committing(edit: (change: Change) => Change) {
  return (site: LockSite): LockSite => ({
    ...site,
    store: { ...site.store, commit: (change) => site.store.commit(edit(change)) },
  });
}

function remembering(edit: (reboot: Reboot) => Partial<Reboot>) {
  return committing(({ unchanged, writes }) => ({
    unchanged,
    writes: writes.map((write) => {
      if (!write.key.includes("/reboots/") || write.value === undefined) return write;
      const reboot: Reboot = JSON.parse(write.value);
      return { ...write, value: JSON.stringify({ ...reboot, ...edit(reboot) }) };
    }),
  }));
}

const bugs = {
  /** Grants of two groups do not conflict, so each counts on the other's machine. */
  "unordered-grants": committing(({ unchanged, writes }) => ({
    unchanged: unchanged.filter(({ key }) => key !== lastGrantKey),
    writes,
  })),
  /** A service whose other machine is down counts as one that lives on one machine. */
  "forgotten-machine": (site: LockSite): LockSite => ({
    ...site,
    store: {
      ...site.store,
      async read(prefix) {
        const pairs = await site.store.read(prefix);
        const own = `/groups/${site.group(pairs).name}/`;
        return pairs.filter(({ key }) => !key.includes("/reboots/") || key.includes(own));
      },
    },
  }),
  /** A machine is told to reboot as soon as its instances have left. */
  "no-notice": (site: LockSite): LockSite => ({ ...site, pause: (ms) => site.pause(Math.min(ms, 200)) }),
  /** A machine that is back frees its slot, whatever its services do. */
  "unchecked-return": remembering(({ services }) => ({ services: services.map(([name]) => [name, 0]) })),
} as const;

export type PlantedFleetBug = keyof typeof bugs;
export const plantedFleetBugs = Object.keys(bugs) as readonly PlantedFleetBug[];

export function withBug(site: LockSite, bug: PlantedFleetBug | undefined): LockSite {
  return bug === undefined ? site : bugs[bug](site);
}
