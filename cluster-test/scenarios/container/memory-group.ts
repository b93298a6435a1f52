/** A control group with a limit on memory, as a container has. The kernel kills a process that exceeds it. */
import { existsSync, rmdirSync } from "node:fs";
import { readFile, statfs, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { TestProcess } from "../../../test/support/processes/child-process.js";
import { type Missing, repositoryRoot } from "../../../test/support/processes/server-binary.js";
import { createGroup } from "../../cluster/control-groups.js";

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

export class MemoryGroup {
  private constructor(
    private readonly path: string,
    private readonly version: Version,
  ) {}

  static async create(limitMib: number): Promise<MemoryGroup | Missing> {
    if ((await statfs(tmpdir())).type === tmpfsType)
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
      group?.remove();
      return { missing: `no control group with a memory limit can be made: ${(error as Error).message}` };
    }
  }

  /** The program is in the group from its start, so it sees the limit. */
  start(command: string, args: readonly string[]): TestProcess {
    const script = 'echo $$ >"$0/cgroup.procs" && exec "$@"';
    return new TestProcess("sh", ["-c", script, this.path, command, ...args], { env: { NODE_OPTIONS: "" } });
  }

  /** A group may exist, and yet take no process, or be hidden from it. */
  private async checkSeen(limitMib: number): Promise<void> {
    const script = '. "$0" && echo "$NODE_OPTIONS"';
    const probe = this.start("sh", ["-c", script, join(repositoryRoot, "bin/limit-heap")]);
    await probe.exited;
    const heapMib = Number(/=(\d+)/.exec(probe.stdout.text)?.[1]);
    if (!(heapMib < limitMib)) throw new Error(`a process does not see the limit. ${probe.stderr.text}`);
  }

  async anonymousMib(): Promise<number> {
    const [, bytes] = this.version.anonymous.exec(await readFile(join(this.path, "memory.stat"), "utf8"))!;
    return Math.round(Number(bytes) / 2 ** 20);
  }

  /** Its processes must have exited. */
  remove(): void {
    rmdirSync(this.path);
  }
}
