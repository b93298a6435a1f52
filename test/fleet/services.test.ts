/** If these rules break, a reboot takes a service down, a bad update reaches all machines, or a machine waits without a reason. */
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { requestSlot } from "../../src/fleet/lock.js";
import { readGroup } from "../../src/fleet/rules/group.js";
import { instanceKey } from "../../src/fleet/rules/instances.js";
import { machineKey } from "../../src/fleet/rules/quorum.js";
import { drainKey, drainOf } from "../../src/fleet/rules/reboot.js";
import { freeSlot } from "../../src/fleet/rules/returns.js";
import { airlockKey } from "../../src/fleet/rules/semaphore.js";
import { serviceRefusals } from "../../src/fleet/rules/services.js";
import { machinesOf } from "../../src/fleet/rules/status.js";
import { instancesFor, servicesDown } from "../../src/fleet/survey.js";
import { runs } from "../support/vitest/runs.js";
import { RebootingFleet } from "./rebooting-fleet.js";

/** A group with many slots, and one healthy instance of shop on each of these machines. */
function fleetWith(...machines: readonly string[]): RebootingFleet {
  const fleet = new RebootingFleet();
  fleet.configure({ slots: 5 });
  for (const machine of machines) fleet.register("shop", machine, "healthy");
  return fleet;
}

/** The machine drains, is told to reboot, and goes down. */
function goDown(fleet: RebootingFleet, machine: string): void {
  expect(fleet.take(machine).next).toBe("drain");
  fleet.register("shop", machine, "draining");
  expect(Object.keys(fleet.endDrain(machine))).toEqual(["change"]);
  fleet.register("shop", machine, undefined);
}

const holders = (fleet: RebootingFleet) => fleet.group.semaphore.holders;
const lastNote = (fleet: RebootingFleet) => fleet.group.record.events.at(-1)?.note;

describe("a service's minimum", () => {
  test("holds also while the other machine is down and has no record", () => {
    const fleet = fleetWith("a", "b");
    goDown(fleet, "a");
    expect(fleet.take("b").refusal).toEqual({
      reason: "minimum",
      text: "the service shop would have 0 healthy instances, and needs 1; a.example [a] holds a slot",
    });
  });

  test("counts no instance on a machine that airlock has let reboot, and none that is sick", () => {
    const fleet = fleetWith("a", "b");
    fleet.register("shop", "c", "unhealthy");
    fleet.writeAsAirlock({ slots: 5, holders: ["a"] });
    expect(fleet.take("b").refusal?.reason).toBe("minimum");
  });

  test("can be higher, or zero", () => {
    const fleet = fleetWith("b", "c");
    fleet.register("shop", "a", "healthy", 3);
    expect(fleet.take("a").refusal?.text).toBe(
      "the service shop would have 2 healthy instances, and needs 3",
    );
    for (const other of ["b", "c"]) fleet.register("shop", other, "unhealthy");
    fleet.register("shop", "a", "healthy", 0);
    expect(fleet.take("a").next).toBe("drain");
  });

  test("holds back neither the only machine of a service, nor one whose instance is sick", () => {
    expect(fleetWith("a").take("a").next).toBe("drain");
    const fleet = fleetWith();
    for (const machine of ["a", "b"]) fleet.register("shop", machine, "unhealthy");
    expect(Object.keys(fleet.take("a"))).toEqual(["change", "expired"]);
    fleet.giveBack("a");
    expect(holders(fleet)).toEqual([]);
  });

  test("takes nothing that it cannot read for a spare instance, for no instance, or for a free group", () => {
    const fleet = fleetWith("a");
    fleet.put(instanceKey("shop", "b", "b:80"), "no JSON");
    expect(fleet.take("a").refusal?.detail).toBe("its record cannot be read");
    expect(fleet.take("b").next).toBe("drain");
    const other = fleetWith("a", "b");
    other.put(airlockKey("workers"), "no JSON");
    expect(other.take("a").refusal?.text).toContain(airlockKey("workers"));
    expect(other.take("no-services").refusal).toBeUndefined();
  });

  test("can be overridden on record, and the drain does not undo that", () => {
    const fleet = fleetWith("a", "b");
    goDown(fleet, "a");
    expect(fleet.take("b", ["quorum", "times"]).refusal?.reason).toBe("minimum");
    expect(fleet.take("b", ["services"]).next).toBe("drain");
    expect(lastNote(fleet)).toMatch(/^got a slot by an override, although the service shop would have 0/);
    expect(fleet.endDrain("b").refusal).toBeUndefined();
  });
});

describe("a drain", () => {
  test("ends without a reboot if the spare instance fails meanwhile", () => {
    const fleet = fleetWith("a", "b");
    fleet.take("a");
    fleet.register("shop", "b", "unhealthy");
    expect(fleet.endDrain("a").refusal).toMatchObject({
      text: expect.stringContaining("b.example [b] is not healthy"),
      detail: "check failed",
    });
    expect(fleet.group.waiters).toMatchObject([{ id: "a" }]);
    expect([holders(fleet), drainOf("a", fleet.pairs), fleet.group.record.returnedMs]).toEqual([
      [],
      undefined,
      0,
    ]);
  });

  test("ends without a reboot if a member fails meanwhile", () => {
    const fleet = fleetWith("a", "b");
    const voters = ["a", "b", "c"].map((id) => ({ id, name: `m-${id}`, isUp: true, brokenLinks: [] }));
    for (const { id } of voters) fleet.put(machineKey(id), id);
    fleet.voters = voters;
    fleet.take("a");
    fleet.voters = voters.map((voter) => ({ ...voter, isUp: voter.id !== "c" }));
    expect(fleet.endDrain("a").refusal?.reason).toBe("quorum");
  });

  test("that nobody waits for frees the slot when its lease ends", () => {
    const fleet = fleetWith("a", "b");
    fleet.take("a");
    fleet.put(drainKey("a"), undefined);
    expect(fleet.take("b").next).toBe("drain");
    expect(holders(fleet)).toEqual(["b"]);
  });

  test("is not repeated for a lost answer, but after the instances have returned", () => {
    const fleet = fleetWith("a", "b");
    fleet.take("a");
    fleet.register("shop", "a", "draining");
    fleet.endDrain("a");
    expect(fleet.take("a").next).toBeUndefined();
    fleet.put(drainKey("a"), undefined);
    fleet.register("shop", "a", "healthy");
    expect(fleet.take("a").next).toBe("drain");
  });

  test("ends if a machine that has postponed its reboot is needed again, but its slot stays", () => {
    const fleet = fleetWith("a", "b");
    fleet.take("a");
    fleet.register("shop", "a", "draining");
    fleet.endDrain("a");
    fleet.register("shop", "b", "unhealthy");
    expect(fleet.take("a").refusal?.reason).toBe("minimum");
    expect([holders(fleet), drainOf("a", fleet.pairs)]).toEqual([["a"], undefined]);
    expect(machinesOf(fleet.group, fleet.around)[0]?.reason).toContain("check failed");
  });
});

test("two machines that have postponed their reboots do not wait for each other", () => {
  const fleet = fleetWith("a", "b");
  goDown(fleet, "a");
  fleet.register("shop", "b", "unhealthy");
  fleet.take("b");
  for (const machine of ["a", "b"]) {
    fleet.put(drainKey(machine), undefined);
    fleet.register("shop", machine, "healthy");
  }
  // Each may still act on its answer.
  expect(fleet.take("b").refusal?.reason).toBe("minimum");
  expect(fleet.take("a").next).toBe("drain");
  expect(fleet.take("b").refusal?.reason).toBe("minimum");
});

describe("a machine that is back", () => {
  function broken(): RebootingFleet {
    const fleet = fleetWith("a", "b", "c");
    goDown(fleet, "a");
    fleet.register("shop", "a", "unhealthy");
    fleet.giveBack("a");
    return fleet;
  }

  test("with a broken service stops the others of that service, also where slots are free", () => {
    const fleet = broken();
    fleet.register("mail", "d", "healthy");
    const reason = "shop at a:80 is unhealthy: check failed";
    expect(fleet.take("b").refusal).toEqual({
      reason: "recovery",
      text: `a.example [a] has rebooted, and shop at a:80 is unhealthy`,
      detail: "check failed",
    });
    expect(machinesOf(fleet.group, fleet.around)[0]).toMatchObject({
      host: "a.example",
      state: "recovers",
      reason,
    });
    expect(fleet.take("d").next).toBe("drain");
  });

  test("never loses its slot by its age, and may reboot again for a fix", () => {
    const fleet = broken();
    fleet.configure({ slots: 1, freeOverdue: true });
    fleet.heldForMs = () => Infinity;
    expect(fleet.take("d").refusal?.text).toContain("not healthy again yet");
    expect(fleet.take("a").refusal).toBeUndefined();
    expect(fleet.take("d").refusal?.reason).toBe("full");
    fleet.configure({ slots: 5 });
    expect(fleet.take("b").refusal?.reason).toBe("recovery");
    fleet.giveBack("a");
    expect(holders(fleet)).toEqual(["a"]);
  });

  test.each([
    ["window", { slots: 0 }],
    ["window", { windows: ["Sun 00:00-01:00"] }],
    ["quorum", {}],
  ])(
    "reboots again only as a new reboot would, whatever its first one has ignored: %s",
    (reason, settings) => {
      const fleet = fleetWith("a", "b");
      fleet.take("a", ["times", "quorum"]);
      fleet.endDrain("a");
      fleet.register("shop", "a", "unhealthy");
      fleet.giveBack("a");
      fleet.configure({ slots: 5, ...settings });
      fleet.voters = ["a", "b", "c"].map((id) => ({ id, name: id, isUp: id !== "c", brokenLinks: [] }));
      for (const { id } of fleet.voters) fleet.put(machineKey(id), id);
      expect(fleet.take("a").refusal?.reason).toBe(reason);
      expect(machinesOf(fleet.group, fleet.around)[0]?.reason).toContain("it cannot reboot again now");
      expect(fleet.take("a", ["times", "quorum"]).refusal).toBeUndefined();
    },
  );

  test.each([
    [
      "at another address",
      (fleet: RebootingFleet) =>
        fleet.put(instanceKey("shop", "a", "a:81"), fleet.store.get(instanceKey("shop", "b", "b:80"))!.value),
    ],
    [
      "by a person",
      (fleet: RebootingFleet) => fleet.commit(freeSlot(fleet.group, "a", "freed", fleet.nowMs)),
    ],
    ["by an older release", (fleet: RebootingFleet) => fleet.writeAsAirlock({ slots: 5, holders: [] })],
  ])("ends its reboot %s", (_, end) => {
    const fleet = broken();
    end(fleet);
    expect(fleet.take("b").next).toBe("drain");
    expect([holders(fleet), fleet.group.reboots.map(({ machine }) => machine)]).toEqual([["b"], ["b"]]);
  });

  test("is overdue only if it does not report after its second reboot", () => {
    const fleet = broken();
    const stateAfterHours = (hours: number) => {
      fleet.nowMs += hours * 3_600_000;
      return machinesOf(fleet.group, fleet.around)[0]?.state;
    };
    expect(stateAfterHours(2)).toBe("recovers");
    fleet.take("a");
    expect([stateAfterHours(0.5), stateAfterHours(1)]).toEqual(["reboots", "overdue"]);
  });

  test("is not healthy by a record from before its reboot", () => {
    const fleet = fleetWith("a", "b");
    fleet.take("a");
    fleet.endDrain("a");
    fleet.giveBack("a");
    expect(machinesOf(fleet.group, fleet.around)).toMatchObject([
      { reason: "shop has not registered again" },
    ]);
  });
});

describe("a survey", () => {
  // Names that begin with each other, and characters on both sides of the slash.
  const name = fc.constantFrom("a", "a-b", "a.b", "a/b", "a0", "ab", "b", "é");
  const state = fc.constantFrom("healthy" as const, "unhealthy" as const, "draining" as const);
  const records = fc.array(fc.tuple(name, name, state, fc.nat(4)), { maxLength: 80, size: "max" });

  test("gives the answers that all records would give", async () => {
    await fc.assert(
      fc.asyncProperty(records, name, name, async (all, asker, holder) => {
        const fleet = fleetWith();
        for (const [service, machine, state, minimum] of all)
          fleet.register(service, machine, state, minimum);
        fleet.take(holder, ["services"]);
        fleet.endDrain(holder);
        fleet.giveBack(holder);
        const { instances, pairs } = fleet.around;
        const reasons = (some: typeof instances) =>
          serviceRefusals(asker, some, pairs).map(({ text }) => text.split(";")[0]);
        expect(reasons(await instancesFor(fleet.store, asker, pairs))).toEqual(reasons(instances));
        const byService = Map.groupBy(instances, ({ service }) => service);
        const down = [...byService].filter(([, own]) => own.every(({ state }) => state !== "healthy"));
        expect(await servicesDown(fleet.store)).toEqual(down.map(([service]) => service));
      }),
      { numRuns: runs(100) },
    );
  });

  test("for one decision costs no more with 5,000 machines than with 200", async () => {
    const costWith = async (count: number) => {
      const fleet = fleetWith();
      for (let at = 0; at < count; at++) fleet.register(`service${at % 10}`, `host${10_000 + at}`, "healthy");
      const site = {
        store: fleet.store,
        group: () => readGroup("default", fleet.pairs, 1)!,
        nowMs: () => fleet.nowMs,
        heldForMs: () => 0,
        voters: async () => [],
        pause: async () => {},
      };
      const onPlan = () => fleet.register("service0", "host10100", "draining");
      expect(await requestSlot(site, { machine: "host10100", ignores: [], onPlan })).toBeUndefined();
      return fleet.store.cost;
    };
    const [small, large] = [await costWith(200), await costWith(5_000)];
    expect(large.reads).toBeLessThanOrEqual(small.reads);
    expect(large.keys).toBeLessThanOrEqual(1.1 * small.keys);
  });
});
