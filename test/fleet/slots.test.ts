/** If these rules break, more machines than allowed reboot at once, or one never gets its turn. */
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { rebootLimits } from "../../src/fleet/limits.js";
import { changeSlots } from "../../src/fleet/rules/change.js";
import { readGroups } from "../../src/fleet/rules/group.js";
import { machineKey, type Voter } from "../../src/fleet/rules/quorum.js";
import { overdueHolders } from "../../src/fleet/rules/refusals.js";
import { freeSlot } from "../../src/fleet/rules/returns.js";
import { airlockKey } from "../../src/fleet/rules/semaphore.js";
import { type Plan, takeSlot } from "../../src/fleet/rules/slots.js";
import { currentWaiters } from "../../src/fleet/rules/waiters.js";
import { runs } from "../support/vitest/runs.js";
import { RebootingFleet, startMs } from "./rebooting-fleet.js";

const minuteMs = 60_000;
const hourMs = 60 * minuteMs;

describe("any order of requests", () => {
  // Any text can be an id, also the name of a property that every object has.
  const machines = ["a", "b", "c", "d", "e", "constructor", "__proto__"];
  const machine = fc.constantFrom(...machines);
  const step = fc.oneof(
    fc.record({ kind: fc.constant("take" as const), machine }),
    fc.record({ kind: fc.constant("return" as const), machine }),
    // The clock of a member may be wrong by years.
    fc.record({ kind: fc.constant("clock" as const), byMs: fc.integer({ min: -1e11, max: 1e11 }) }),
    // Another member plans before this step and commits after it.
    fc.record({ kind: fc.constant("race" as const), machine, other: machine }),
  );

  test("never has more holders than slots, and each machine has its turn once the others are back", async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: 3 }), fc.array(step, { maxLength: 60 }), (slots, steps) => {
        const fleet = new RebootingFleet();
        fleet.configure({ slots });
        const away = new Set<string>();
        const take = (id: string): void => {
          if (fleet.take(id).refusal === undefined) away.add(id);
        };
        for (const next of steps) {
          if (next.kind === "take") take(next.machine);
          else if (next.kind === "clock") fleet.nowMs += next.byMs;
          else if (next.kind === "return") {
            fleet.giveBack(next.machine);
            away.delete(next.machine);
          } else {
            const late = takeSlot(fleet.group, next.other, fleet.around);
            take(next.machine);
            if (fleet.commit(late.change) && late.refusal === undefined) away.add(next.other);
          }
          expect(away.size).toBeLessThanOrEqual(slots);
          expect(fleet.group.semaphore.holders).toEqual([...away].sort());
        }
        for (const holder of fleet.group.semaphore.holders) fleet.giveBack(holder);
        for (const id of machines) {
          expect(fleet.take(id).refusal).toBeUndefined();
          expect(Object.keys(fleet.group.record.heldSinceMs)).toEqual([id]);
          fleet.giveBack(id);
        }
        expect(fleet.group.waiters).toEqual([]);
      }),
      { numRuns: runs(100) },
    );
  });
});

describe("a machine", () => {
  test("keeps its slot when it asks again, and gives it back once", () => {
    const fleet = new RebootingFleet();
    expect(fleet.take("a").refusal).toBeUndefined();
    expect(fleet.take("a")).toEqual({ change: undefined });
    fleet.giveBack("a");
    expect(freeSlot(fleet.group, "a", "returned", fleet.nowMs)).toBeUndefined();
    expect(fleet.group.record.events.map(({ kind, subject }) => `${kind} ${subject}`)).toEqual([
      "taken a",
      "returned a",
    ]);
  });

  test("that is refused learns who is before it, and is remembered until it no longer asks", () => {
    const fleet = new RebootingFleet();
    fleet.take("a");
    fleet.nowMs += 2 * minuteMs;
    fleet.take("b");
    expect(fleet.take("c").refusal).toEqual({
      reason: "full",
      text: "all 1 semaphore slots currently locked, by a (for 2m0s); other machines that wait: 1",
    });
    // Each write goes through the log, so a request soon after another one leaves none.
    expect(fleet.take("c").change).toBeUndefined();
    fleet.nowMs += 40 * minuteMs;
    fleet.take("c");
    expect(currentWaiters(fleet.group, fleet.nowMs).map(({ id }) => id)).toEqual(["b", "c"]);
    fleet.nowMs += 40 * minuteMs;
    fleet.take("c");
    expect(fleet.group.waiters).toEqual([{ id: "c", sinceMs: startMs + 2 * minuteMs, askedMs: fleet.nowMs }]);
  });

  test("that airlock gave a slot counts, and its age begins when it is first seen", () => {
    const fleet = new RebootingFleet();
    fleet.writeAsAirlock({ slots: 1, holders: ["a"] });
    expect(fleet.take("b").refusal?.reason).toBe("full");
    expect(fleet.group.record.heldSinceMs).toEqual({ a: startMs });
    // Airlock takes the slot back. The next slot of the same machine is a new one.
    fleet.writeAsAirlock({ slots: 1, holders: [] });
    fleet.nowMs += hourMs;
    fleet.take("a");
    expect(fleet.group.record.heldSinceMs).toEqual({ a: fleet.nowMs });
  });
});

describe("a pause", () => {
  test("lasts from the return of a machine, and a wrong clock cannot make it longer", () => {
    const fleet = new RebootingFleet();
    fleet.configure({ slots: 2, pauseMs: 5 * minuteMs });
    fleet.take("a");
    expect(fleet.take("b").refusal).toBeUndefined();
    fleet.giveBack("a");
    fleet.nowMs += 4 * minuteMs;
    expect(fleet.take("c").refusal).toEqual({
      reason: "pause",
      text: "a machine has just come back, and the pause lasts 1m0s more",
    });
    // As if the clock had been a year ahead when the machine came back.
    fleet.nowMs -= 365 * 24 * hourMs;
    expect(fleet.take("c").refusal?.reason).toBe("pause");
    fleet.nowMs += 5 * minuteMs;
    expect(fleet.take("c").refusal).toBeUndefined();
  });
});

describe("a machine that does not come back", () => {
  const overdue = (freeOverdue: boolean): RebootingFleet => {
    const fleet = new RebootingFleet();
    fleet.configure({ overdueMs: hourMs, freeOverdue });
    fleet.take("a");
    fleet.nowMs += 2 * hourMs;
    return fleet;
  };

  test("is reported, and keeps its slot unless the group says otherwise", () => {
    const fleet = overdue(false);
    fleet.heldForMs = () => 2 * hourMs;
    expect(overdueHolders(fleet.group, fleet.nowMs)).toEqual(["a"]);
    expect(fleet.take("b").refusal?.reason).toBe("full");
  });

  test("loses its slot only by its certain age: the clock may have jumped", () => {
    const fleet = overdue(true);
    expect(fleet.take("b").refusal?.reason).toBe("full");
    fleet.heldForMs = () => 2 * hourMs;
    expect(fleet.take("b")).toMatchObject({ expired: ["a"] });
    expect(fleet.group.semaphore.holders).toEqual(["b"]);
  });

  test("keeps its slot if that would not make room for the next machine", () => {
    const fleet = new RebootingFleet();
    fleet.configure({ slots: 2, overdueMs: hourMs, freeOverdue: true });
    for (const id of ["a", "b"]) fleet.take(id);
    fleet.configure({ slots: 1, overdueMs: hourMs, freeOverdue: true });
    fleet.heldForMs = (id) => (id === "a" ? 2 * hourMs : 0);
    expect(fleet.take("c")).toMatchObject({ refusal: { reason: "full" } });
    fleet.heldForMs = () => 2 * hourMs;
    expect(fleet.take("c")).toMatchObject({ expired: ["a", "b"] });
  });
});

describe("the store's own machines", () => {
  const voters: readonly Voter[] = ["1", "2", "3"].map((id) => ({
    id,
    name: `m${id}`,
    isUp: true,
    brokenLinks: [],
  }));
  const fleetWithMembers = (): RebootingFleet => {
    const fleet = new RebootingFleet();
    fleet.configure({ slots: 3 });
    fleet.voters = voters;
    for (const { id } of voters) fleet.put(machineKey(id), `host${id}`);
    return fleet;
  };

  test("reboot one at a time, also from different groups, while others are not held up", () => {
    const fleet = fleetWithMembers();
    fleet.put(airlockKey("others"), '{"total_slots":1,"holders":["host2"]}');
    expect(fleet.take("host1").refusal).toEqual({
      reason: "quorum",
      text: "the store would lose its quorum: this machine runs a member, and others are down or about to reboot: m2",
    });
    expect(fleet.take("worker").refusal).toBeUndefined();
    fleet.put(airlockKey("others"), '{"total_slots":1,"holders":[]}');
    expect(fleet.take("host1").refusal).toBeUndefined();
  });

  test("cannot both get a slot at the same moment, even in different groups", () => {
    const fleet = fleetWithMembers();
    const plan = (id: string): Plan => takeSlot(fleet.group, id, fleet.around);
    const [first, second] = [plan("host1"), plan("host2")];
    // The last condition alone, because the keys of another group have not changed.
    const elsewhere = { ...second.change!, unchanged: second.change!.unchanged.slice(-1) };
    expect(fleet.commit(first.change)).toBe(true);
    expect(fleet.commit(elsewhere)).toBe(false);
  });

  test("wait if the other members do not reach each other", () => {
    const fleet = fleetWithMembers();
    fleet.voters = voters.map((voter) => ({ ...voter, brokenLinks: voter.id === "1" ? ["3"] : [] }));
    expect(fleet.take("host2").refusal?.text).toContain("others do not reach each other: m1, m3");
    expect(fleet.take("host3").refusal).toBeUndefined();
  });

  test("wait while another member has paused replication, whose own machine may reboot", () => {
    const fleet = fleetWithMembers();
    fleet.voters = voters.with(2, { ...voters[2]!, brokenLinks: ["1", "2", "3"] });
    expect(fleet.take("host1").refusal?.text).toMatch(/others are down or about to reboot: m3$/);
    expect(fleet.take("host3").refusal).toBeUndefined();
  });

  test("are known by their members' names too", () => {
    const fleet = fleetWithMembers();
    expect(fleet.take("m1").refusal).toBeUndefined();
    expect(fleet.take("host2").refusal?.text).toMatch(/about to reboot: m1$/);
  });

  test("wait while the holders of another group cannot be read", () => {
    const fleet = fleetWithMembers();
    fleet.put(airlockKey("broken"), "{");
    expect(fleet.take("host1").refusal?.text).toContain(`${airlockKey("broken")} is no JSON`);
    expect(fleet.take("worker").refusal).toBeUndefined();
  });

  const forget = (fleet: RebootingFleet, ids: readonly string[]) =>
    fleet.commit({ unchanged: [], writes: ids.map((id) => ({ key: machineKey(id), value: undefined })) });

  test("keep the quorum whichever records are missing, whoever is down, and in any order", () => {
    const ids = voters.map(({ id }) => id);
    const subsets = Array.from({ length: 8 }, (_, bits) => ids.filter((_id, at) => bits & (1 << at)));
    for (const missing of subsets)
      for (const down of [undefined, ...ids])
        for (const asking of subsets) {
          const fleet = fleetWithMembers();
          forget(fleet, missing);
          fleet.voters = voters.map((voter) => ({ ...voter, isUp: voter.id !== down }));
          const away = asking.filter((id) => fleet.take(`host${id}`).refusal === undefined);
          const gone = new Set([...away, down].filter(Boolean));
          expect(gone.size, JSON.stringify({ missing, down, asking })).toBeLessThanOrEqual(1);
          if (down === undefined) expect(away).toEqual(asking.slice(0, 1));
        }
  });

  test("hold up other machines only as far as missing records matter, and say so", () => {
    const fleet = fleetWithMembers();
    forget(fleet, ["3"]);
    for (const id of ["a", "b"]) expect(fleet.take(id).refusal).toBeUndefined();
    forget(fleet, ["2"]);
    expect(fleet.take("c").refusal).toEqual({
      reason: "unknown",
      text: expect.stringContaining("these members have not recorded their machines: m2, m3"),
    });
    fleet.configure({ slots: 1, freeOverdue: true });
    fleet.heldForMs = () => 2 * hourMs;
    expect(fleet.take("c")).toMatchObject({ expired: ["a", "b"] });
  });

  test("wait while another member is down, but a single member may always reboot", () => {
    const fleet = fleetWithMembers();
    fleet.voters = voters.map((voter) => ({ ...voter, isUp: voter.id !== "3" }));
    expect(fleet.take("host1").refusal?.reason).toBe("quorum");
    fleet.voters = voters.slice(0, 1);
    expect(fleet.take("host1").refusal).toBeUndefined();
  });
});

describe("limits", () => {
  test("a person may lower the slots at any time, and no machine loses one", () => {
    const fleet = new RebootingFleet();
    fleet.configure({ slots: 2 });
    for (const id of ["a", "b"]) fleet.take(id);
    fleet.configure({ slots: 1 });
    fleet.commit(changeSlots(fleet.group, 1, fleet.nowMs));
    expect(fleet.group.semaphore).toEqual({ slots: 1, holders: ["a", "b"] });
    fleet.giveBack("a");
    expect(fleet.take("c").refusal?.reason).toBe("full");
    fleet.giveBack("b");
    expect(fleet.take("c").refusal).toBeUndefined();
  });

  test("history and waiting machines are bounded, and a machine that is not remembered still gets its turn", () => {
    const fleet = new RebootingFleet();
    const last = `w${rebootLimits.waitersMax}`;
    fleet.take("a");
    for (let number = 0; number < rebootLimits.waitersMax; number++)
      fleet.put(`com.coreos.airlock/groups/default/quorate/waiting/w${number}`, waiter(`w${number}`));
    expect(fleet.take(last).change).toBeUndefined();
    fleet.giveBack("a");
    for (let round = 0; round < rebootLimits.eventsMax; round++) {
      expect(fleet.take(last).refusal).toBeUndefined();
      fleet.giveBack(last);
    }
    expect(fleet.group.record.events.length).toBe(rebootLimits.eventsMax);
  });

  test("a damaged semaphore stops its own group only", () => {
    const fleet = new RebootingFleet();
    fleet.take("a");
    fleet.put(airlockKey("broken"), "{");
    const { groups, problems } = readGroups(fleet.pairs);
    expect(groups.map(({ name }) => name)).toEqual(["default"]);
    expect(problems).toEqual([`the value of ${airlockKey("broken")} is no JSON`]);
  });
});

function waiter(id: string): string {
  return JSON.stringify({ id, sinceMs: startMs, askedMs: startMs });
}
