/** A client that keeps writing new keys, and remembers those that were acknowledged. */
import { setTimeout as delay } from "node:timers/promises";
import type { QuorateClient } from "quorate/client";
import { expect } from "vitest";

export interface Write {
  readonly key: string;
  readonly revision: bigint;
  readonly atMs: number;
}

const prefix = "writes/";
const pauseMs = 50;
/** A call to a pod that has vanished gets no error. */
export const callOptions = { timeoutMs: 3000 };

export class Writer {
  readonly acknowledged: Write[] = [];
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
    const { kvs } = await this.client.kv.get(prefix, { prefix: true });
    const revisions = new Map(kvs.map(({ key, modRevision }) => [String(key), modRevision]));
    return expected.filter(({ key, revision }) => revisions.get(key) !== revision);
  }

  async stop(): Promise<void> {
    this.isStopped = true;
    await this.client.close();
    await this.ended;
  }

  private async write(): Promise<void> {
    for (let count = 0; !this.isStopped; count++) {
      const key = `${prefix}${count}`;
      const response = await this.client.kv.put(key, "value", callOptions).catch(() => undefined);
      if (response !== undefined)
        this.acknowledged.push({ key, revision: response.header!.revision, atMs: performance.now() });
      await delay(pauseMs);
    }
  }
}
