/**
 * Clients read several lists and append to some of them in one transaction. The store has no appends: a client reads the lists,
 * and writes them back on the condition that none has changed.
 */
import type { QuorateClient } from "../../src/client/index.js";
import { type AppendTransaction, checkAppends } from "../checkers/append-checker.js";
import { type KvAnswer, type KvClient, type KvRequest, OwnKvClient } from "../clients/kv-client.js";
import { type Breach, Clients, finalReadMs, type Workload } from "./workload.js";

/** Lists in use at the same time. Few, so that transactions meet. */
const listsOpen = 4;
/** After this many appends the clients go on to new lists, so that no list grows long. */
const appendsPerList = 60;

interface Read {
  readonly lists: Readonly<Record<string, readonly number[]>>;
  readonly revisions: Readonly<Record<string, number>>;
}

export class Appends implements Workload {
  readonly operations: AppendTransaction[] = [];
  private readonly clients: Clients<KvClient>;
  private appended = 0;

  constructor(
    private readonly prefix: string,
    open: (at: number) => KvClient,
  ) {
    this.clients = new Clients({ count: 6, restMs: 50, open }, (client, name) => this.step(client, name));
  }

  stop(): Promise<void> {
    return this.clients.stop();
  }

  async check(client: QuorateClient | undefined): Promise<readonly Breach[]> {
    if (client !== undefined) await this.readAll(new OwnKvClient(client));
    return checkAppends(this.operations);
  }

  private async readAll(client: OwnKvClient): Promise<void> {
    const keys = [...new Set(this.operations.flatMap(({ appends }) => Object.keys(appends)))];
    for (const key of keys) {
      const startedMs = performance.now();
      const { lists } = listsIn(await client.answer(reading([key]), finalReadMs), [key]);
      const endedMs = performance.now();
      this.operations.push({ client: "end", startedMs, endedMs, outcome: "done", appends: {}, reads: lists });
    }
  }

  private async step(client: KvClient, name: string): Promise<void> {
    const row = Math.floor(this.appended / (listsOpen * appendsPerList));
    const all = Array.from({ length: listsOpen }, (_, at) => `${this.prefix}${row}/${at}`);
    const keys = all.filter(() => Math.random() < 0.5);
    const written = keys.filter(() => Math.random() < 0.4);
    if (keys.length === 0) return;
    const readMs = performance.now();
    const before = await client.ask(reading(keys));
    if (before.kind !== "done") return;
    const { lists, revisions } = listsIn(before.answer, keys);
    if (written.length === 0) {
      const endedMs = performance.now();
      this.operations.push({
        client: name,
        startedMs: readMs,
        endedMs,
        outcome: "done",
        appends: {},
        reads: lists,
      });
      return;
    }
    const appends = Object.fromEntries(written.map((key) => [key, ++this.appended]));
    const puts = Object.fromEntries(written.map((key) => [key, [...lists[key]!, appends[key]!].join()]));
    const startedMs = performance.now();
    const answer = await client.ask({ kind: "txn", unchanged: revisions, puts, gets: [] });
    const refused = answer.kind === "done" && !answer.answer.succeeded;
    this.operations.push({
      client: name,
      startedMs,
      endedMs: answer.kind === "unknown" ? Number.POSITIVE_INFINITY : performance.now(),
      outcome: refused ? "failed" : answer.kind,
      appends,
      reads: lists,
    });
  }
}

/** Reads the lists in one transaction. */
function reading(keys: readonly string[]): KvRequest {
  return { kind: "txn", unchanged: {}, puts: {}, gets: keys };
}

function listsIn({ pairs }: KvAnswer, keys: readonly string[]): Read {
  const found = new Map(pairs.map((pair) => [pair.key, pair]));
  const listOf = (text = ""): readonly number[] => (text === "" ? [] : text.split(",").map(Number));
  return {
    lists: Object.fromEntries(keys.map((key) => [key, listOf(found.get(key)?.value)])),
    revisions: Object.fromEntries(keys.map((key) => [key, found.get(key)?.modRevision ?? 0])),
  };
}
