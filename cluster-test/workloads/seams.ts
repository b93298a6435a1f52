/**
 * Watches that begin in the past while their key is written. A member first serves such a watch from its history, in slices, and then
 * live. At the seam between both, no event may be lost.
 *
 * Most slices reach the present. So large values are written first, which fill one, and then after each small write two watches begin
 * together. The first begins before the large values, so its slice ends there. The second needs only the newest revision, which that
 * slice does not have.
 */
import { put, type QuorateClient, QuorateClientError, type Watcher } from "../../src/client/index.js";
import { type Breach, Clients, type Timed, type Workload, withoutFaults } from "./workload.js";

/** A slice ends after 256 KiB. Three transactions with two such values fill it. */
const largeValue = "x".repeat(50_000);
const largeWrites = 3;
const smallWrites = 20;
const watchMs = 5_000;

export interface Seam extends Timed {
  /** The revisions of the key, from the one on at which the watch begins. */
  readonly written: readonly number[];
  /** Those whose events the watch has received. */
  readonly received: readonly number[];
}

export class Seams implements Workload {
  readonly operations: Seam[] = [];
  private readonly clients: Clients<QuorateClient>;
  private begun = 0;

  constructor(
    private readonly prefix: string,
    open: (at: number) => QuorateClient,
  ) {
    // Its large values fill the disks, so it rests for long.
    this.clients = new Clients({ count: 2, restMs: 4_000, open }, (client, name) =>
      withoutFaults(() => this.step(client, name)),
    );
  }

  stop(): Promise<void> {
    return this.clients.stop();
  }

  async check(): Promise<readonly Breach[]> {
    return checkSeams(this.operations);
  }

  private async step(client: QuorateClient, name: string): Promise<void> {
    const key = `${this.prefix}${++this.begun}`;
    const startedMs = performance.now();
    const written: number[] = [];
    const watches: { readonly watcher: Watcher; readonly from: number }[] = [];
    try {
      while (written.length < largeWrites) written.push(await this.writeLarge(client, key));
      for (let count = 0; count < smallWrites; count++) {
        written.push(await writeSmall(client, key));
        for (const from of [written[0]!, written.at(-1)!]) {
          const signal = AbortSignal.timeout(watchMs);
          watches.push({ watcher: client.watch(key, { startRevision: from, signal }), from });
        }
      }
      // Its event shows what the last watches have missed.
      written.push(await writeSmall(client, key));
      const received = await Promise.all(watches.map(({ watcher }) => revisionsOf(watcher, written.at(-1)!)));
      const timed = { client: name, startedMs, endedMs: performance.now() };
      for (const [at, { from }] of watches.entries())
        this.operations.push({
          ...timed,
          written: written.slice(written.indexOf(from)),
          received: received[at]!,
        });
    } finally {
      for (const { watcher } of watches) watcher.close();
    }
  }

  private async writeLarge(client: QuorateClient, key: string): Promise<number> {
    const large = ["a", "b"].map((name) => put(`${this.prefix}large/${name}`, largeValue));
    const { header } = await client.kv
      .txn()
      .then(...large, put(key, ""))
      .commit();
    return Number(header!.revision);
  }
}

async function writeSmall(client: QuorateClient, key: string): Promise<number> {
  const { header } = await client.kv.put(key, "");
  return Number(header!.revision);
}

/** Up to `last`, or as many as a fault lets through. */
async function revisionsOf(watch: Watcher, last: number): Promise<readonly number[]> {
  const received: number[] = [];
  try {
    for await (const { events } of watch) {
      received.push(...events.map(({ kv }) => Number(kv.modRevision)));
      if (received.at(-1)! >= last) break;
    }
  } catch (error) {
    if (!(error instanceof QuorateClientError)) throw error;
  }
  return received;
}

export function checkSeams(seams: readonly Seam[]): readonly Breach[] {
  return seams
    .filter(({ written, received }) => received.some((revision, at) => revision !== written[at]))
    .map((seam) => ({
      what: `a watch received the revisions ${seam.received}, and its key has ${seam.written}`,
      operations: [seam],
    }));
}
