import { type ChildProcess, spawn } from "node:child_process";
import { patienceMs } from "../patience.js";
import { LineLog } from "./line-log.js";

export interface ProcessExit {
  /** Null if a signal ended the process. */
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

interface SpawnOptions {
  /** Added to the environment of this process. */
  readonly env?: Readonly<Record<string, string>>;
  readonly cwd?: string | undefined;
  /** Standard input of the process. Default: none. */
  readonly input?: string | undefined;
}

const alive = new Set<ChildProcess>();

export function killLeftProcesses(): void {
  for (const child of alive) child.kill("SIGKILL");
}

function noteStart(child: ChildProcess): void {
  if (alive.size === 0) process.once("exit", killLeftProcesses);
  alive.add(child);
}

function noteEnd(child: ChildProcess): void {
  alive.delete(child);
  if (alive.size === 0) process.off("exit", killLeftProcesses);
}

/** A process that a test started. It is killed at the end of the test file, if it still runs. */
export class TestProcess implements AsyncDisposable {
  readonly stdout: LineLog;
  readonly stderr: LineLog;
  /** Resolves when the process has ended and both streams are read. Rejects if it could not be started. */
  readonly exited: Promise<ProcessExit>;
  readonly #child: ChildProcess;
  #ended = false;

  constructor(command: string, args: readonly string[], options: SpawnOptions = {}) {
    const child = spawn(command, [...args], {
      stdio: ["pipe", "pipe", "pipe"],
      env: { ...process.env, ...options.env },
      cwd: options.cwd,
    });
    this.#child = child;
    noteStart(child);
    // A process that ends without reading its input breaks the pipe. Ignore that: tests check the exit code.
    child.stdin.once("error", () => undefined);
    child.stdin.end(options.input ?? "");
    this.stdout = new LineLog(child.stdout);
    this.stderr = new LineLog(child.stderr);
    this.exited = new Promise((resolve, reject) => {
      child.once("error", reject);
      child.once("close", (code, signal) => {
        this.#ended = true;
        noteEnd(child);
        resolve({ code, signal });
      });
    });
    // Prevent an unhandled rejection when no caller awaits `exited`.
    this.exited.catch(() => noteEnd(child));
  }

  get pid(): number {
    if (this.#child.pid === undefined) throw new Error("the process was not started");
    return this.#child.pid;
  }

  get running(): boolean {
    return !this.#ended;
  }

  signal(name: NodeJS.Signals): void {
    if (this.running) this.#child.kill(name);
  }

  /** Ends the process with SIGTERM, and with SIGKILL after `graceMs`. */
  async stop(graceMs: number): Promise<ProcessExit> {
    this.signal("SIGTERM");
    using _timer = setTimeout(() => this.signal("SIGKILL"), graceMs);
    return await this.exited;
  }

  async kill(): Promise<ProcessExit> {
    this.signal("SIGKILL");
    return this.exited;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill();
  }
}

export interface FinishedProcess extends ProcessExit {
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs a program to its end, or kills it after `timeoutMs` if it hangs. An exit code other than 0 is not an error here. */
export async function runToEnd(
  command: string,
  args: readonly string[],
  options: SpawnOptions & { readonly timeoutMs?: number } = {},
): Promise<FinishedProcess> {
  const started = new TestProcess(command, args, options);
  using _timer = setTimeout(() => started.signal("SIGKILL"), options.timeoutMs ?? patienceMs);
  const exit = await started.exited;
  return { ...exit, stdout: started.stdout.text, stderr: started.stderr.text };
}
