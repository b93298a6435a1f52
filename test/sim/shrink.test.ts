/** Shrinking of failing runs. If these fail, the trace of a failure has clients that have nothing to do with the bug. */
import { expect, test } from "vitest";
import { longTest } from "../support/vitest/long-test.js";
import { optionsOf } from "./options.js";
import { shrink } from "./shrink.js";
import { simulate } from "./simulation.js";

test("for a bug in the Raft log, all clients and faults are removed", async () => {
  const failed = await simulate(
    optionsOf(1, { bug: "skip-fsync", watchers: 3, leaseClients: 3, clients: 4, faults: new Set(["kill"]) }),
  );
  const shrunk = await shrink(failed);
  expect(shrunk.violations[0]?.check).toBe(failed.violations[0]?.check);
  expect(failed.violations).toHaveLength(1);
  const { watchers, leaseClients, clients, faults } = shrunk.options;
  expect({ watchers, leaseClients, clients, faults: faults.size }).toEqual({
    watchers: 0,
    leaseClients: 0,
    clients: 0,
    faults: 0,
  });
});

longTest("for a bug in leases, only the necessary clients with leases remain", async () => {
  // Some faults bring a client with a lease of their own.
  const faults = new Set(["kill"] as const);
  const failed = await simulate(
    optionsOf(1, {
      bug: "lease-kept-by-followers",
      watchers: 1,
      leaseClients: 3,
      durationMs: 10_000,
      faults,
    }),
  );
  expect(failed.violations).toHaveLength(1);
  const { options, violations } = await shrink(failed);
  expect(violations[0]?.check).toBe(failed.violations[0]?.check);
  expect(options.watchers).toBe(0);
  expect(options.leaseClients).toBeGreaterThan(0);
  expect(options.leaseClients).toBeLessThan(3);
});
