/**
 * Clients that must not notice when members stop. Each one puts new keys until it is told to end, and reports every
 * error. Keys are <client>/<number>, counted from 0, and each value is its key. So a put that was applied twice has
 * version 2.
 */
import { connect, type KeptLease, type QuorateClient } from "../../src/client/index.js";
import type { Access } from "../../test/support/clients/access.js";
import { runToEnd, TestProcess } from "../../test/support/processes/child-process.js";
import { goProgram } from "../../test/support/tools/interop-clients.js";
import { patienceMs, within } from "../../test/support/within.js";

export interface LoadReport {
  readonly puts: number;
  readonly errors: readonly string[];
  /** The longest put. */
  readonly longestMs: number;
}

export interface SteadyLoad {
  /** The beginning of its keys, with a slash at the end. */
  readonly prefix: string;
  /** Begins no more puts, and resolves when all are answered. */
  end(): Promise<LoadReport>;
}

/** Longer than the time limit of the servers, so that an error has the server's words. */
const callMs = 15_000;

export function loadKey(prefix: string, number: number): string {
  return `${prefix}${String(number).padStart(8, "0")}`;
}

export interface OwnLoadOptions {
  readonly putsPerSecond: number;
  /** Where its watch begins. Default: with the first revision. */
  readonly startRevision?: number;
  /** Time to live of its lease. Default: 5. */
  readonly leaseSeconds?: number;
}

/** Our own client. It also watches its keys and keeps a lease. It does not wait for one put before the next. */
export class OwnClientLoad implements SteadyLoad {
  readonly prefix = "own/";
  private readonly client: QuorateClient;
  private readonly errors: string[] = [];
  private readonly open = new Set<Promise<void>>();
  private readonly timer: NodeJS.Timeout;
  private readonly lease: Promise<KeptLease>;
  private readonly watching: Promise<void>;
  private puts = 0;
  private longestMs = 0;
  private readonly startedMs = performance.now();

  constructor(
    access: Access,
    private readonly options: OwnLoadOptions,
  ) {
    this.client = connect({ ...access, timeouts: { callMs } });
    this.lease = this.client.leases.keep(options.leaseSeconds ?? 5);
    this.watching = this.noting("watch", () => this.watch());
    this.timer = setInterval(() => this.beginDue(), 1_000 / options.putsPerSecond);
  }

  async end(): Promise<LoadReport> {
    clearInterval(this.timer);
    await Promise.all(this.open);
    await this.client.kv.put(this.prefix, "the watch ends here");
    await within(patienceMs(0), "the last event of the watch", this.watching);
    await this.noting("lease", async () => (await this.lease).lost.throwIfAborted());
    await this.client.close();
    return { puts: this.puts, errors: this.errors, longestMs: Math.round(this.longestMs) };
  }

  /** Timers come late on a busy machine. The rate is kept, as long as the puts of one second are not all open. */
  private beginDue(): void {
    const { putsPerSecond } = this.options;
    const due = ((performance.now() - this.startedMs) * putsPerSecond) / 1_000;
    while (this.puts < due && this.open.size < putsPerSecond) this.begin();
  }

  private begin(): void {
    const key = loadKey(this.prefix, this.puts++);
    const put = this.noting(`put ${key}`, () => this.put(key)).then(() => {
      this.open.delete(put);
    });
    this.open.add(put);
  }

  private async put(key: string): Promise<void> {
    const startedMs = performance.now();
    try {
      await this.client.kv.put(key, key);
    } finally {
      this.longestMs = Math.max(this.longestMs, performance.now() - startedMs);
    }
    const { count } = await this.client.kv.get(key);
    if (count !== 1n) throw new Error("not found after its put");
  }

  /** Expects one event for each key. */
  private async watch(): Promise<void> {
    const seen = new Set<string>();
    const { startRevision = 1 } = this.options;
    for await (const { events } of this.client.watch(this.prefix, { prefix: true, startRevision })) {
      for (const { kv } of events) {
        const key = Buffer.from(kv.key).toString();
        if (key === this.prefix) {
          if (seen.size !== this.puts) throw new Error(`${seen.size} events for ${this.puts} keys`);
          return;
        }
        if (seen.has(key)) throw new Error(`a second event for ${key}`);
        seen.add(key);
      }
    }
  }

  private async noting(what: string, work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      const cause = error instanceof Error && error.cause !== undefined ? ` (${error.cause})` : "";
      this.errors.push(`${what}: ${error instanceof Error ? error.message : String(error)}${cause}`);
    }
  }
}

/** Go's clientv3 does the same in the program test/interop/go/load. */
export class GoClientLoad implements SteadyLoad {
  readonly prefix = "go/";

  private constructor(private readonly program: TestProcess) {}

  static async start(
    endpoints: readonly string[],
    options: { readonly putsPerSecond: number },
  ): Promise<GoClientLoad> {
    const args = ["-endpoints", endpoints.join(), "-rate", String(options.putsPerSecond)];
    const program = new TestProcess(await goProgram("load"), args);
    return new GoClientLoad(program);
  }

  async end(): Promise<LoadReport> {
    const { code } = await this.program.stop(patienceMs(0));
    const { stdout, stderr } = this.program;
    if (code !== 0) throw new Error(`the Go client ended with ${code}: ${stderr.tail(20)}`);
    return JSON.parse(stdout.text) as LoadReport;
  }
}

/** Runs etcdctl for one put after the other. */
export class EtcdctlLoad implements SteadyLoad {
  readonly prefix = "etcdctl/";
  private ended = false;
  private readonly loop: Promise<LoadReport>;

  constructor(path: string, endpoints: readonly string[]) {
    this.loop = this.run(path, ["--endpoints", endpoints.join(), "--command-timeout", `${callMs}ms`, "put"]);
  }

  end(): Promise<LoadReport> {
    this.ended = true;
    return this.loop;
  }

  private async run(path: string, args: readonly string[]): Promise<LoadReport> {
    const errors: string[] = [];
    let puts = 0;
    let longestMs = 0;
    const options = { env: { ETCDCTL_API: "3" }, timeoutMs: 2 * callMs };
    while (!this.ended) {
      const key = loadKey(this.prefix, puts++);
      const startedMs = performance.now();
      const { code, stderr } = await runToEnd(path, [...args, key, key], options);
      longestMs = Math.max(longestMs, Math.round(performance.now() - startedMs));
      if (code !== 0) errors.push(`put ${key}: ${stderr}`);
    }
    return { puts, errors, longestMs };
  }
}
