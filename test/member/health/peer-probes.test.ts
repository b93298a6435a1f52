/** If this fails, a leader starts elections that the configured timers are too short for, or never transfers its leadership. */
import { expect, test } from "vitest";
import type { PartContext } from "../../../src/member/context.js";
import { PeerProbes } from "../../../src/member/health/peer-probes.js";

test.each([
  [undefined, 1_000, false],
  [300, 1_000, false],
  [600, 1_000, true],
  [600, 5_000, false],
])("a round trip of %s ms with an election timeout of %s ms is distant: %s", (roundTripMs, timeoutMs, is) => {
  const deps = { peers: { about: () => ({ isActive: false, roundTripMs }) } };
  const probes = new PeerProbes({ timeoutMs, stepMs: 100 }, deps as unknown as PartContext<"peers">);
  expect(probes.step([2n])).toMatchObject([{ isDistant: is }]);
});
