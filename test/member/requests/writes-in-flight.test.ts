/** If this fails, each election during a flood doubles the queue in the log. */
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
    for (const proposal of started) {
      flight.noteApplied(proposal, nowMs + delayMs);
      flight.end(proposal);
    }
    flight.adjust(nowMs + delayMs);
    return started.length;
  };
  return { flight, round };
}

test("under a new leader, a member measures its distance with the first window", () => {
  const { flight, round } = member();
  const first = round(0);
  expect(round(10)).toBeGreaterThan(first);
  flight.restart(20);
  expect(round(20)).toBe(first);
});

test("a backlog that a new leader inherits does not open the window as a distance would", () => {
  const { flight, round } = member();
  round(0);
  flight.restart(10);
  const first = round(10, 2_000);
  expect(round(2_020)).toBeLessThanOrEqual(2 * first);
});
