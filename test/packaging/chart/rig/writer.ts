/** A client that keeps writing new keys, and remembers those that were acknowledged. */
import { randomUUID } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";
import type { QuorateClient } from "quorate/client";
import { expect } from "vitest";

export interface Write {
  readonly key: string;
  readonly revision: bigint;
  readonly atMs: number;
}

const slowMs = 800;
const pauseMs = 200;
/** A call to a pod that has vanished gets no error. */
export const callOptions = { timeoutMs: 3000 };

export class Writer {
  readonly acknowledged: Write[] = [];
  /** Failed and slow writes, with the time by which to find them in the logs. */
  readonly troubles = new Set<string>();
  private readonly prefix = `${randomUUID()}/`;
  private isStopped = false;
  private readonly ended: Promise<void>;

  constructor(private readonly client: QuorateClient) {
    this.ended = this.write();
  }

  /** Resolves when more writes have been acknowledged. */
  async progress(): Promise<void> {
    const before = this.acknowledged.length;
    await expect.poll(() => this.acknowledged.length).toBeGreaterThan(before + 5);
  }

  /** The acknowledged writes that the cluster does not have at their revisions. */
  async lost(): Promise<readonly Write[]> {
    await this.progress();
    const expected = [...this.acknowledged];
    let revisions = new Map<string, bigint>();
    const read = async () => {
      const { kvs } = await this.client.kv.get(this.prefix, { prefix: true });
      revisions = new Map(kvs.map(({ key, modRevision }) => [String(key), modRevision]));
    };
    // A busy host can cause an election at any time.
    await expect.poll(read).toBeUndefined();
    return expected.filter(({ key, revision }) => revisions.get(key) !== revision);
  }

  async stop(): Promise<void> {
    this.isStopped = true;
    await this.client.close();
    await this.ended;
  }

  private note(text: string): void {
    this.troubles.add(`${new Date().toISOString().slice(11, 19)} ${text}`);
  }

  private async write(): Promise<void> {
    for (let count = 0; !this.isStopped; count++) {
      const key = `${this.prefix}${count}`;
      const startMs = performance.now();
      try {
        const { header } = await this.client.kv.put(key, "value", callOptions);
        this.acknowledged.push({ key, revision: header!.revision, atMs: performance.now() });
        if (performance.now() - startMs > slowMs)
          this.note(`a write took ${Math.round(performance.now() - startMs)} ms`);
      } catch (error) {
        if (!this.isStopped) this.note(String(error));
      }
      await delay(pauseMs);
    }
  }
}
