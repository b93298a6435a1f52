/** Gives each member the same share of a core, so that the load generator can offer more than the cluster does. */
import { rmdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { TestProcess } from "../../test/support/processes/child-process.js";
import { type ControlGroup, createGroup } from "../../test/support/processes/control-groups.js";

/** The period is short, so that a member is slow rather than paused. */
const periodUs = 20_000;

export class CpuLimits implements AsyncDisposable {
  private readonly groups: ControlGroup[] = [];

  /** Rejects if this host gives no cgroup with the CPU controller. */
  async add(pid: number): Promise<void> {
    const group = await createGroup("cpu");
    this.groups.push(group);
    await limit(group, undefined);
    await write(group, "cgroup.procs", pid);
  }

  /** In percent of one core. Undefined lifts the limits. */
  async set(percent: number | undefined): Promise<void> {
    for (const group of this.groups) await limit(group, percent && (periodUs * percent) / 100);
  }

  /** The processes must have exited. */
  async [Symbol.asyncDispose](): Promise<void> {
    for (const { path } of this.groups.splice(0)) await rmdir(path);
  }
}

async function limit(group: ControlGroup, quotaUs: number | undefined): Promise<void> {
  if (group.version === 2) return write(group, "cpu.max", `${quotaUs ?? "max"} ${periodUs}`);
  await write(group, "cpu.cfs_period_us", periodUs);
  await write(group, "cpu.cfs_quota_us", quotaUs ?? -1);
}

function write({ path }: ControlGroup, file: string, value: string | number): Promise<void> {
  return writeFile(join(path, file), String(value), { flag: "r+" });
}

/** Why no process can be limited on this host; undefined if one can. */
export async function cpuLimitRefusal(): Promise<string | undefined> {
  await using limits = new CpuLimits();
  await using probe = new TestProcess("sleep", ["60"]);
  try {
    await limits.add(probe.pid!);
    return undefined;
  } catch (error) {
    return (error as Error).message;
  }
}
