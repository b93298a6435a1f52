import { expect, test } from "vitest";
import { RecordTable } from "../../../src/extensions/dns/record-table.js";
import { Dice } from "../../support/dice.js";

test("the table keeps its order while blocks are split and emptied", () => {
  const [table, model, dice] = [new RecordTable(), new Set<string>(), new Dice(1)];
  const check = (): void => {
    for (const prefix of ["0/", "1/", "2/", "3/"])
      expect([...table.below(prefix)].map(({ key }) => key)).toEqual(
        [...model].filter((key) => key.startsWith(prefix)).sort(),
      );
    expect(table.bytes > 0).toBe(model.size > 0);
    expect(table.bytes).toBeGreaterThanOrEqual(0);
  };
  for (let step = 0; step < 20_000; step++) {
    const key = `${dice.below(3)}/${dice.below(3_000)}`;
    expect(table.get(key) !== undefined).toBe(model.has(key));
    if (dice.chance(0.8)) {
      table.set({ key, problem: "" });
      model.add(key);
    } else {
      table.delete(key);
      model.delete(key);
    }
  }
  check();
  for (const prefix of ["1/", "0/", "2/"]) {
    for (const key of model) if (key.startsWith(prefix) && model.delete(key)) table.delete(key);
    check();
  }
});
