/** The clients that a flood must not harm: the hosts, and a light client that writes the keys which they watch. */
import { monitorEventLoopDelay } from "node:perf_hooks";
import { createSecureContext } from "node:tls";
import { percentileOf } from "../../../test/support/statistics.js";
import { lossesOf, PlainConnection } from "../../clients/plain-connection.js";
import { Hosts } from "./hosts.js";
import { LightClient } from "./light-client.js";

export interface BystanderSetup {
  readonly ports: readonly number[];
  readonly tls: Readonly<Record<"ca" | "cert" | "key", string | Buffer | undefined>>;
  readonly hosts: number;
  readonly ttlSeconds: number;
}

/** What the bystanders have felt of one flood. */
export interface Felt {
  readonly writes: number;
  readonly errors: readonly string[];
  readonly writeP99Ms: number;
  readonly events: number;
  readonly eventP99Ms: number;
  /** Of their own event loop. */
  readonly lagP99Ms: number;
}

/** Arguments and results are plain data, because the caller is another process (bystander-process.ts). */
export class Bystanders {
  private connections: readonly PlainConnection[] = [];
  private hosts: Hosts | undefined;
  private writer: LightClient | undefined;
  private readonly lag = monitorEventLoopDelay({ resolution: 5 });

  async start({ ports, tls, hosts, ttlSeconds }: BystanderSetup): Promise<void> {
    const secureContext = createSecureContext(tls);
    const targets = ports.map((port) => ({ port, secureContext }));
    this.connections = targets.map((target) => new PlainConnection(target));
    this.hosts = new Hosts(hosts, ttlSeconds);
    await this.hosts.start(targets);
    for (const connection of this.connections) await connection.open();
  }

  /** Since the start. */
  losses(): { readonly leases: number; readonly connections: number } {
    const { leasesLost, connections } = this.hosts!;
    return { leases: leasesLost, connections: lossesOf([...this.connections, ...connections]) };
  }

  /** `travelMs`: the time that a write spends on slow links and disks. */
  startWrites(travelMs: number): void {
    const hosts = this.hosts!;
    hosts.eventDelaysMs = [];
    this.lag.reset();
    this.lag.enable();
    this.writer = new LightClient(this.connections, travelMs, (connection, number) =>
      hosts.announce(connection, number),
    );
  }

  /** When the last write began that failed or was slow. It counts from 1970, because each process has its own origin of time. */
  troubledUntilMs(): number {
    return performance.timeOrigin + this.writer!.troubledUntilMs;
  }

  stopWrites(): Felt {
    using writer = this.writer!;
    this.lag.disable();
    const { eventDelaysMs } = this.hosts!;
    return {
      writes: writer.tookMs.length,
      errors: writer.errors.map((error) => (error as Error).message),
      writeP99Ms: percentileOf(writer.tookMs, 0.99),
      events: eventDelaysMs.length,
      eventP99Ms: percentileOf(eventDelaysMs, 0.99),
      lagP99Ms: this.lag.percentile(99) / 1e6,
    };
  }
}
