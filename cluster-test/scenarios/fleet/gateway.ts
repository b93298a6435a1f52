/** The client of all services. It resolves each one again and again, and calls its instances in turn. */
import { setTimeout as delay } from "node:timers/promises";
import type { QuorateClient } from "../../../src/client/index.js";
import { Services } from "../../../src/client/recipes/index.js";
import { isTransient } from "../../../src/client/retry.js";
import { httpGet } from "../../../test/support/clients/http-get.js";
import { isQuietHost } from "../../../test/support/pauses.js";
import { minHealthyOf, serviceNames } from "./layout.js";

/** A list is used for this share of the drain, as by a resolver with a cache. */
const cachedShare = 1 / 3;
const callPauseMs = 400;

export class Gateway {
  readonly figures = { lists: 0, calls: 0, resolveMsMax: 0, excused: 0 };
  private readonly services: Services;
  /** When the last request began whose answer had the address. */
  private readonly listedMs = new Map<string, number>();

  constructor(
    client: QuorateClient,
    private readonly drainMs: number,
    private readonly log: (line: string) => void,
  ) {
    this.services = new Services(client);
  }

  /** Rejects at the first failed call, and when `signal` is aborted. */
  async run(signal: AbortSignal): Promise<void> {
    await Promise.all(serviceNames.map((service) => this.use(service, signal)));
  }

  /** The address was in discovery at this time or later, by `performance.now()`. */
  lastListedMs(address: string): number {
    return this.listedMs.get(address) ?? Number.NEGATIVE_INFINITY;
  }

  private async use(service: string, signal: AbortSignal): Promise<never> {
    for (let turn = 0; ;) {
      const askedMs = performance.now();
      const addresses = await this.resolve(service, askedMs);
      do {
        if (addresses !== undefined) await this.call(service, addresses[turn++ % addresses.length]!, askedMs);
        await delay(callPauseMs, undefined, { signal });
      } while (performance.now() - askedMs < cachedShare * this.drainMs);
    }
  }

  private async resolve(service: string, askedMs: number): Promise<readonly string[] | undefined> {
    const instances = await this.services
      .resolve(service)
      .catch((error: Error) => this.fail(`resolving ${service}`, error, isTransient(error, "stream")));
    if (instances === undefined) return undefined;
    const { figures } = this;
    figures.lists++;
    figures.resolveMsMax = Math.max(figures.resolveMsMax, Math.round(performance.now() - askedMs));
    if (instances.length < minHealthyOf(service))
      throw new Error(`${service} has only ${instances.length} instances`);
    for (const { address } of instances) this.listedMs.set(address, askedMs);
    return instances.map(({ address }) => address);
  }

  private async call(service: string, address: string, askedMs: number): Promise<void> {
    try {
      const { status, body } = await httpGet(`http://${address}/`);
      if (status !== 200 || body !== service) throw new Error(`the answer is ${status} ${body}`);
      this.figures.calls++;
    } catch (error) {
      const isListTooOld = performance.now() - askedMs > this.drainMs;
      this.fail(
        `a call of ${service} at ${address}`,
        error as Error,
        isListTooOld && "code" in Object(error),
      );
    }
  }

  /** A busy test host can stall the members, or this process for longer than the drain. Nothing is promised then. */
  private fail(what: string, cause: Error, mayBeStall: boolean): undefined {
    if (isQuietHost || !mayBeStall) throw new Error(`${what} failed`, { cause });
    this.figures.excused++;
    this.log(`${what} failed during a stall: ${cause.message}`);
  }
}
