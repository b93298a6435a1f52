/** Clients take ids from the store: the revisions of writes, and the ids of leases that the store chooses. None may come twice. */
import type { QuorateClient } from "../../src/client/index.js";
import { type Breach, Clients, outcomeOf, type Timed, type Workload } from "./workload.js";

const leaseSeconds = 60;

export interface TakenId extends Timed {
  readonly source: "revision" | "lease";
  readonly id: bigint;
}

export class UniqueIds implements Workload {
  readonly operations: TakenId[] = [];
  private readonly clients: Clients<QuorateClient>;

  constructor(
    private readonly prefix: string,
    open: (at: number) => QuorateClient,
  ) {
    // Two at once, which often get neighbouring revisions.
    this.clients = new Clients({ count: 2, restMs: 100, open }, async (client, name) => {
      await Promise.all([this.take(client, name), this.take(client, name)]);
    });
  }

  stop(): Promise<void> {
    return this.clients.stop();
  }

  async check(): Promise<readonly Breach[]> {
    return checkUnique(this.operations);
  }

  private async take(client: QuorateClient, name: string): Promise<void> {
    const source = Math.random() < 0.8 ? "revision" : "lease";
    const startedMs = performance.now();
    const call =
      source === "revision"
        ? client.kv.put(`${this.prefix}${name}`, "").then(({ header }) => header!.revision)
        : client.leases.grant(leaseSeconds).then(({ ID }) => ID);
    const taken = await outcomeOf(call);
    if (taken.kind !== "done") return;
    this.operations.push({ client: name, startedMs, endedMs: performance.now(), source, id: taken.answer });
    if (source === "lease") await outcomeOf(client.leases.revoke(taken.answer));
  }
}

export function checkUnique(taken: readonly TakenId[]): readonly Breach[] {
  const breaches: Breach[] = [];
  const owners = new Map<string, TakenId>();
  for (const one of taken) {
    const name = `${one.source} ${one.id}`;
    const other = owners.get(name);
    if (other !== undefined) breaches.push({ what: `${name} was given twice`, operations: [other, one] });
    owners.set(name, one);
  }
  return breaches;
}
