/** A program that uses npm's `etcd3` with its default settings: it writes one key again and again, and watches it. */
import { EventEmitter, once } from "node:events";
import { setTimeout as delay } from "node:timers/promises";
import { Etcd3, type Watcher } from "etcd3";
import { patienceMs, within } from "../../test/support/within.js";

const key = "etcd3";
const restMs = 20;

export class Etcd3Writer {
  puts = 0;
  readonly failures: string[] = [];
  private begun = 0;
  private stopped = false;
  private readonly events = new EventEmitter();
  private watcher: Watcher | undefined;
  private loop: Promise<void> | undefined;

  private constructor(private readonly client: Etcd3) {}

  static async start(endpoints: readonly string[]): Promise<Etcd3Writer> {
    const writer = new Etcd3Writer(new Etcd3({ hosts: endpoints.map((endpoint) => `http://${endpoint}`) }));
    await writer.watch();
    writer.loop = writer.write();
    return writer;
  }

  /** Resolves when the watch has shown a put that began after this call. */
  served(): Promise<void> {
    const { begun } = this;
    const seen = async (): Promise<void> => {
      while ((await once(this.events, "put"))[0] <= begun);
    };
    return within(patienceMs(1), "a put of etcd3 and its event", seen());
  }

  async stop(): Promise<void> {
    this.stopped = true;
    await this.loop;
    // It would reconnect for ever, also after `close`.
    await this.watcher?.cancel();
    this.client.close();
  }

  /** A watch that has seen a lost write ends with `compacted`. Then the program starts a new one. */
  private async watch(): Promise<void> {
    const watcher = await this.client.watch().key(key).create();
    this.watcher = watcher;
    watcher.on("put", ({ value }) => this.events.emit("put", Number(value)));
    watcher.on("error", (error) => {
      this.watcher = undefined;
      this.failures.push(error.message);
      if (!this.stopped) void this.watch();
    });
  }

  private async write(): Promise<void> {
    while (!this.stopped) {
      try {
        await this.client.put(key).value(++this.begun);
        this.puts++;
      } catch (error) {
        this.failures.push((error as Error).message);
      }
      await delay(restMs);
    }
  }
}
