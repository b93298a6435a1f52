/**
 * `quorate dev` and `npm start`: runs three members as three processes on this machine, for experiments. Their data is in data/, and the
 * next start uses it again. The members end with this process, and this process ends with npm, however they ended. Only after
 * `nohup npm start &` it continues when the terminal closes, although npm ends then.
 *
 * A member that exits is restarted after three seconds. This is long enough to see that the other two continue without
 * it. If a member exits before the cluster was ready, or within five seconds of its start, a restart would not help. Then
 * all members are stopped and the reason is printed.
 *
 * The logs of the members are in files, because they would hide what a user needs to know: the addresses, and how to stop.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { mkdirSync } from "node:fs";
import { createServer } from "node:net";
import { dirname, join, resolve } from "node:path";
import { createInterface } from "node:readline";
import { isatty } from "node:tty";
import { pathToFileURL } from "node:url";
import { quorateRelease } from "../../base/etcd/release.js";
import { setInterval, setTimeout } from "../../base/timers.js";
import { cliError } from "../failure.js";
import {
  aloneText,
  busyText,
  endText,
  type LocalMember,
  lateText,
  localMembers,
  memberArguments,
  memberLine,
  readyText,
  startText,
} from "./local-members.js";
import { MemberLog } from "./member-log.js";
import { memberProgram, typedProgram } from "./programs.js";

interface LocalOptions {
  /** The first of six ports in a row; undefined for the default ports. */
  readonly firstPort: number | undefined;
  /** The process id of npm; undefined if npm does not start the cluster. */
  readonly parentId: number | undefined;
  /** True: the logs of the members are also printed. */
  readonly verbose: boolean;
  readonly print: (text: string) => void;
}

const stopWithParent = pathToFileURL(join(dirname(import.meta.filename), "stop-with-parent.js"));

const restartDelayMs = 3_000;
const shortLifeMs = 5_000;
/** Members that still run after this time are killed. A member needs at most 1.5 s to stop. */
const stopMsMax = 3_000;
/** The time after which members that are not ready are reported. On a busy machine, a start takes some seconds. */
const patienceMs = 20_000;
/** No event tells that npm was killed, so this process looks for its parent at this interval. */
const parentCheckMs = 500;

class LocalCluster {
  private readonly children = new Map<LocalMember, ChildProcess>();
  private readonly readyMembers = new Set<LocalMember>();
  private readonly logs: ReadonlyMap<LocalMember, MemberLog>;
  private announced = false;
  private stopping = false;
  private exitStatus = 0;
  /** `nohup` leaves none of the standard streams at the terminal. A terminal that has closed does not count as one any more. */
  private readonly hasTerminal = [0, 1, 2].some((stream) => isatty(stream));
  private survivesParent = false;

  constructor(
    private readonly members: readonly LocalMember[],
    private readonly options: Pick<LocalOptions, "verbose" | "print">,
  ) {
    mkdirSync(dirname(members[0]!.logFile), { recursive: true });
    this.logs = new Map(members.map((member) => [member, new MemberLog(member.logFile)]));
  }

  start(): void {
    for (const signal of ["SIGINT", "SIGTERM"] as const) process.on(signal, () => this.stop(0));
    process.on("SIGHUP", () => {
      if (this.hasTerminal) this.stop(0);
      else this.survivesParent = true;
    });
    this.options.print(startText(quorateRelease(), this.members));
    for (const member of this.members) this.startMember(member);
    setTimeout(() => this.nameLate(), patienceMs).unref();
  }

  private nameLate(): void {
    if (this.announced || this.stopping) return;
    const late = this.members.filter((member) => !this.readyMembers.has(member));
    for (const member of late) this.options.print(lateText(member, this.logs.get(member)!.lastLines));
  }

  private startMember(member: LocalMember): void {
    const startedMs = performance.now();
    // `detached` starts a new process group. Ctrl-C then reaches only this process, which sends each member one signal.
    const child = spawn(memberProgram, memberArguments(member, this.members), {
      detached: true,
      env: { ...process.env, NODE_OPTIONS: `--import=${stopWithParent} ${process.env.NODE_OPTIONS ?? ""}` },
      stdio: ["ignore", "ignore", "pipe", "ipc"],
    });
    this.children.set(member, child);
    createInterface({ input: child.stderr! }).on("line", (line) => this.onLine(member, line));
    // After "exit", the last lines may still be on their way.
    child.on("close", (code, signal) => {
      this.children.delete(member);
      this.onExit(member, signal ?? `status ${code}`, performance.now() - startedMs);
    });
  }

  private onLine(member: LocalMember, line: string): void {
    this.logs.get(member)!.add(line);
    if (this.options.verbose) this.options.print(memberLine(member, line));
    if (!line.includes("ready to serve client requests")) return;
    if (this.announced) {
      this.options.print(`${member.name} is ready again\n`);
      return;
    }
    this.readyMembers.add(member);
    if (this.readyMembers.size < this.members.length) return;
    this.announced = true;
    this.options.print(readyText(this.members, typedProgram()));
  }

  private onExit(member: LocalMember, how: string, livedMs: number): void {
    if (this.stopping) {
      if (this.children.size === 0) process.exit(this.exitStatus);
      return;
    }
    const isHopeless = !this.announced || livedMs < shortLifeMs;
    const next = isHopeless ? "stopping the others" : `starting it again in ${restartDelayMs / 1_000} s`;
    const { lastLines } = this.logs.get(member)!;
    this.options.print(endText(member, { how, next, lastLines }));
    if (isHopeless) {
      this.stop(1);
      return;
    }
    setTimeout(() => {
      if (!this.stopping) this.startMember(member);
    }, restartDelayMs);
  }

  /** Stops all members when `parentId` is no longer the parent of this process. */
  stopWithout(parentId: number): void {
    const checks = setInterval(() => {
      if (process.ppid === parentId) return;
      clearInterval(checks);
      if (this.survivesParent) this.options.print(aloneText(process.pid));
      else this.stop(0);
    }, parentCheckMs).unref();
  }

  /** Stops all members, and kills those that hang. Only the first signal counts, because npm forwards Ctrl-C a second time. */
  private stop(status: number): void {
    if (this.stopping) return;
    this.stopping = true;
    this.exitStatus = status;
    if (this.children.size === 0) process.exit(status);
    for (const child of this.children.values()) child.kill("SIGTERM");
    setTimeout(() => {
      for (const child of this.children.values()) child.kill("SIGKILL");
    }, stopMsMax).unref();
  }
}

/** The first port of `ports` that another program uses, or undefined. */
async function findBusyPort(ports: readonly number[]): Promise<number | undefined> {
  for (const port of ports) {
    const free = await new Promise<boolean>((answer) => {
      const probe = createServer();
      probe.once("error", () => answer(false));
      probe.listen({ host: "127.0.0.1", port }, () => probe.close(() => answer(true)));
    });
    if (!free) return port;
  }
  return undefined;
}

/** Resolves when the members have been spawned. The process exits when they have stopped. Errors: CliFailure. */
export async function runLocalCluster({ firstPort, parentId, ...options }: LocalOptions): Promise<void> {
  // Npm ended during the build.
  if (parentId !== undefined && process.ppid !== parentId) return;
  const members = localMembers(resolve("data"), firstPort);
  const busyPort = await findBusyPort(members.flatMap(({ ports }) => ports));
  if (busyPort !== undefined) throw cliError(busyText(busyPort, typedProgram()));
  const cluster = new LocalCluster(members, options);
  if (parentId !== undefined) cluster.stopWithout(parentId);
  cluster.start();
}
