/** A failing plan of mixed faults becomes shorter, although a run does not fail each time. */
import { describe, expect, test } from "vitest";
import { drawPlan, type MixPlan } from "../../../cluster-test/faults/plan.js";
import { shorten } from "../../../cluster-test/faults/shorten.js";

const plan = drawPlan({ seed: 3, members: 3, bouts: 40, boutMs: 10_000 });

function kindsIn({ bouts }: MixPlan): readonly (readonly string[])[] {
  return bouts.map((bout) => bout.map(({ fault }) => fault.kind));
}

/** Fails if a bout with the first kind comes before one with the second, but only in every second try. */
function failsAfter(first: string, second: string) {
  let runs = 0;
  return {
    runs: () => runs,
    fails: async (part: MixPlan): Promise<boolean> => {
      const kinds = kindsIn(part);
      const begin = kinds.findIndex((bout) => bout.includes(first));
      const isBroken = begin >= 0 && kinds.slice(begin + 1).some((bout) => bout.includes(second));
      return runs++ % 2 === 1 && isBroken;
    },
  };
}

describe("a failing plan", () => {
  const begin = kindsIn(plan).findIndex((bout) => bout.includes("kill"));
  const end = kindsIn(plan).findIndex((bout, at) => at > begin + 5 && bout.includes("compact"));

  test("keeps only the faults that make it fail", async () => {
    const { fails } = failsAfter("kill", "compact");
    const shortest = await shorten(plan, { failedBout: end, tries: 2, fails, isOver: () => false });
    expect(kindsIn(shortest!)).toEqual([["kill"], ["compact"]]);
    expect(shortest!.clockRates).toEqual([1, 1, 1]);
    expect(shortest!.boutMs).toBe(plan.boutMs);
  });

  test("is repeated no more when the time is over, and keeps what it has", async () => {
    const { fails, runs } = failsAfter("kill", "compact");
    const isOver = (): boolean => runs() >= 10;
    const shortest = await shorten(plan, { failedBout: end, tries: 2, fails, isOver });
    expect(runs()).toBe(10);
    expect(shortest!.bouts.length).toBeLessThan(plan.bouts.length);
    const kinds = kindsIn(shortest!).flat();
    expect(kinds).toEqual(expect.arrayContaining(["kill", "compact"]));
  });

  test("keeps one bout if it fails without any fault", async () => {
    const fails = async ({ bouts }: MixPlan): Promise<boolean> => {
      expect(bouts).not.toEqual([]);
      return true;
    };
    const shortest = await shorten(plan, { failedBout: end, tries: 2, fails, isOver: () => false });
    expect(shortest!.bouts).toEqual([[]]);
  });

  test("without a part that fails again gives nothing", async () => {
    const shortest = await shorten(plan, {
      failedBout: end,
      tries: 2,
      fails: async () => false,
      isOver: () => false,
    });
    expect(shortest).toBeUndefined();
  });
});
