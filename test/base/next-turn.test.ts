/** Long work must share the event loop. If this fails, ten clients that read everything delay all other clients. */
import { expect, test } from "vitest";
import { nextShare } from "../../src/base/async/next-turn.js";

test("only one waiting caller continues in each turn, in the order of waiting", async () => {
  const order: string[] = [];
  const work = async (name: string, slices: number): Promise<void> => {
    for (let slice = 1; slice <= slices; slice++) {
      await nextShare();
      order.push(`${name}${slice}`);
    }
  };
  let working = true;
  const all = Promise.all([work("a", 3), work("b", 1), work("c", 2)]).then(() => {
    working = false;
  });
  const perTurn: number[] = [];
  while (working) {
    const before = order.length;
    await new Promise((resolve) => setImmediate(resolve));
    perTurn.push(order.length - before);
  }
  await all;
  expect(order).toEqual(["a1", "b1", "c1", "a2", "c2", "a3"]);
  expect(Math.max(...perTurn)).toBe(1);
});
