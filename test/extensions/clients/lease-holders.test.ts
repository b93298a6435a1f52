import { expect, test } from "vitest";
import { finish } from "../../../src/base/async/steps.js";
import { LeaseHolders } from "../../../src/net/api/lease/lease-holders.js";

test("ended leases are forgotten while nobody asks, so they cannot fill the memory", () => {
  const holders = new LeaseHolders({ has: (lease: bigint) => lease < 100n });
  for (let lease = 0n; lease < 100_000n; lease++) holders.renewed(lease, 1);
  expect(holders.size).toBeLessThan(300);
  holders.renewed(7n, 2);
  expect(Object.fromEntries(finish(holders.counts()))).toEqual({ 1: 99, 2: 1 });
});
