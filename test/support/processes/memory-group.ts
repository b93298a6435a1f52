/** A control group with a limit on memory, as a container has. The kernel kills a process that exceeds it. */
import { existsSync } from "node:fs";
import { readFile, rmdir, statfs, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runToEnd } from "./child-process.js";
import { createGroup } from "./control-groups.js";
import { type Missing, repositoryRoot } from "./server-binary.js";

/** TMPFS_MAGIC in statfs(2). */
const tmpfsType = 0x01021994;

/** The names of one version of the kernel's interface. */
interface Version {
  readonly limit: string;
  /** Absent without swap accounting. */
  readonly swapLimit: string;
  readonly swapValue: (bytes: number) => number;
  /** The line of `memory.stat` for memory that the kernel cannot reclaim. */
  readonly anonymous: RegExp;
}

const v1: Version = {
  limit: "memory.limit_in_bytes",
  swapLimit: "memory.memsw.limit_in_bytes",
  swapValue: (bytes) => bytes,
  anonymous: /^rss (\d+)$/m,
};
const v2: Version = {
  limit: "memory.max",
  swapLimit: "memory.swap.max",
  swapValue: () => 0,
  anonymous: /^anon (\d+)$/m,
};

export class MemoryGroup implements AsyncDisposable {
  private constructor(
    private readonly path: string,
    private readonly version: Version,
  ) {}

  /** `directory` holds the data of the processes. */
  static async create(limitMib: number, directory = tmpdir()): Promise<MemoryGroup | Missing> {
    if ((await statfs(directory)).type === tmpfsType)
      return { missing: "temporary files are in memory, and would count for the container: set TMPDIR" };
    let group: MemoryGroup | undefined;
    try {
      const { path, version: number } = await createGroup("memory");
      const version = number === 1 ? v1 : v2;
      group = new MemoryGroup(path, version);
      const bytes = limitMib * 2 ** 20;
      await writeFile(join(path, version.limit), String(bytes), { flag: "r+" });
      const swapLimit = join(path, version.swapLimit);
      if (existsSync(swapLimit)) await writeFile(swapLimit, String(version.swapValue(bytes)));
      await group.checkSeen(limitMib);
      return group;
    } catch (error) {
      await group?.[Symbol.asyncDispose]();
      return { missing: `no control group with a memory limit can be made: ${(error as Error).message}` };
    }
  }

  /** The command that runs another one in the group. That one is there from its start, so it sees the limit. */
  get prefix(): readonly string[] {
    return ["env", "NODE_OPTIONS=", "sh", "-c", 'echo $$ >"$0/cgroup.procs" && exec "$@"', this.path];
  }

  /** A group may exist, and yet take no process, or be hidden from it. */
  private async checkSeen(limitMib: number): Promise<void> {
    const script = '. "$0" && echo "$NODE_OPTIONS"';
    const [command, ...args] = [...this.prefix, "sh", "-c", script, join(repositoryRoot, "bin/limit-heap")];
    const probe = await runToEnd(command!, args);
    const heapMib = Number(/=(\d+)/.exec(probe.stdout)?.[1]);
    if (!(heapMib < limitMib)) throw new Error(`a process does not see the limit. ${probe.stderr}`);
  }

  async anonymousMib(): Promise<number> {
    const [, bytes] = this.version.anonymous.exec(await readFile(join(this.path, "memory.stat"), "utf8"))!;
    return Math.round(Number(bytes) / 2 ** 20);
  }

  /** Its processes must have exited. */
  [Symbol.asyncDispose](): Promise<void> {
    return rmdir(this.path);
  }
}
