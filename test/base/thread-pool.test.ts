/** If this fails, a member takes its thread pool for larger than it is, and its log's sync waits behind reads. */
import { expect, test } from "vitest";
import { poolThreadsOf } from "../../src/base/async/thread-pool.js";

const threads = (count: number, name = "node"): readonly string[] => Array(count).fill(name);

test("the variable is read as libuv reads it", () => {
  const variables = [undefined, "88", "", "0", "9x", "-1", "5000"];
  expect(variables.map((variable) => poolThreadsOf(variable, []))).toEqual([4, 88, 1, 1, 9, 1_024, 1_024]);
});

test("a variable that was set after the pool's start does not count", () => {
  expect(poolThreadsOf("8", [...threads(7), ...threads(4, "libuv-worker")])).toBe(4);
  expect(poolThreadsOf("88", threads(11))).toBe(4);
  expect(poolThreadsOf("88", threads(95))).toBe(88);
});

test("a thread that LevelDB has started from the pool does not count", () => {
  expect(poolThreadsOf(undefined, threads(5, "libuv-worker"))).toBe(4);
});
