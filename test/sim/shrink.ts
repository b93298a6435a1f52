/**
 * Makes a failing run smaller, as long as the same check still fails. It removes kinds of faults, then clients that watch,
 * clients with leases and other clients, and then shortens the time. Each part of the simulator has its own random stream,
 * so removing one part does not change the others.
 */
import type { SimOptions } from "./options.js";
import { type SimResult, simulate } from "./simulation.js";

/** Numbers of clients to try, for each kind. */
const counts = [0, 1, 2, 4, 8];

export async function shrink(failed: SimResult): Promise<SimResult> {
  let smallest = failed;
  const attempt = async (change: Partial<SimOptions>): Promise<void> => {
    const result = await simulate({ ...smallest.options, ...change });
    if (result.violations[0]?.check === failed.violations[0]?.check) smallest = result;
  };
  for (const fault of failed.options.faults) {
    const faults = new Set(smallest.options.faults);
    faults.delete(fault);
    await attempt({ faults });
  }
  for (const kind of ["watchers", "leaseClients", "clients"] as const) {
    for (const count of counts) if (count < smallest.options[kind]) await attempt({ [kind]: count });
  }
  // If the run failed before the faults ended, the time after the failure is not needed.
  if (smallest.simulatedMs < smallest.options.durationMs) {
    await attempt({ durationMs: Math.ceil(smallest.simulatedMs / 100) * 100 });
  }
  return smallest;
}
