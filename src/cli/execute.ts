/** Runs other programs for a command. */
import { type ChildProcess, spawn } from "node:child_process";
import { constants } from "node:os";
import { onAbort } from "../base/async/on-abort.js";
import { builtFile } from "../base/built-file.js";
import { ignoresHangup } from "../base/runtime/signals.js";
import type { ChildEnd } from "./host.js";
import { terminateTree } from "./process-tree.js";

/** Implements `CliHost.execute`. `output` receives the program's standard output and errors; "inherit" uses those of this process. */
export function execute(
  command: readonly string[],
  environment: Readonly<Record<string, string>>,
  output: "inherit" | { out(bytes: Uint8Array): void; error(bytes: Uint8Array): void },
  stop?: AbortSignal,
): Promise<ChildEnd> {
  // Node.js resets the signals of its children too, so a shell ignores this one again.
  const [program = "", ...rest] = ignoresHangup()
    ? ["/bin/sh", "-c", 'trap "" HUP; exec "$@"', "sh", ...command]
    : command;
  const stdio = output === "inherit" ? "inherit" : "pipe";
  // It starts first, because this process can be killed between the two starts.
  const guard = stop && startGuard(environment);
  return new Promise<ChildEnd>((resolve) => {
    let child: ChildProcess;
    try {
      child = spawn(program, rest, {
        env: { ...process.env, ...environment },
        stdio: ["ignore", stdio, stdio],
      });
    } catch (error) {
      // Node.js reports some reasons here, and others with an event.
      resolve({ exitCode: undefined, problem: startProblem(program, error as NodeJS.ErrnoException) });
      return;
    }
    if (output !== "inherit") {
      child.stdout?.on("data", (bytes: Buffer) => output.out(bytes));
      child.stderr?.on("data", (bytes: Buffer) => output.error(bytes));
    }
    child.once("error", (error: NodeJS.ErrnoException) => {
      resolve({ exitCode: undefined, problem: startProblem(program, error) });
    });
    // A program must not run unguarded.
    guard?.once("error", () => terminateTree(child.pid, environment));
    if (guard?.pid !== undefined) guard.stdin!.on("error", () => {}).write(String(child.pid ?? ""));
    const stopListening = onAbort(stop, () => {
      // The id of a process that has exited may belong to another one.
      const isRunning = child.exitCode === null && child.signalCode === null;
      terminateTree(isRunning ? child.pid : undefined, environment);
    });
    // Terminals and systemd signal the program too. Passing SIGTERM on would end a shell, and so the lock, while the shell's step runs on.
    const caught = stop && output === "inherit" ? ["SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT"] : [];
    const onSignal = (): void => {};
    for (const name of caught) process.on(name, onSignal);
    child.once("close", (exitCode, signal) => {
      for (const name of caught) process.off(name, onSignal);
      stopListening();
      resolve(endOf(exitCode, signal));
    });
  }).finally(() => guard?.kill("SIGKILL"));
}

/** The guard has a session of its own, so that no signal to the terminal's or the supervisor's process group ends it. */
function startGuard(marks: Readonly<Record<string, string>>): ChildProcess {
  const args = [builtFile("cli", "program-guard.js")!, JSON.stringify(marks)];
  return spawn(process.execPath, args, { detached: true, stdio: ["pipe", "ignore", "inherit"] });
}

function endOf(exitCode: number | null, signal: NodeJS.Signals | null): ChildEnd {
  if (signal !== null) return { exitCode: -1, problem: `signal: ${signalText(signal)}` };
  return { exitCode: exitCode ?? 0, problem: exitCode === 0 ? "" : `exit status ${exitCode}` };
}

function startProblem(program: string, { code }: NodeJS.ErrnoException): string {
  if (program === "") return "exec: no command";
  if ((code === "ENOENT" || code === "ENAMETOOLONG") && !program.includes("/")) {
    return `exec: ${JSON.stringify(program)}: executable file not found in $PATH`;
  }
  const texts: Readonly<Record<string, string>> = {
    ENOENT: "no such file or directory",
    EACCES: "permission denied",
    E2BIG: "argument list too long",
  };
  return `fork/exec ${program}: ${texts[code ?? ""] ?? code}`;
}

const signalTexts: Partial<Record<NodeJS.Signals, string>> = {
  SIGHUP: "hangup",
  SIGINT: "interrupt",
  SIGKILL: "killed",
  SIGTERM: "terminated",
  SIGABRT: "aborted",
  SIGSEGV: "segmentation fault",
  SIGPIPE: "broken pipe",
};

function signalText(signal: NodeJS.Signals): string {
  return signalTexts[signal] ?? `signal ${constants.signals[signal]}`;
}
