/** Members in the process of a test, with the flags of the command line. They end with the test. */
import { readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished } from "vitest";
import { silentLogger } from "../../src/base/logger.js";
import { QuorateServer, type ServerOptions } from "../../src/embedded/server.js";
import { run } from "../support/fakes/fake-host.js";
import { type, whyAt } from "../support/manual/advice.js";
import { freePorts } from "../support/network/ports.js";
import { makeTempDir } from "../support/temp-dir.js";

export class Member {
  /** The warnings of its last start, and the error that has ended it. */
  log = "";
  private server: QuorateServer | undefined;

  constructor(
    readonly name: string,
    readonly url: string,
    readonly peerUrl: string,
    readonly dataDir: string,
    private readonly shared: () => Partial<ServerOptions>,
  ) {}

  readonly why = (): Promise<string> => whyAt(this.url);
  readonly logged = (): string => this.log;

  /** Starts or restarts the member with these further flags, and does not wait for it. */
  async start(...flags: readonly string[]): Promise<void> {
    await this.stop();
    this.log = "";
    const { name, dataDir, url, peerUrl } = this;
    const note = (_caller: string, text: string, fields: object = {}): void => {
      this.log += `${[text, ...Object.values(fields)].join("\n")}\n`;
    };
    const server = new QuorateServer({
      ...{ name, dataDir, listenClientUrls: url, listenPeerUrls: peerUrl, unsafeNoFsync: true },
      ...this.shared(),
      ...Object.fromEntries(flags.map(optionOf)),
      logger: { ...silentLogger, warn: note, error: note },
    });
    const ended = (error: Error): void => note("", `ended: ${error.message}`);
    this.server = server.on("error", ended).on("removed", () => note("", "ended: removed"));
    server.start().catch(ended);
  }

  async startDamaged(): Promise<void> {
    await this.stop();
    const path = join(this.dataDir, "member/store/active");
    const bytes = await readFile(path);
    await writeFile(path, bytes.with(9, bytes[9]! ^ 1));
    await this.start();
  }

  async stop(): Promise<void> {
    await this.server?.stop();
  }

  async wipe(): Promise<void> {
    await this.stop();
    await rm(this.dataDir, { recursive: true, force: true });
  }

  type(line: string): Promise<string> {
    return type(["quorate", ...line.split(" ")], this.url);
  }

  /** Waits until it accepts a write. */
  async put(value: string): Promise<void> {
    await this.until(() => this.type(`put key ${value} --command-timeout=1s`), "OK\n");
  }

  /** Waits until it is a voter, and a linearizable read there returns `value`. */
  async serves(value: string, ...flags: readonly string[]): Promise<void> {
    const typed = (line: string) => () => this.type([line, "--command-timeout=1s", ...flags].join(" "));
    await this.until(typed("get key --print-value-only"), value && `${value}\n`);
    await expect.poll(typed("endpoint status -w fields")).toContain('"IsLearner" : false');
  }

  /** Types a `member repair` at `other`, and starts this member once that waits for it. */
  async repairBy(command: readonly string[], other: Member, ...flags: readonly string[]): Promise<void> {
    const restart = async (): Promise<void> => {
      await expect.poll(() => other.type("member list")).toMatch(/unstarted.*true/);
      await this.start(...flags);
    };
    await Promise.all([type(command, other.url), restart()]);
  }

  async restore(file: string, ...furtherFlags: readonly string[]): Promise<void> {
    await this.wipe();
    const flags = [
      ...[`--name=${this.name}`, `--data-dir=${this.dataDir}`],
      ...[
        `--initial-advertise-peer-urls=${this.peerUrl}`,
        `--initial-cluster=${this.shared().initialCluster}`,
      ],
      ...furtherFlags,
    ];
    const { exitCode, error } = await run(["snapshot", "restore", file, ...flags], { program: "etcdutl" });
    expect(exitCode, error).toBe(0);
  }

  private until(ask: () => Promise<string>, wanted: string): Promise<void> {
    return expect.poll(() => ask().catch((error) => `${error}\n${this.log}`)).toBe(wanted);
  }
}

/** "--max-learners=2" becomes ["maxLearners", "2"]. */
function optionOf(flag: string): readonly [string, string] {
  const [, name, value = "true"] = /^--([a-z-]+)(?:=(.*))?$/.exec(flag)!;
  return [name!.replace(/-(.)/g, (_, letter: string) => letter.toUpperCase()), value];
}

export function listOf(...members: readonly Member[]): string {
  return members.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join();
}

/** Five members that do not run yet. The first `initialCount` are in --initial-cluster. */
export async function planMembers(state: "new" | "auto", initialCount = 3) {
  const directory = await makeTempDir("advice");
  const urls = (await freePorts(10)).map((port) => `http://127.0.0.1:${port}`);
  const path = (name: string): string => join(directory.path, name);
  const shared = (): Partial<ServerOptions> => ({
    initialCluster: listOf(...initial),
    initialClusterState: state,
    // It makes each change wait until the members have been connected for five seconds.
    strictReconfigCheck: false,
  });
  const member = (at: number) =>
    new Member(`m${at}`, urls[2 * at]!, urls[2 * at + 1]!, path(`m${at}`), shared);
  const all = [member(0), member(1), member(2), member(3), member(4)] as const;
  const initial: readonly Member[] = all.slice(0, initialCount);
  onTestFinished(() => stop(...all).then(directory.remove));
  /** Starts the initial members, and writes "old". */
  const bootstrap = async (...flags: readonly string[]): Promise<void> => {
    await Promise.all(initial.map((one) => one.start(...flags)));
    await all[0].put("old");
    for (const one of initial) await one.serves("old");
    await expect.poll(() => all[0].type("member list")).not.toMatch(/, , |unstarted/);
  };
  /** Returns a snapshot of another cluster, in which the key has this value. */
  const snapshot = async (value: string, commands: readonly string[] = []): Promise<string> => {
    await all[4].start(`--initial-cluster=${listOf(all[4])}`);
    await all[4].put(value);
    for (const line of commands) await all[4].type(line);
    const login = commands.includes("auth enable") ? " --user=root:pw" : "";
    await all[4].type(`snapshot save ${path(`${value}.db`)}${login}`);
    await all[4].wipe();
    return path(`${value}.db`);
  };
  return { all, initial, path, bootstrap, snapshot };
}

export async function start(...members: readonly Member[]): Promise<void> {
  await Promise.all(members.map((member) => member.start()));
}

export async function stop(...members: readonly Member[]): Promise<void> {
  await Promise.all(members.map((member) => member.stop()));
}
