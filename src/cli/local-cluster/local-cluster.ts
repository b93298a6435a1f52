/**
 * `npm start`: runs three members as three processes on this machine, for experiments. Their data is in data/, and the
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
import { dirname, resolve } from "node:path";
import { createInterface } from "node:readline";
import { isatty } from "node:tty";
import { fileURLToPath } from "node:url";
import { quorateRelease } from "../../base/etcd/release.js";
import { setInterval, setTimeout } from "../../base/timers.js";
import {
  aloneText,
  busyText,
  endText,
  type LocalMember,
  type LocalOptions,
  lateText,
  localMembers,
  memberArguments,
  memberLine,
  parseLocalOptions,
  readyText,
  startText,
} from "./local-members.js";
import { MemberLog } from "./member-log.js";

const launcher = fileURLToPath(new URL("../../../bin/etcd", import.meta.url));
const stopWithParent = new URL("./stop-with-parent.js", import.meta.url);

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
    private readonly options: Pick<LocalOptions, "verbose">,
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
    process.stdout.write(startText(quorateRelease(), this.members));
    for (const member of this.members) this.startMember(member);
    setTimeout(() => this.nameLate(), patienceMs).unref();
  }

  private nameLate(): void {
    if (this.announced || this.stopping) return;
    const late = this.members.filter((member) => !this.readyMembers.has(member));
    for (const member of late) process.stdout.write(lateText(member, this.logs.get(member)!.lastLines));
  }

  private startMember(member: LocalMember): void {
    const startedMs = performance.now();
    // `detached` starts a new process group. Ctrl-C then reaches only this process, which sends each member one signal.
    const child = spawn(launcher, memberArguments(member, this.members), {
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
    if (this.options.verbose) process.stdout.write(memberLine(member, line));
    if (!line.includes("ready to serve client requests")) return;
    if (this.announced) {
      process.stdout.write(`${member.name} is ready again\n`);
      return;
    }
    this.readyMembers.add(member);
    if (this.readyMembers.size < this.members.length) return;
    this.announced = true;
    process.stdout.write(readyText(this.members));
  }

  private onExit(member: LocalMember, how: string, livedMs: number): void {
    if (this.stopping) {
      if (this.children.size === 0) process.exit(this.exitStatus);
      return;
    }
    const isHopeless = !this.announced || livedMs < shortLifeMs;
    const next = isHopeless ? "stopping the others" : `starting it again in ${restartDelayMs / 1_000} s`;
    const { lastLines } = this.logs.get(member)!;
    process.stdout.write(endText(member, { how, next, lastLines }));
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
      if (this.survivesParent) process.stdout.write(aloneText(process.pid));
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

async function main({ firstPort, parentId, verbose }: LocalOptions): Promise<void> {
  // Npm ended during the build.
  if (parentId !== undefined && process.ppid !== parentId) return;
  const members = localMembers(resolve("data"), firstPort);
  const busyPort = await findBusyPort(members.flatMap(({ ports }) => ports));
  if (busyPort !== undefined) {
    process.stderr.write(busyText(busyPort));
    process.exitCode = 1;
    return;
  }
  const cluster = new LocalCluster(members, { verbose });
  if (parentId !== undefined) cluster.stopWithout(parentId);
  cluster.start();
}

try {
  await main(parseLocalOptions(process.argv.slice(2)));
} catch (error) {
  if (!(error instanceof RangeError)) throw error;
  process.stderr.write(`${error.message}\n`);
  process.exitCode = 1;
}
