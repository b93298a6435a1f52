/** If this fails, a member in a container takes more keys than its memory holds, or more threads than it may, and the system ends it. */
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { expect, test } from "vitest";
import { repositoryRoot } from "../../support/processes/server-binary.js";
import { isLeftOut, succeeds } from "../../support/vitest/leave-out.js";

const mib = 1024 * 1024;

/** The value of a variable after a file of bin/ has set it. */
function variableAfter(file: string, name: string, before: string | undefined, prepare: string): string {
  const script = `${prepare}\n. "$1" && echo "$${name}"`;
  return execFileSync("unshare", ["-rm", "sh", "-c", script, "sh", join(repositoryRoot, "bin", file)], {
    encoding: "utf8",
    env: { ...process.env, [name]: before },
    stdio: ["ignore", "pipe", "ignore"],
  }).trim();
}

const nodeOptions = (before: string, prepare: string): string =>
  variableAfter("limit-heap", "NODE_OPTIONS", before, prepare);

/** Replaces the control groups by one with this limit, which the test sees as the root. */
const limitTo = (bytes: string, high = "max"): string =>
  `mount -t tmpfs none /sys/fs/cgroup && cd /sys/fs/cgroup && echo ${bytes} >memory.max && echo ${high} >memory.high || exit 1`;

const canMount = succeeds(() => nodeOptions("", limitTo("max")));
const withMounts = test.skipIf(isLeftOut(canMount ? undefined : "unshare cannot mount"));

withMounts("the limit of the heap is a part of the memory of a control group", () => {
  const ofMachine = nodeOptions("", limitTo("max"));
  expect(ofMachine).toMatch(/^--max-old-space-size=\d{3,}$/);
  expect(nodeOptions("", limitTo(String(2 ** 60)))).toBe(ofMachine);
  expect(nodeOptions("", limitTo(String(500 * mib)))).toBe("--max-old-space-size=300");
  expect(nodeOptions("", limitTo("max", String(500 * mib)))).toBe("--max-old-space-size=300");
  const hiddenParent = `${limitTo("max")}
    mkdir memory && echo hierarchical_memory_limit ${500 * mib} >memory/memory.stat && mount -t tmpfs none /proc && mkdir /proc/self &&
    echo 4:memory:/task/container >/proc/self/cgroup && echo MemTotal: 16777216 kB >/proc/meminfo`;
  expect(nodeOptions("", hiddenParent)).toBe("--max-old-space-size=300");
  // Node.js takes the last of two values.
  const own = "--max-old-space-size=128";
  expect(nodeOptions(own, limitTo(String(500 * mib)))).toBe(`--max-old-space-size=300 ${own}`);
});

/** `ofUser`: as `ulimit -u`, which a test may not be allowed to raise. */
function poolThreads(ofGroup: string, ofUser: string, own?: string, last = ""): string {
  const limits = `node() { :; }
    mount -t tmpfs none /proc && mkdir /proc/self && echo 0::/ >/proc/self/cgroup &&
    echo "Max processes  ${ofUser}  unlimited  processes" >/proc/self/limits`;
  const prepare = `${limitTo("max")}\necho ${ofGroup} >pids.max\n${limits}\n${last}`;
  return variableAfter("limit-threads", "UV_THREADPOOL_SIZE", own, prepare);
}

withMounts("the thread pool takes a part of the tasks of its user", () => {
  expect(["4096", "256", "32"].map((tasks) => poolThreads("max", tasks))).toEqual(["88", "16", "4"]);
});

withMounts("the thread pool takes a part of the tasks of a control group", () => {
  const threads = (tasks: string, own?: string): string => poolThreads(tasks, "unlimited", own);
  expect([threads("max"), threads("4096"), threads("64"), threads("64", "30")]).toEqual([
    "88",
    "88",
    "16",
    "30",
  ]);
});

withMounts("the thread pool shrinks beside other tasks, and under a limit that is hidden", () => {
  expect(poolThreads("256", "unlimited", undefined, "echo 216 >pids.current")).toBe("10");
  expect(poolThreads("max", "unlimited", undefined, "node() { return 134; }")).toBe("4");
});
