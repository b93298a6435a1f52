/** If this fails, each election during a flood doubles the queue in the log. */
import { expect, test } from "vitest";
import type { Proposal } from "../../../src/member/requests/proposal.js";
import { WritesInFlight } from "../../../src/member/requests/writes-in-flight.js";
import { patientClient } from "../../support/fakes/callers.js";
import { testMemory } from "../../support/fakes/test-memory.js";
import { fakeDriver, type Parts } from "../fakes.js";

test("under a new leader, a member measures its distance with the first window", () => {
  const core = { applied: 0, raft: { state: { tracker: { config: { voters: [1n, 2n, 3n] } } } } };
  const deps = { core, driver: fakeDriver(), memory: testMemory, quorumDiskMs: () => 0 };
  const flight = new WritesInFlight({ admissionControl: true }, deps as unknown as Parts);
  /** Fills the window at `nowMs`, and applies all a millisecond later. Returns how many writes have started. */
  const round = (nowMs: number): number => {
    const started: Proposal[] = [];
    const write = () => ({ bytes: 0, caller: patientClient }) as Proposal;
    for (let next = write(); flight.room(next, false) === "any"; next = write()) {
      flight.start(next, nowMs);
      started.push(next);
    }
    for (const proposal of started) {
      flight.noteApplied(proposal, nowMs + 1);
      flight.end(proposal);
    }
    flight.adjust(nowMs + 1);
    return started.length;
  };
  const first = round(0);
  expect(round(10)).toBeGreaterThan(first);
  flight.restart(20);
  expect(round(20)).toBe(first);
});
