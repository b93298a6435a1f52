/** A file system whose syncs take a fixed time (load/slow_disk.go). It is mounted in a mount namespace, which ends with its processes. */
import { constants } from "node:fs";
import { mkdir, open } from "node:fs/promises";
import { join } from "node:path";
import { TestProcess } from "../../test/support/processes/child-process.js";
import type { Missing } from "../../test/support/processes/server-binary.js";
import { makeTempDir } from "../../test/support/temp-dir.js";

const probes = 20;

export interface SlowDisk extends AsyncDisposable {
  /** Changes the command line of a member, so that it has a new data directory on this disk in place of `dataDir`. */
  commandOn(dataDir: string, command: readonly string[]): readonly string[];
}

/** Needs root and FUSE. The files are kept in a new directory below `under`. */
export async function mountSlowDisk(
  generator: string,
  under: string,
  syncMs: number,
): Promise<SlowDisk | Missing> {
  const directory = await makeTempDir("bench-disk", under);
  const [backing, mountPoint] = [join(directory.path, "backing"), join(directory.path, "mount")];
  for (const path of [backing, mountPoint]) await mkdir(path);
  const args = ["-workload", "slow-disk", "-sync-time", `${syncMs}ms`, backing, mountPoint];
  const server = new TestProcess("unshare", ["--mount", generator, ...args]);
  const unmount = async (): Promise<void> => {
    await server.kill().catch(() => {});
    await directory.remove();
  };
  try {
    await server.stdout.waitFor("a mount", (line) => line === "ready");
    const tookMs = await fastestSyncMs(`/proc/${server.pid}/root${mountPoint}/probe`);
    if (tookMs < syncMs) throw new Error(`a sync took only ${tookMs.toFixed(2)} ms`);
  } catch (error) {
    await unmount();
    const reason = server.stderr.tail(1) || (error as Error).message.split("\n")[0];
    return { missing: `slow syncs need root and FUSE (${reason})` };
  }
  let members = 0;
  return {
    commandOn(dataDir, command) {
      const moved = join(mountPoint, String(members++));
      const enter = ["nsenter", "--target", String(server.pid), "--mount"];
      return [...enter, ...command.map((word) => (word === dataDir ? moved : word))];
    },
    [Symbol.asyncDispose]: unmount,
  };
}

/** Tries both ways in which servers sync. If one escaped the delay, the row would favour the server that uses it. */
async function fastestSyncMs(path: string): Promise<number> {
  const timesMs: number[] = [];
  for (const flag of [0, constants.O_DSYNC]) {
    await using file = await open(path, constants.O_CREAT | constants.O_WRONLY | flag);
    for (let done = 0; done < probes; done++) {
      const startedMs = performance.now();
      await file.write("probe", 0);
      if (flag === 0) await file.datasync();
      timesMs.push(performance.now() - startedMs);
    }
  }
  return Math.min(...timesMs);
}
