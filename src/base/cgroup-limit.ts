/**
 * The memory limit of this process's control group and its parents, as bin/limit-heap reads it before Node.js starts.
 *
 * `process.constrainedMemory` misses the parents. With cgroup v1 it also takes the soft limit (Docker's --memory-reservation) for a
 * limit, although a process may exceed that.
 */
import { readFileSync } from "node:fs";

/** By the list of controllers in /proc/self/cgroup. Above memory.high, the kernel slows a process down instead of ending it. */
const hierarchies = new Map([
  ["", { root: "/sys/fs/cgroup", files: ["memory.max", "memory.high"] }],
  ["memory", { root: "/sys/fs/cgroup/memory", files: ["memory.limit_in_bytes"] }],
]);

/** Infinite without a limit. `read` returns "" for a file that cannot be read. */
export function cgroupLimitBytes(read = readOrEmpty): number {
  let bytes = Number.POSITIVE_INFINITY;
  for (const [, controllers, group] of read("/proc/self/cgroup").matchAll(/^\d+:(.*?):(.*?)\/?$/gm)) {
    const { root, files } = hierarchies.get(controllers!) ?? { root: "", files: [] };
    // A container may see a path outside of it; its own limit is at the root.
    for (const names = group!.split("/"); names.length > 0; names.pop())
      for (const file of files)
        bytes = Math.min(bytes, Number(read(`${root}${names.join("/")}/${file}`)) || bytes);
  }
  return bytes;
}

function readOrEmpty(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return "";
  }
}
