/** Runs the command of one check, with a time limit and a log file. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";

export interface Invocation {
  readonly cwd: string;
  readonly logFile: string;
  readonly limitMs: number;
  readonly interruption: AbortSignal;
}

/** The exit status, or why the command has none. */
export type Ending = number | NodeJS.Signals | "limit" | "interrupted";

/** For a check to remove its cgroups, mounts and folders. */
const cleanUpMs = 60_000;
const pollMs = 50;

/** Resolves when the command's whole process group has ended, because the next check may need a quiet host. */
export async function runCommand(
  command: string,
  { cwd, logFile, limitMs, interruption }: Invocation,
): Promise<Ending> {
  if (interruption.aborted) return "interrupted";
  const log = openSync(logFile, "w");
  const shell = spawn("sh", ["-c", command], { cwd, detached: true, stdio: ["ignore", log, log] });
  closeSync(log);
  const over = new AbortController();
  const { signal } = over;
  try {
    return await Promise.race<Ending>([
      once(shell, "exit").then(([status, killer]) => status ?? killer),
      delay(limitMs, "limit" as const, { signal }),
      once(interruption, "abort", { signal }).then(() => "interrupted" as const),
    ]);
  } finally {
    over.abort();
    if (shell.pid !== undefined) await endGroup(shell.pid);
  }
}

async function endGroup(group: number): Promise<void> {
  const untilMs = performance.now() + cleanUpMs;
  reaches(group, "SIGTERM");
  // The kernel has no event for an empty process group.
  while (reaches(group, 0) && performance.now() < untilMs) await delay(pollMs);
  reaches(group, "SIGKILL");
}

/** Sends the signal. False if the group has no process. */
function reaches(group: number, signal: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(-group, signal);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ESRCH") return false;
    throw error;
  }
}
