/**
 * A client reads at the standby all the time, the keys of one workload after the other. The primary must have had the same at that
 * revision, and the revisions never go back, unless the standby has lost its disk.
 *
 * The primary is often out of order just when a read is of interest. So the reads wait in a queue, and a second client compares them.
 */
import { GrpcCode, isClientError, type QuorateClient } from "../../src/client/index.js";
import type { Access } from "../../test/support/clients/access.js";
import { differenceOf, lineOf } from "../checkers/key-lines.js";
import { type Breach, Clients, connectTo, outcomeOf, type Timed, type Workload } from "./workload.js";

/** Of the other keys, only the number is compared. */
const keysMax = 200;
const restMs = 150;

export interface StandbyRead extends Timed {
  readonly prefix: string;
  readonly revision: number;
  /** The standby may have lost its disk since the read before this one. */
  readonly isAfterLoss: boolean;
  /** What the primary says. Undefined: it has not answered, or has compacted the revision. */
  verdict?: "equal" | { readonly wrong: string };
}

export interface StandbyReadsOptions {
  readonly first: Access;
  readonly standby: Access;
  readonly prefixes: readonly string[];
  /** How often the standby has lost its disk so far. */
  readonly losses: () => number;
  readonly noteComparison: () => void;
}

export class StandbyReads implements Workload {
  readonly operations: StandbyRead[] = [];
  private readonly waiting: { readonly read: StandbyRead; readonly found: readonly string[] }[] = [];
  private readonly clients: readonly Clients<QuorateClient>[];
  /** When the last read with an answer began. */
  private lossesBefore = 0;

  constructor(private readonly options: StandbyReadsOptions) {
    const oneAt = (access: Access) => ({ count: 1, restMs, open: () => connectTo(access) });
    this.clients = [
      new Clients(oneAt(options.standby), (client, name) => this.read(client, name)),
      new Clients(oneAt(options.first), async (client) => void (await outcomeOf(this.compareAll(client)))),
    ];
  }

  async stop(): Promise<void> {
    await Promise.all(this.clients.map((clients) => clients.stop()));
  }

  async check(client: QuorateClient | undefined): Promise<readonly Breach[]> {
    // The client of a chapter is one of the primary.
    if (client !== undefined) await this.compareAll(client);
    return checkStandbyReads(this.operations);
  }

  private async read(client: QuorateClient, name: string): Promise<void> {
    const { prefixes, losses } = this.options;
    const prefix = prefixes[this.operations.length % prefixes.length]!;
    const [startedMs, lossesAtStart] = [performance.now(), losses()];
    const outcome = await outcomeOf(readPrefix(client, prefix, { serializable: true }));
    if (outcome.kind !== "done") return;
    const { revision, lines } = outcome.answer;
    const isAfterLoss = losses() !== this.lossesBefore;
    this.lossesBefore = lossesAtStart;
    const read = { client: name, startedMs, endedMs: performance.now(), prefix, revision, isAfterLoss };
    this.operations.push(read);
    this.waiting.push({ read, found: lines });
  }

  /** Errors: QuorateClientError. The rest of the queue then stays. */
  private async compareAll(first: QuorateClient): Promise<void> {
    for (let left = this.waiting.length; left > 0; left--) {
      const { read, found } = this.waiting[0]!;
      const verdict = await verdictOf(first, read, found);
      this.waiting.shift();
      if (verdict === undefined) continue;
      read.verdict = verdict;
      this.options.noteComparison();
    }
  }
}

async function verdictOf(
  first: QuorateClient,
  { prefix, revision }: StandbyRead,
  found: readonly string[],
): Promise<StandbyRead["verdict"]> {
  try {
    const wrong = differenceOf((await readPrefix(first, prefix, { revision })).lines, found);
    return wrong === undefined ? "equal" : { wrong };
  } catch (error) {
    if (!isClientError(error, GrpcCode.OutOfRange)) throw error;
    // The read was linearizable, so it is not a member that lags.
    return error.message.includes("compacted") ? undefined : { wrong: error.message };
  }
}

async function readPrefix(
  { kv }: QuorateClient,
  prefix: string,
  how: { readonly serializable: true } | { readonly revision: number },
): Promise<{ readonly revision: number; readonly lines: readonly string[] }> {
  const { header, kvs, count } = await kv.get(prefix, { prefix: true, limit: keysMax, ...how });
  return { revision: Number(header!.revision), lines: [`${count} keys`, ...kvs.map(lineOf)] };
}

/** `reads` are those of one client, in their order. */
export function checkStandbyReads(reads: readonly StandbyRead[]): readonly Breach[] {
  const breaches: Breach[] = [];
  for (const [at, read] of reads.entries()) {
    const { prefix, revision, verdict, isAfterLoss } = read;
    if (typeof verdict === "object") {
      const what = `${prefix} at revision ${revision} is not as in the primary: ${verdict.wrong}`;
      breaches.push({ what, operations: [read] });
    }
    const before = reads[at - 1];
    if (before !== undefined && revision < before.revision && !isAfterLoss) {
      const what = `the revision of the standby went back from ${before.revision} to ${revision}`;
      breaches.push({ what, operations: [before, read] });
    }
  }
  return breaches;
}
