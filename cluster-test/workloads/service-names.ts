/**
 * Programs register under one name and leave again, and others look for them. Nobody may find an address that was never
 * registered, and when the faults are over, everybody finds exactly the addresses that are registered.
 */
import { setTimeout as delay } from "node:timers/promises";
import type { QuorateClient } from "../../src/client/index.js";
import { type Registration, type ServiceInstance, Services } from "../../src/client/recipes/index.js";
import {
  type Breach,
  Clients,
  outcomeOf,
  recoveryMsMax,
  type Timed,
  type Workload,
  withoutFaults,
} from "./workload.js";

const ttlSeconds = 5;
const stayMsMax = 3_000;
const settlePollMs = 250;

export interface Finding extends Timed {
  readonly found: readonly string[];
  /** Those of them that no program had registered. */
  readonly unknown: readonly string[];
  /** What should be there. Undefined while programs come and go. */
  readonly expected: readonly string[] | undefined;
}

export class ServiceNames implements Workload {
  readonly operations: Finding[] = [];
  private readonly name: string;
  private readonly registered = new Set<string>();
  private readonly programs: Clients<QuorateClient>;
  private readonly observers: Clients<QuorateClient>;
  /** What each observer found last. */
  private readonly shown = new Map<string, readonly string[]>();
  /** Has one address registered until the check. */
  private readonly lasting: QuorateClient;
  private lastingAddress = "";
  private entry: Registration | undefined;

  constructor(prefix: string, open: (at: number) => QuorateClient) {
    this.name = `${prefix}shop`;
    this.lasting = open(0);
    this.programs = new Clients({ count: 2, restMs: 100, open }, (client, name) =>
      withoutFaults(() =>
        name === "c1" && this.entry === undefined ? this.registerLasting() : this.visit(client, name),
      ),
    );
    this.observers = new Clients({ count: 2, restMs: 100, open }, (client, name, stopped) =>
      withoutFaults(() => this.watch(client, `observer ${name}`, stopped)),
    );
  }

  /** The observers go on until the check. */
  stop(): Promise<void> {
    return this.programs.stop();
  }

  async check(client: QuorateClient | undefined): Promise<readonly Breach[]> {
    if (client !== undefined && this.entry !== undefined) await this.settle(client);
    await this.observers.stop();
    await this.entry?.close();
    await this.lasting.close();
    return checkFindings(this.operations);
  }

  private async registerLasting(): Promise<void> {
    this.lastingAddress = this.newAddress();
    this.entry = await this.register(this.lasting, this.lastingAddress);
  }

  private async visit(client: QuorateClient, name: string): Promise<void> {
    const entry = await this.register(client, this.newAddress());
    await delay(Math.random() * stayMsMax);
    const startedMs = performance.now();
    const found = await outcomeOf(servicesOf(client).resolve(this.name));
    if (found.kind === "done") this.note(name, startedMs, addressesOf(found.answer));
    await entry.close();
  }

  private newAddress(): string {
    const address = `10.0.0.1:${1 + this.registered.size}`;
    this.registered.add(address);
    return address;
  }

  private register(client: QuorateClient, address: string): Promise<Registration> {
    // With logins, its user may write only the entries, as a role from before the records.
    return servicesOf(client).register(this.name, address, { ttlSeconds, onWarning() {} });
  }

  private async watch(client: QuorateClient, name: string, signal: AbortSignal): Promise<void> {
    let startedMs = performance.now();
    for await (const instances of servicesOf(client).watch(this.name, { signal })) {
      const found = addressesOf(instances);
      this.note(name, startedMs, found);
      this.shown.set(name, found);
      startedMs = performance.now();
    }
  }

  /** Waits until all find only the lasting entry, and notes what they find then. */
  private async settle(client: QuorateClient): Promise<void> {
    const expected = [this.lastingAddress];
    const deadline = performance.now() + recoveryMsMax;
    while (true) {
      const startedMs = performance.now();
      const answer = await outcomeOf(servicesOf(client).resolve(this.name));
      const found = answer.kind === "done" ? addressesOf(answer.answer) : [];
      const all = new Map([["end", found], ...this.shown]);
      const isSettled = [...all.values()].every((one) => one.join() === expected.join());
      if (isSettled || performance.now() > deadline) {
        for (const [name, last] of all) this.note(name, startedMs, last, expected);
        return;
      }
      await delay(settlePollMs);
    }
  }

  private note(
    client: string,
    startedMs: number,
    found: readonly string[],
    expected?: readonly string[],
  ): void {
    const unknown = found.filter((address) => !this.registered.has(address));
    this.operations.push({ client, startedMs, endedMs: performance.now(), found, unknown, expected });
  }
}

/** A name with slashes has only this format. */
function servicesOf(client: QuorateClient): Services {
  return new Services(client, { formats: ["grpc"] });
}

function addressesOf(instances: readonly ServiceInstance[]): readonly string[] {
  return instances.map(({ address }) => address);
}

export function checkFindings(findings: readonly Finding[]): readonly Breach[] {
  return findings.flatMap((finding) => {
    const { client, found, unknown, expected } = finding;
    const breaches: Breach[] = [];
    if (unknown.length > 0)
      breaches.push({ what: `${client} found ${unknown}, which nobody registered`, operations: [finding] });
    if (expected !== undefined && found.join() !== expected.join())
      breaches.push({ what: `${client} still finds ${found} instead of ${expected}`, operations: [finding] });
    return breaches;
  });
}
