/** Clients move money between accounts. Every read of all accounts must give the same sum, also a stale one. */
import type { QuorateClient } from "../../src/client/index.js";
import { type KvAnswer, type KvClient, type KvRequest, OwnKvClient } from "../clients/kv-client.js";
import { type Breach, Clients, finalReadMs, type Timed, type Workload } from "./workload.js";

const accounts = 6;
const startBalance = 100;
const bankTotal = accounts * startBalance;

/** A read of all accounts. Transfers are not recorded: a wrong one shows in the sums. */
export interface BankRead extends Timed {
  readonly serializable: boolean;
  readonly revision: number;
  readonly balances: readonly number[];
}

export class Bank implements Workload {
  readonly operations: BankRead[] = [];
  private readonly clients: Clients<KvClient>;
  private isOpen = false;

  constructor(
    private readonly prefix: string,
    open: (at: number) => KvClient,
  ) {
    this.clients = new Clients({ count: 4, restMs: 50, open }, (client, name) => this.step(client, name));
  }

  stop(): Promise<void> {
    return this.clients.stop();
  }

  async check(client: QuorateClient | undefined): Promise<readonly Breach[]> {
    if (client !== undefined && this.isOpen) {
      const startedMs = performance.now();
      const answer = await new OwnKvClient(client).answer(this.reading(false), finalReadMs);
      this.note({ client: "end", startedMs, serializable: false }, answer);
    }
    return checkBank(this.operations);
  }

  private async step(client: KvClient, name: string): Promise<void> {
    if (!this.isOpen) return this.fill(client);
    const serializable = Math.random() < 0.3;
    const startedMs = performance.now();
    const read = await client.ask(this.reading(serializable));
    if (read.kind !== "done") return;
    this.note({ client: name, startedMs, serializable }, read.answer);
    if (Math.random() < 0.3) return;
    const { pairs } = read.answer;
    const from = pairs[Math.floor(Math.random() * accounts)];
    const to = pairs[Math.floor(Math.random() * accounts)];
    const balance = Number(from?.value);
    if (from === undefined || to === undefined || from === to || balance === 0) return;
    const amount = 1 + Math.floor(Math.random() * balance);
    await client.ask({
      kind: "txn",
      unchanged: { [from.key]: from.modRevision, [to.key]: to.modRevision },
      puts: { [from.key]: String(balance - amount), [to.key]: String(Number(to.value) + amount) },
      gets: [],
    });
  }

  /** Several clients may try it; only the first has an effect. */
  private async fill(client: KvClient): Promise<void> {
    const keys = Array.from({ length: accounts }, (_, at) => `${this.prefix}${at}`);
    const filled = await client.ask({
      kind: "txn",
      unchanged: { [keys[0]!]: 0 },
      puts: Object.fromEntries(keys.map((key) => [key, String(startBalance)])),
      gets: [],
    });
    if (filled.kind === "done") this.isOpen = true;
  }

  private reading(serializable: boolean): KvRequest {
    return { kind: "range", key: this.prefix, prefix: true, serializable };
  }

  private note(
    operation: Pick<BankRead, "client" | "startedMs" | "serializable">,
    { revision, pairs }: KvAnswer,
  ): void {
    const balances = pairs.map(({ value }) => Number(value));
    this.operations.push({ ...operation, endedMs: performance.now(), revision, balances });
  }
}

export function checkBank(reads: readonly BankRead[]): readonly Breach[] {
  const breaches: Breach[] = [];
  for (const read of reads) {
    const sum = read.balances.reduce((total, balance) => total + balance, 0);
    // A member that lags or was rebuilt may answer a serializable read before it has the first data.
    if (read.balances.length === 0 && read.serializable) continue;
    if (sum !== bankTotal || read.balances.some((balance) => balance < 0))
      breaches.push({
        what: `the accounts have ${sum} of ${bankTotal}: ${read.balances}`,
        operations: [read],
      });
  }
  return breaches;
}
