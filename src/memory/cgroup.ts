/**
 * The memory of this process's control group. bin/limit-heap reads the same limit before Node.js starts.
 *
 * `process.constrainedMemory` misses the parents. With cgroup v1 it also takes the soft limit (Docker's --memory-reservation) for a
 * limit, although a process may exceed that.
 */

/** Returns "" for a file that cannot be read. */
export type ReadFile = (path: string) => string;

interface CgroupMemory {
  /** The lowest of the group and its parents. Infinite without a limit. */
  readonly limitBytes: number;
  /** What the kernel cannot reclaim: the anonymous memory of all processes in the group, and their files in a tmpfs. */
  readonly heldBytes: number;
  /** Socket buffers, which only version 2 charges against the limit. */
  readonly socketBytes: number;
}

/**
 * The limit files of each cgroup version, by its list of controllers in /proc/self/cgroup. Above memory.high, the kernel slows a process down
 * instead of ending it.
 */
const hierarchies = new Map([
  ["", { root: "/sys/fs/cgroup", files: ["memory.max", "memory.high"] }],
  ["memory", { root: "/sys/fs/cgroup/memory", files: ["memory.limit_in_bytes"] }],
]);

export function readCgroup(read: ReadFile): CgroupMemory {
  let limitBytes = Number.POSITIVE_INFINITY;
  let statistics = "";
  for (const [, controllers, group] of read("/proc/self/cgroup").matchAll(/^\d+:(.*?):(.*?)\/?$/gm)) {
    const { root, files } = hierarchies.get(controllers!) ?? { root: "", files: [] };
    // A container may see a path outside of it; its own group is at the root.
    for (const names = group!.split("/"); names.length > 0; names.pop())
      for (const file of files) {
        const directory = root + names.join("/");
        const limit = read(`${directory}/${file}`);
        limitBytes = Math.min(limitBytes, Number(limit) || limitBytes);
        if (limit !== "") statistics ||= read(`${directory}/memory.stat`);
      }
  }
  const figure = (name: string): number => Number(RegExp(`^${name} (\\d+)`, "m").exec(statistics)?.[1] ?? 0);
  return {
    // Version 1 also reports the limit of parents that a container cannot see.
    limitBytes: Math.min(limitBytes, figure("hierarchical_memory_limit") || limitBytes),
    heldBytes: (figure("anon") || figure("rss")) + figure("shmem"),
    socketBytes: figure("sock"),
  };
}
