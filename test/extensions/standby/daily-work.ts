/** The daily work of a client that knows both sites. */
import { expect } from "vitest";
import type { LiveCopy, QuorateClient } from "../../../src/client/index.js";
import {
  Election,
  type HeldLock,
  type Leadership,
  Mutex,
  openSession,
} from "../../../src/client/recipes/index.js";

/** Short, so that a lock that is not renewed at the new primary is lost before the test ends. */
const ttlSeconds = 3;
const writers = 4;

/** Puts as fast as it can, and watches, copies, locks and leads meanwhile. Nothing of that may fail. */
export class DailyWork {
  /** The keys of all puts that were answered. */
  private readonly written: string[] = [];
  private readonly failures: string[] = [];
  private readonly events: string[] = [];
  private isOver = false;
  private readonly loops: Promise<void>[] = [];

  private constructor(
    private readonly client: QuorateClient,
    private readonly parts: {
      readonly copy: LiveCopy<string>;
      readonly held: HeldLock;
      readonly leadership: Leadership;
      /** Waits for the lock. */
      readonly next: Promise<HeldLock>;
    },
  ) {}

  static async begin(client: QuorateClient): Promise<DailyWork> {
    const copy = await client.live("work/");
    const session = await openSession(client, { ttlSeconds });
    const held = await new Mutex(session, "lock").lock();
    const other = await openSession(client, { ttlSeconds });
    const next = new Mutex(other, "lock").lock();
    const leadership = await new Election(client, "election").campaign(session, "before");
    const work = new DailyWork(client, { copy, held, leadership, next });
    next.then(
      () => work.events.push("the next one has the lock"),
      (error: Error) => work.failures.push(`wait for the lock: ${error.message}`),
    );
    for (const [name, { lost }] of Object.entries({ lock: held, election: leadership }))
      lost.addEventListener("abort", () => work.failures.push(`${name} lost: ${lost.reason.message}`));
    const watcher = client.watch("work/", { prefix: true });
    await watcher.ready();
    work.loops.push(work.watch(watcher));
    for (let writer = 0; writer < writers; writer++) work.loops.push(work.write(writer));
    return work;
  }

  /** Resolves when `count` more puts were answered. */
  async goOn(count = 50): Promise<void> {
    const wanted = this.written.length + count;
    await expect.poll(() => this.failures.length > 0 || this.written.length >= wanted).toBe(true);
    expect(this.failures).toEqual([]);
  }

  /** Ends the work. Checks that nothing was lost, done twice or refused. */
  async end(): Promise<void> {
    const { copy, held, leadership, next } = this.parts;
    // Nobody renews these leases any more if the client did not find the new primary.
    await new Promise((resolve) => setTimeout(resolve, ttlSeconds * 1_000));
    const { succeeded } = await this.client.txn().if(held.isOwner(), leadership.isLeader()).commit();
    expect(succeeded).toBe(true);
    await leadership.proclaim("after");
    expect(String((await new Election(this.client, "election").leader()).kv.value)).toBe("after");

    this.isOver = true;
    await this.client.kv.put("work/end", "");
    await Promise.all(this.loops);
    const { kvs } = await this.client.kv.get("work/", { prefix: true, sortBy: "mod" });
    const pairs = kvs.map(({ key, version, modRevision }) => ({ key: String(key), version, modRevision }));
    expect(pairs.filter(({ version }) => version !== 1n)).toEqual([]);
    expect(pairs.map(({ key }) => key).sort()).toEqual([...this.written, "work/end"].sort());
    expect(this.events).toEqual(pairs.map(({ key, modRevision }) => `${key} ${modRevision}`));
    await copy.fresh();
    expect([...copy.keys()].map((key) => `work/${key}`)).toEqual(pairs.map(({ key }) => key).sort());
    await held.unlock();
    await (await next).unlock();
    expect(this.failures).toEqual([]);
  }

  private async write(writer: number): Promise<void> {
    for (let at = 0; !this.isOver; at++) {
      const key = `work/${writer}-${at}`;
      try {
        await this.client.kv.put(key, "");
        this.written.push(key);
      } catch (error) {
        this.failures.push(`put ${key}: ${(error as Error).message}`);
        return;
      }
    }
  }

  private async watch(batches: ReturnType<QuorateClient["watch"]>): Promise<void> {
    try {
      for await (const { events } of batches) {
        for (const { kv } of events) this.events.push(`${kv.key} ${kv.modRevision}`);
        if (events.some(({ kv }) => String(kv.key) === "work/end")) return;
      }
    } catch (error) {
      this.failures.push(`watch: ${(error as Error).message}`);
    }
  }
}
