/** If this fails, a member refuses writes far below the limit of its container, or is killed at that limit. */
import { expect, test } from "vitest";
import { cgroupLimitBytes } from "../../src/base/cgroup-limit.js";

const none = Number.POSITIVE_INFINITY;

test.for<[string, string, Record<string, number | "max">, number]>([
  ["no control groups", "", {}, none],
  ["version 2 without a limit", "0::/", { "memory.max": "max", "memory.high": "max" }, none],
  ["version 2 in a container", "0::/", { "memory.max": 500, "memory.high": "max" }, 500],
  ["memory.high", "0::/a.service", { "a.service/memory.max": 500, "a.service/memory.high": 400 }, 400],
  ["a limit of a parent", "0::/a/b:c", { "a/b:c/memory.max": "max", "a/memory.max": 300 }, 300],
  ["version 1 in a container", "4:memory:/docker/1\n0::/", { "memory/memory.limit_in_bytes": 500 }, 500],
  [
    "version 1 with a soft limit",
    "5:cpu,cpuacct:/b\n4:memory:/a",
    { "memory/a/memory.limit_in_bytes": 500, "memory/a/memory.soft_limit_in_bytes": 100 },
    500,
  ],
])("the limit of the container: %s", ([, groups, files, bytes]) => {
  const read = (path: string): string => {
    const text = path === "/proc/self/cgroup" ? groups : files[path.replace("/sys/fs/cgroup/", "")];
    return text === undefined ? "" : `${text}\n`;
  };
  expect(cgroupLimitBytes(read)).toBe(bytes);
});
