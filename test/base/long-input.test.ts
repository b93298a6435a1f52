/** These read what a client sends. If one needs quadratic time, a single request stops the event loop of a member for minutes. */
import { expect, test } from "vitest";
import { prefixRange } from "../../src/base/collections/key-interval.js";
import { parseAddressUrl } from "../../src/base/go/url.js";
import { GoValueError } from "../../src/base/go/values.js";

const length = 100_000;
/** Linear time is a few ms for this length, and quadratic time many seconds. Other processes do not add to CPU time. */
const cpuMsMax = 1_000;

function cpuMsOf(work: () => void): number {
  const before = process.cpuUsage();
  work();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1_000;
}

// Without the flag "s", a dot does not match U+2028, and Go does not count it as a control character.
test.each([
  ["http://", "a", "/\u2028x"],
  ["http://[", "]", ":\u2028x"],
  ["unix://", "a", "/\u2028?"],
  ["unix://", ":", "\u2028x"],
])("a long URL is refused in linear time: %j, many %j, %j", (start, repeated, end) => {
  const url = start + repeated.repeat(length) + end;
  expect(cpuMsOf(() => expect(() => parseAddressUrl(url)).toThrow(GoValueError))).toBeLessThan(cpuMsMax);
});

test("the range of a long prefix is found in linear time", () => {
  const start = "\xff".repeat(length);
  const check = () => expect(prefixRange(`${start}a\xff`).end).toBe(`${start}b`);
  expect(cpuMsOf(check)).toBeLessThan(cpuMsMax);
});
