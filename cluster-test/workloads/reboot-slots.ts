/** Machines reboot through the members' FleetLock. Never may more of them be away than their group has slots. */
import { setTimeout as delay } from "node:timers/promises";
import { compare, put, type QuorateClient } from "../../src/client/index.js";
import { airlockFolder, airlockKey, airlockValue } from "../../src/fleet/rules/semaphore.js";
import type { Access } from "../../test/support/clients/access.js";
import { rebootOnce } from "../../test/support/clients/fleet-lock-client.js";
import {
  type Breach,
  Clients,
  callMs,
  connectTo,
  ofOneMember,
  outcomeOf,
  type Timed,
  type Workload,
} from "./workload.js";

const slots = 2;
const askMs = 300;
const rebootMsMax = 1_000;

/** The time for which a machine was away. It starts with the answer that gave it the slot. */
export type Away = Timed;

export class RebootSlots implements Workload {
  readonly operations: Away[] = [];
  private readonly clients: Clients<QuorateClient>;
  private readonly group: string;
  private isReady = false;

  constructor(
    prefix: string,
    private readonly access: Access,
  ) {
    const open = (at: number): QuorateClient => connectTo(ofOneMember(access, at));
    this.group = prefix.replaceAll("/", "-");
    this.clients = new Clients({ count: 4, restMs: askMs, open }, (client, name, stopped) =>
      this.isReady ? this.reboot(name, stopped) : this.makeSlots(client),
    );
  }

  stop(): Promise<void> {
    return this.clients.stop();
  }

  async check(client: QuorateClient | undefined): Promise<readonly Breach[]> {
    await client?.kv.delete(airlockFolder(this.group), { prefix: true });
    return checkSlots(this.operations, slots);
  }

  private async makeSlots(client: QuorateClient): Promise<void> {
    const key = airlockKey(this.group);
    const made = await outcomeOf(
      client.kv
        .txn()
        .if(compare(key, "version", "=", 0))
        .then(put(key, airlockValue({ slots, holders: [] })))
        .commit(),
    );
    if (made.kind === "done") this.isReady = true;
  }

  private async reboot(id: string, signal: AbortSignal): Promise<void> {
    const { endpoints } = this.access;
    const base = (): string => `http://${endpoints[Math.floor(Math.random() * endpoints.length)]}/fleetlock`;
    try {
      await rebootOnce({ id, group: this.group, base, askMs, timeoutMs: callMs, signal }, async () => {
        const startedMs = performance.now();
        await delay(Math.random() * rebootMsMax);
        this.operations.push({ client: id, startedMs, endedMs: performance.now() });
      });
    } catch (error) {
      if (!signal.aborted) throw error;
    }
  }
}

export function checkSlots(aways: readonly Away[], count: number): readonly Breach[] {
  const breaches: Breach[] = [];
  let away: Away[] = [];
  for (const next of aways.toSorted((one, other) => one.startedMs - other.startedMs)) {
    away = [...away.filter(({ endedMs }) => endedMs > next.startedMs), next];
    if (away.length > count)
      breaches.push({ what: `${away.length} machines were away at once`, operations: away });
  }
  return breaches;
}
