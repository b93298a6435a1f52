/**
 * Ends a program with all that it has started. They have no process group of their own, because Node.js can make one only with a new
 * session, which has no terminal: no Ctrl-C, and no prompt for a password.
 */
import { spawnSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";

interface Process {
  readonly pid: number;
  readonly parent: number;
  /** Each as NAME=value. Empty if they cannot be read. */
  readonly variables: readonly string[];
}

/** A process of another user cannot be stopped, and may start new ones for ever. */
const searchesMax = 10;
/** Longest wait in ms until a process has got a turn on a CPU, in which it stops. */
const stopMsMax = 100;

/**
 * Sends SIGTERM to `root` and its descendants. One whose parent has exited is found on Linux by `marks`, the variables that only `root`
 * was given. `root` is undefined if it has exited.
 */
export function terminateTree(root: number | undefined, marks: Readonly<Record<string, string>>): void {
  const wanted = Object.entries(marks).map(([name, value]) => `${name}=${value}`);
  const tree = new Set<number>();
  const isInTree = ({ pid, parent, variables }: Process): boolean =>
    pid === root || tree.has(parent) || (wanted.length > 0 && wanted.every((one) => variables.includes(one)));
  // They are stopped first. Then none starts another unseen, and what they start to clean up gets no signal.
  // No parent may run while its child is stopped: `su` and `sudo` would stop themselves too, and nobody would continue them.
  for (let search = 0, before = -1; search < searchesMax && tree.size > before; search++) {
    before = tree.size;
    for (const found of allProcesses()) {
      if (tree.has(found.pid) || !isInTree(found)) continue;
      if (tree.has(found.parent)) awaitStop(found.parent);
      tree.add(found.pid);
      send(found.pid, "SIGSTOP");
    }
  }
  if (root !== undefined) tree.add(root);
  for (const pid of tree) send(pid, "SIGTERM");
  for (const pid of [...tree].reverse()) send(pid, "SIGCONT");
}

/** SIGSTOP wakes a process, which then counts as running until it has stopped. Only Linux shows that. */
function awaitStop(pid: number): void {
  const never = new Int32Array(new SharedArrayBuffer(4));
  for (let ms = 0; ms < stopMsMax && /^State:\s*R/m.test(procFile(pid, "status")); ms++)
    Atomics.wait(never, 0, 0, 1);
}

function send(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch {
    // It has exited, or belongs to another user.
  }
}

function allProcesses(): readonly Process[] {
  if (process.platform !== "linux") {
    const lines = spawnSync("ps", ["-A", "-o", "pid=", "-o", "ppid="], { encoding: "utf8" }).stdout ?? "";
    const pairs = [...lines.matchAll(/^ *(\d+) +(\d+)/gm)];
    return pairs.map(([, pid, parent]) => ({ pid: Number(pid), parent: Number(parent), variables: [] }));
  }
  const pids = orElse(() => readdirSync("/proc"), []).filter((name) => /^\d+$/.test(name));
  return pids.map(Number).map((pid) => {
    const parent = /^PPid:\s*(\d+)/m.exec(procFile(pid, "status"))?.[1];
    return { pid, parent: Number(parent), variables: procFile(pid, "environ").split("\0") };
  });
}

function procFile(pid: number, name: string): string {
  return orElse(() => readFileSync(`/proc/${pid}/${name}`, "utf8"), "");
}

/** A process can exit at any time, and those of other users hide their variables. */
function orElse<Value>(read: () => Value, otherwise: Value): Value {
  try {
    return read();
  } catch {
    return otherwise;
  }
}
