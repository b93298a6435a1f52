/** A host with a volume at /data, the shared /backups, a shell, and a supervisor that restarts its member. */
import { ExitStatus } from "../../../src/server/process/process-life.js";
import { Dice } from "../../support/dice.js";
import { Violation } from "../checks/violation.js";
import { listed } from "./copies.js";
import { type Namespace, peerPort } from "./system/net.js";
import { killed, Process } from "./system/process.js";
import { lastRelease } from "./system/product.js";
import type { Machine } from "./system/runtime.js";
import { Folder } from "./system/volume.js";
import type { World } from "./world.js";

const restartSeconds = 8;
/** The operator interrupts a command after this time. */
const commandSecondsMax = 30;

export interface Output {
  readonly status: number;
  readonly lines: readonly string[];
}

export class Host implements Machine {
  readonly root = new Folder();
  /** Those of the member, besides its name, its directory and its URLs. */
  flags: readonly string[] = [];
  /** What the member has logged when it last gave up. */
  lastError = "";
  /** For the next start. */
  runsLastRelease = false;
  /** True if its volume is a copy, or has been in use elsewhere. */
  mayBeRolledBack = false;
  protected member: Process | undefined;
  private processes = 0;
  private waitsBesideBackups = false;

  constructor(
    protected readonly world: World,
    readonly site: string,
    readonly name: string,
    readonly namespace: Namespace,
    readonly address: string,
  ) {
    this.root.set("data", new Folder()).set("backups", world.backups);
    world.copies.disks.add(this.root);
  }

  get label(): string {
    return `${this.site}/${this.name}`;
  }

  get clientUrl(): string {
    return `http://${this.address}:2379`;
  }

  get peerUrl(): string {
    return `http://${this.address}:${peerPort}`;
  }

  protected get listenPeerUrl(): string {
    return this.peerUrl;
  }

  /** The flags that a start and a restore have in common. */
  get identityFlags(): readonly string[] {
    return [`--name=${this.name}`, "--data-dir=/data", `--initial-advertise-peer-urls=${this.peerUrl}`];
  }

  get volume(): Folder {
    return this.root.get("data") as Folder;
  }

  /** Without what was set aside. */
  get data(): Folder {
    return (this.volume.get("member") ?? new Folder()) as Folder;
  }

  /** Stops the member. Returns the volume that it had. */
  mount(volume = new Folder()): Folder {
    const old = this.volume;
    this.stop();
    this.world.trace.event(`${this.label} gets an ${volume.size === 0 ? "empty" : "old"} volume`);
    this.root.set("data", volume);
    this.mayBeRolledBack = volume.size > 0;
    return old;
  }

  /** Starts the member unless it runs. `once` are flags for this start only. */
  start(once: readonly string[] = []): void {
    if (this.member?.alive === true) return;
    const { world, label, clientUrl } = this;
    world.trace.event(`${label} starts ${once.join(" ")}`);
    const { process, programs } = this.spawn({}, (line) => this.logged(line));
    this.member = process;
    this.waitsBesideBackups = false;
    const urls = [
      `--listen-client-urls=${clientUrl}`,
      `--advertise-client-urls=${clientUrl}`,
      `--listen-peer-urls=${this.listenPeerUrl}`,
    ];
    const args = [...this.identityFlags, ...urls, ...this.flags, ...once];
    void programs.server().then(({ runServer }) => runServer(args));
    void process.ended.then(async (status) => {
      world.trace.event(`${label} ${status === killed ? "is killed" : `exits with status ${status}`}`);
      if (status === ExitStatus.panic)
        world.violated(new Violation("process", `${label}: ${this.lastError}`));
      await world.pause(restartSeconds);
      if (this.member === process) this.start();
    });
  }

  /** Follows the advice of a member that waits beside backups, for a new and empty cluster. */
  async beginEmpty(): Promise<void> {
    if (!this.waitsBesideBackups) return;
    this.stop();
    this.start(["--backup-dir="]);
    await this.world.pause(3);
    this.crash();
  }

  /** The member comes back at once, if it runs. */
  crash(): void {
    if (this.member?.alive !== true) return;
    this.stop();
    this.start();
  }

  stop(): void {
    this.member?.end(killed);
    this.member = undefined;
    this.lastError = "";
  }

  /** Runs a command line of `quorate`, `etcdctl` or `etcdutl`. */
  async type([program, ...args]: readonly string[]): Promise<Output> {
    const { trace } = this.world;
    trace.event(`${this.label} $ ${program} ${args.join(" ")}`);
    const lines: string[] = [];
    const { process, programs } = this.spawn({ QUORATE_ARGV0: program! }, (line) => {
      lines.push(line);
      trace.event(`${this.label} > ${line}`);
    });
    process.after(commandSecondsMax * 1e6, () => process.end(killed));
    void programs.cli().then(async ({ main }) => {
      await main(args);
      process.end(programs.process.exitCode!);
    });
    return { status: await process.ended, lines };
  }

  spawn(env: Readonly<Record<string, string>>, printed: (line: string) => void) {
    const { scheduler, options, copies, runtime, startMs, violated } = this.world;
    const process = new Process({
      scheduler,
      startMs,
      dice: Dice.of(options.seed, `${this.label} ${++this.processes} at ${scheduler.nowUs}`),
      printed,
      removed: (path, old) => {
        const lost = copies.lostWith(path, old);
        if (lost.length > 0)
          violated(
            new Violation("last copy", `${this.label} removed ${path}, the last copy of ${listed(lost)}`),
          );
      },
    });
    return {
      process,
      programs: runtime.load(process, this, env, this.runsLastRelease ? lastRelease : options.bug),
    };
  }

  protected logged(line: string): void {
    const { level, msg, ts: _ts, caller: _caller, ...fields } = JSON.parse(line);
    const text = `${this.label} ${level}: ${msg} ${JSON.stringify(fields)}`;
    if (text.includes("has started on an old copy") && msg === "stopped serving" && !this.mayBeRolledBack)
      this.world.violated(new Violation("no false alarm", text));
    if (fields.reason === "data_wiped") this.waitsBesideBackups = true;
    if (level === "fatal" || level === "panic") this.lastError = fields.stacktrace ?? fields.error;
    if (level === "info" || level === "warn") this.world.trace.detail(text);
    else this.world.trace.event(text);
  }
}
