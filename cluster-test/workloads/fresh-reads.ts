/**
 * Reads begin all the time at every member, also while earlier ones wait. A leader that was deposed may take itself for the leader
 * for some milliseconds, and some reads begin just then. Each must see the last write that was acknowledged before it began.
 */
import type { QuorateClient } from "../../src/client/index.js";
import type { Access } from "../../test/support/clients/access.js";
import {
  type Breach,
  Clients,
  connectTo,
  ofOneMember,
  outcomeOf,
  type Timed,
  type Workload,
} from "./workload.js";

/** After an election, the writer soon goes on at the new leader. */
const writeMs = 1_000;

export interface FreshRead extends Timed {
  /** The newest revision of the key that was acknowledged before the read began. */
  readonly acknowledged: number;
  readonly seen: number;
}

export class FreshReads implements Workload {
  readonly operations: FreshRead[] = [];
  private readonly writers: Clients<QuorateClient>;
  private readonly readers: Clients<QuorateClient>;
  private readonly waiting = new Set<Promise<void>>();
  private readonly key: string;
  private acknowledged = 0;

  constructor(prefix: string, access: Access) {
    this.key = `${prefix}key`;
    const openWriter = (): QuorateClient => connectTo(access, writeMs);
    this.writers = new Clients({ count: 1, restMs: 20, open: openWriter }, (client) => this.write(client));
    const openReader = (at: number): QuorateClient => connectTo(ofOneMember(access, at));
    const count = access.endpoints.length;
    this.readers = new Clients({ count, restMs: 50, open: openReader }, async (client, name) => {
      const read: Promise<void> = this.read(client, name).finally(() => this.waiting.delete(read));
      this.waiting.add(read);
    });
  }

  async stop(): Promise<void> {
    await Promise.all([this.writers.stop(), this.readers.stop()]);
    await Promise.all(this.waiting);
  }

  async check(): Promise<readonly Breach[]> {
    return checkFreshReads(this.operations);
  }

  private async write(client: QuorateClient): Promise<void> {
    const put = await outcomeOf(client.kv.put(this.key, ""));
    if (put.kind === "done") this.acknowledged = Number(put.answer.header!.revision);
  }

  private async read(client: QuorateClient, name: string): Promise<void> {
    const { acknowledged } = this;
    const startedMs = performance.now();
    const read = await outcomeOf(client.kv.get(this.key));
    if (read.kind !== "done") return;
    const seen = Number(read.answer.kvs[0]?.modRevision ?? 0);
    this.operations.push({ client: name, startedMs, endedMs: performance.now(), acknowledged, seen });
  }
}

export function checkFreshReads(reads: readonly FreshRead[]): readonly Breach[] {
  return reads
    .filter(({ acknowledged, seen }) => seen < acknowledged)
    .map((read) => ({
      what: `a read at member ${read.client} saw revision ${read.seen}, and ${read.acknowledged} was acknowledged before it`,
      operations: [read],
    }));
}
