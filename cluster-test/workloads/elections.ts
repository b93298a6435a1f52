/**
 * Clients campaign to lead, and change their value while they do. One leads at a time, and observers see the leaders and their
 * values in order.
 */
import type { QuorateClient } from "../../src/client/index.js";
import { Election, type Leadership, openSession } from "../../src/client/recipes/index.js";
import { checkHolds, type Hold } from "./locks.js";
import { type Breach, Clients, type Timed, textOf, type Workload, withoutFaults } from "./workload.js";

const ttlSeconds = 5;
const waitMs = 10_000;
const valuesMax = 4;
/** Each time that an observer begins, it reads who leads. */
const observeMsMax = 3_000;

/** An observer learnt of a leader or of its new value. */
export interface Sighting extends Timed {
  readonly fence: bigint;
  readonly revision: bigint;
  readonly value: string;
  /** A candidate had sent this value. */
  readonly isKnown: boolean;
}

export class Elections implements Workload {
  private readonly leads: Hold[] = [];
  private readonly sightings: Sighting[] = [];
  private readonly values = new Set<string>();
  private readonly candidates: Clients<QuorateClient>;
  private readonly observers: Clients<QuorateClient>;

  constructor(
    private readonly prefix: string,
    open: (at: number) => QuorateClient,
  ) {
    this.candidates = new Clients({ count: 3, restMs: 50, open }, (client, name) =>
      withoutFaults(() => this.campaign(client, name)),
    );
    this.observers = new Clients({ count: 2, restMs: 50, open }, (client, name, stopped) =>
      withoutFaults(() => this.observe(client, `observer ${name}`, stopped)),
    );
  }

  get operations(): readonly Timed[] {
    return [...this.leads, ...this.sightings];
  }

  async stop(): Promise<void> {
    await Promise.all([this.candidates.stop(), this.observers.stop()]);
  }

  async check(): Promise<readonly Breach[]> {
    return [
      ...checkHolds(this.leads),
      ...checkSightings(this.sightings),
      ...checkSuccessors(this.leads, this.sightings),
    ];
  }

  private async campaign(client: QuorateClient, name: string): Promise<void> {
    const session = await openSession(client, { ttlSeconds });
    try {
      const signal = AbortSignal.any([session.lost, AbortSignal.timeout(waitMs)]);
      const election = new Election(client, `${this.prefix}leader`);
      const leadership = await election.campaign(session, this.newValue(), { signal });
      await this.lead(leadership, name);
      if (Math.random() < 0.5) await leadership.resign();
    } finally {
      await session.close();
    }
  }

  private async lead(leadership: Leadership, name: string): Promise<void> {
    const startedMs = performance.now();
    let confirmedMs = startedMs;
    try {
      for (let left = Math.random() * valuesMax; left > 0; left--) {
        const askedMs = performance.now();
        // It fails if the client no longer leads.
        await leadership.proclaim(this.newValue());
        confirmedMs = askedMs;
      }
    } finally {
      const fence = leadership.fencingRevision;
      this.leads.push({ client: name, startedMs, endedMs: performance.now(), fence, confirmedMs });
    }
  }

  private newValue(): string {
    const value = String(this.values.size);
    this.values.add(value);
    return value;
  }

  private async observe(client: QuorateClient, name: string, stopped: AbortSignal): Promise<void> {
    const signal = AbortSignal.any([stopped, AbortSignal.timeout(Math.round(Math.random() * observeMsMax))]);
    let startedMs = performance.now();
    for await (const { kv } of new Election(client, `${this.prefix}leader`).observe({ signal })) {
      const value = textOf(kv.value);
      const endedMs = performance.now();
      this.sightings.push({
        client: name,
        startedMs,
        endedMs,
        fence: kv.createRevision,
        revision: kv.modRevision,
        value,
        isKnown: this.values.has(value),
      });
      startedMs = endedMs;
    }
  }
}

/** `sightings` are in the order in which they came. An observer that starts again may see the same one twice. */
export function checkSightings(sightings: readonly Sighting[]): readonly Breach[] {
  const breaches: Breach[] = [];
  const last = new Map<string, Sighting>();
  for (const next of sightings) {
    const before = last.get(next.client);
    last.set(next.client, next);
    if (!next.isKnown)
      breaches.push({ what: `no candidate has the value ${next.value}`, operations: [next] });
    if (before === undefined) continue;
    if (next.fence < before.fence)
      breaches.push({
        what: `${next.client} saw the leader of revision ${next.fence} after that of ${before.fence}`,
        operations: [before, next],
      });
    // The value of a new leader may be older than the last one of the leader before it.
    else if (next.fence === before.fence && next.revision < before.revision)
      breaches.push({ what: `${next.client} saw the value of a leader go back`, operations: [before, next] });
  }
  return breaches;
}

/** A candidate leads when all before it have left. So when it was seen to lead, none of those can lead any more. */
export function checkSuccessors(leads: readonly Hold[], sightings: readonly Sighting[]): readonly Breach[] {
  return leads.flatMap((lead) => {
    // Until its first value, a leader has only an answer, which may be late.
    if (lead.confirmedMs === lead.startedMs) return [];
    const early = sightings.find(({ fence, endedMs }) => fence > lead.fence && endedMs < lead.confirmedMs);
    if (early === undefined) return [];
    const what = `${early.client} saw the leader of revision ${early.fence} while that of ${lead.fence} still led`;
    return [{ what, operations: [lead, early] }];
  });
}
