/** A cluster from the files of `quorate setup`, on free loopback ports. Each member runs with the settings and files of its folder. */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { run } from "../fakes/fake-host.js";
import { freePortRow } from "../network/ports.js";
import { patienceMs } from "../patience.js";
import { makeTempDir, type TempDir } from "../temp-dir.js";
import { TestProcess } from "./child-process.js";
import { requireOurBinary, type ServerBinary } from "./server-binary.js";

/** The paths of the files with which a client connects. */
export interface ClientFiles {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

interface SetupOptions {
  /** Of the members. Default: three times 127.0.0.1. An IPv6 address has brackets. */
  readonly addresses?: readonly string[];
  /** Further flags of `setup cluster`. */
  readonly flags?: readonly string[];
}

interface StartOptions {
  readonly dataOf?: string;
  readonly folder?: string | undefined;
  readonly env?: Readonly<Record<string, string>>;
  /** Default: this checkout's build. */
  readonly binary?: ServerBinary;
}

/** The variables in a file that systemd would read. */
export function readVariables(file: string): Record<string, string> {
  const lines = readFileSync(file, "utf8").matchAll(/^(\w+)='?(.*?)'?$/gm);
  return Object.fromEntries([...lines].map(([, name, value]) => [name, value]));
}

/** Starts the member of a folder, which stands for /etc/quorate, as `dataDir` does for /var/lib/quorate. */
export function startFromFolder(
  folder: string,
  dataDir: string,
  env: Readonly<Record<string, string>> = {},
  binary = requireOurBinary(),
): TestProcess {
  const files = ["settings.env", "members.env"].map((name) => join(folder, name)).filter(existsSync);
  const variables: Record<string, string> = Object.assign({}, ...files.map(readVariables), env);
  const settings = Object.entries(variables).map(([name, value]) => [
    name,
    value.replace("/etc/quorate", folder).replace("/var/lib/quorate", dataDir),
  ]);
  return new TestProcess(binary.path, [], {
    env: { ETCD_DATA_DIR: dataDir, ...Object.fromEntries(settings) },
  });
}

export function untilReady(member: TestProcess): Promise<string> {
  return member.stderr.waitFor("a ready member", (line) => line.includes("ready to serve client requests"));
}

export class SetupCluster implements AsyncDisposable {
  /** The running members, by "address:port". */
  readonly members = new Map<string, TestProcess>();
  /** What `setup` writes to. */
  readonly directory: string;

  private constructor(
    private readonly temp: TempDir,
    /** The first members, as "address:port". */
    readonly hosts: readonly string[],
  ) {
    this.directory = join(temp.path, "cluster");
  }

  /** Runs `quorate setup cluster`, and starts no member. */
  static async write({
    addresses = ["127.0.0.1", "127.0.0.1", "127.0.0.1"],
    flags = [],
  }: SetupOptions = {}): Promise<SetupCluster> {
    const port = await freePortRow(4 * addresses.length);
    const hosts = addresses.map((address, at) => `${address}:${port + 4 * at}`);
    const cluster = new SetupCluster(await makeTempDir("setup"), hosts);
    await cluster.setup("cluster", ...hosts, ...flags);
    return cluster;
  }

  /** Resolves when all members serve clients, with authentication on. */
  static async start(options: SetupOptions = {}): Promise<SetupCluster> {
    const cluster = await SetupCluster.write(options);
    try {
      await Promise.all(cluster.hosts.map((host) => untilReady(cluster.startMember(host))));
      return cluster;
    } catch (error) {
      await cluster.stop();
      throw error;
    }
  }

  get endpoints(): readonly string[] {
    return this.hosts.map((host) => `https://${host}`);
  }

  /** For a browser, there are also admin/root.p12 and admin/root.p12-password in `directory`. */
  get root(): ClientFiles {
    return this.files("admin", "root");
  }

  /** Runs `quorate setup …` for this cluster, and returns its output. Rejects if it fails. */
  async setup(...args: readonly string[]): Promise<string> {
    const flags = [`--dir=${this.directory}`, `--command-timeout=${patienceMs}ms`];
    const { exitCode, out, error } = await run(["setup", ...args, ...flags], { program: "quorate" });
    if (exitCode !== 0) throw new Error(`setup ${args.join(" ")}: ${error}`);
    return String(out);
  }

  /** Runs `quorate setup app`. The default prefix is the name and "/". */
  async addApp(name: string, ...prefixes: readonly string[]): Promise<ClientFiles> {
    await this.setup("app", name, ...prefixes.map((prefix) => `--prefix=${prefix}`));
    return this.filesOfApp(name);
  }

  /** The same with --json. */
  async addJsonApp(name: string, prefix = `${name}/`): Promise<ClientFiles> {
    await this.setup("app", name, `--prefix=${prefix}`, "--json");
    return this.filesOfApp(name);
  }

  filesOfApp(name: string): ClientFiles {
    return this.files(`apps/${name}`, "client");
  }

  /** The URL before /v1 that `setup fleetlock` has written for Zincati, at that member. */
  fleetLockUrl(host = this.hosts[0]!): string {
    const toml = readFileSync(join(this.directory, "zincati/55-fleet-lock.toml"), "utf8");
    const { pathname } = new URL(/^base_url = "(.*)\/"$/m.exec(toml)![1]!);
    return `https://${host.replace(/\d+$/, (port) => `${Number(port) + 3}`)}${pathname}`;
  }

  folderOf(host: string): string {
    return join(this.directory, "hosts", host.replace(/^\[?(.*?)\]?:(\d+)$/, "$1_$2"));
  }

  dataDirOf(host: string): string {
    return join(this.temp.path, `data-${host.split(":").at(-1)}`);
  }

  /** Also restarts a member that has ended, on its data. `dataOf`: the address that it had before a move. */
  startMember(host: string, { dataOf = host, folder, env, binary }: StartOptions = {}): TestProcess {
    const member = startFromFolder(folder ?? this.folderOf(host), this.dataDirOf(dataOf), env, binary);
    this.members.set(host, member);
    return member;
  }

  async stop(): Promise<void> {
    await Promise.all([...this.members.values()].map((member) => member.kill()));
    await this.temp.remove();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  private files(folder: string, pair: string): ClientFiles {
    const path = (name: string): string => join(this.directory, folder, name);
    return { ca: path("ca.crt"), cert: path(`${pair}.crt`), key: path(`${pair}.key`) };
  }
}
