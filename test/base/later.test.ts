import { describe, expect, test } from "vitest";
import { AssertionError } from "../../src/base/assert.js";
import { Later } from "../../src/base/async/later.js";

/** Records the outcomes that a listener receives. */
function listen<Value>(later: Later<Value>): unknown[] {
  const outcomes: unknown[] = [];
  later.settle({ resolve: (value) => outcomes.push(value), reject: (error) => outcomes.push({ error }) });
  return outcomes;
}

describe("a Later", () => {
  test("calls its listener synchronously from resolve", () => {
    const later = new Later<number>();
    const outcomes = listen(later);
    expect(outcomes).toEqual([]);
    later.resolve(1);
    expect(outcomes).toEqual([1]);
  });

  test("calls a listener immediately if the outcome is already known", () => {
    const resolved = new Later<number>();
    resolved.resolve(2);
    const rejected = new Later<number>();
    rejected.reject("no");
    expect([listen(resolved), listen(rejected)]).toEqual([[2], [{ error: "no" }]]);
  });

  test("reports only the first outcome, and only once", () => {
    const later = new Later<number>();
    const outcomes = listen(later);
    later.reject("first");
    later.resolve(3);
    later.reject("third");
    expect(outcomes).toEqual([{ error: "first" }]);
  });

  test("resolves with the converted value, and rejects if the conversion throws", () => {
    const doubled = new Later<number>();
    const outcomes = listen(doubled.map((value) => value * 2));
    doubled.resolve(4);
    const broken = new Later<number>();
    const failure = new Error("cannot");
    const brokenOutcomes = listen(
      broken.map(() => {
        throw failure;
      }),
    );
    broken.resolve(1);
    expect([outcomes, brokenOutcomes]).toEqual([[8], [{ error: failure }]]);
  });

  test("does not convert errors", () => {
    const later = new Later<number>();
    const outcomes = listen(later.map(() => "converted"));
    later.reject("no");
    expect(outcomes).toEqual([{ error: "no" }]);
  });

  test("refuses a second listener, because the first would wait forever", () => {
    const open = new Later<number>();
    listen(open);
    expect(() => listen(open)).toThrow(AssertionError);
    const resolved = new Later<number>();
    resolved.resolve(1);
    listen(resolved);
    expect(() => listen(resolved)).toThrow(AssertionError);
  });

  test("refuses a second conversion, and a conversion after a listener was set", () => {
    const converted = new Later<number>();
    converted.map(String);
    expect(() => converted.map(String)).toThrow(AssertionError);
    const settled = new Later<number>();
    listen(settled);
    expect(() => settled.map(String)).toThrow(AssertionError);
  });

  test("can be awaited like a promise", async () => {
    const later = new Later<number>();
    const awaited = (async () => (await later.map((value) => value + 1)) * 10)();
    later.resolve(1);
    expect(await awaited).toBe(20);
    const rejected = new Later<number>();
    rejected.reject(new Error("no"));
    await expect(rejected).rejects.toThrow("no");
  });
});
