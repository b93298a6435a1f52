/** If these fail, an election lengthens the queue in the log during a flood, or slows a cluster down after it. */
import { expect, test } from "vitest";
import type { Proposal } from "../../../src/member/requests/proposal.js";
import { WritesInFlight } from "../../../src/member/requests/writes-in-flight.js";
import { patientClient } from "../../support/fakes/callers.js";
import { testMemory } from "../../support/fakes/test-memory.js";
import { fakeDriver, type Parts } from "../fakes.js";

function member() {
  const core = { applied: 0, raft: { state: { tracker: { config: { voters: [1n, 2n, 3n] } } } } };
  const deps = { core, driver: fakeDriver(), memory: testMemory, quorumDiskMs: () => 0 };
  const flight = new WritesInFlight({ admissionControl: true }, deps as unknown as Parts);
  /** Fills the window at `nowMs`, and applies all after `delayMs`. Returns how many writes have started. */
  const round = (nowMs: number, delayMs = 1): number => {
    const started: Proposal[] = [];
    const write = () => ({ bytes: 0, caller: patientClient }) as Proposal;
    for (let next = write(); flight.room(next, false) === "any"; next = write()) {
      flight.start(next, nowMs);
      started.push(next);
    }
    core.applied += started.length;
    for (const proposal of started) {
      flight.noteApplied(proposal, nowMs + delayMs);
      flight.end(proposal);
    }
    flight.adjust(nowMs + delayMs);
    return started.length;
  };
  return { flight, round };
}

test("a backlog that a new leader inherits is not taken for its distance", () => {
  const { flight, round } = member();
  round(0);
  flight.restart(10);
  const full = round(10, 2_000);
  expect(round(2_020, 2_000)).toBeLessThanOrEqual(full);
  expect(round(4_030)).toBeLessThan(full);
});

test("the wait for an election does not shrink the window", () => {
  const { flight, round } = member();
  round(0);
  const full = round(10, 2_000);
  const write = { bytes: 0, caller: patientClient } as Proposal;
  flight.start(write, 2_020);
  flight.restart(4_000);
  flight.noteApplied(write, 4_001);
  flight.end(write);
  flight.adjust(4_001);
  expect(round(4_010)).toBe(full);
});
