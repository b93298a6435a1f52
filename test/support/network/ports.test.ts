/** If two tests get one port, the clients of one can reach the server of the other, and see a store that has lost its keys. */
import { afterEach, expect, test, vi } from "vitest";

afterEach(() => void vi.restoreAllMocks());

/** A copy of the module knows as little of the others as another process does. */
function anotherCopy() {
  vi.resetModules();
  return import("./ports.js");
}

test("a port is given out once, also while nobody listens on it and all draw the same numbers", async () => {
  const [first, second] = [await anotherCopy(), await anotherCopy()];
  vi.spyOn(Math, "random").mockReturnValue(0.5);
  const [row, ...lists] = await Promise.all([
    second.freePortRow(6),
    first.freePorts(40),
    first.freePorts(3),
    second.freePorts(40),
  ]);
  const ports = [...Array.from({ length: 6 }, (_, at) => row + at), ...lists.flat()];
  expect(new Set(ports).size).toBe(6 + 40 + 3 + 40);
});
