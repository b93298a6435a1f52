/** Runs a drawn case (test/support/admission) on three members with TLS and a quarter of a core each. */
import { setTimeout as delay } from "node:timers/promises";
import type { QuorateClient } from "../../../src/client/index.js";
import { rangeRequest } from "../../../src/client/services/operation.js";
import {
  LeaseGrantRequest,
  LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
  RangeRequest,
} from "../../../src/gen/etcdserver.js";
import {
  type Conditions,
  type LoadCase,
  usualConditions,
} from "../../../test/support/admission/load-case.js";
import {
  type CaseCluster,
  leaseTtlMs,
  runCase,
  type Seen,
} from "../../../test/support/admission/run-case.js";
import { patienceMs } from "../../../test/support/patience.js";
import type { ServerBinary } from "../../../test/support/processes/server-binary.js";
import { PlainConnection } from "../../clients/plain-connection.js";
import { Testbed } from "../../cluster/testbed.js";
import { delayLinks, delaySyncs, type Heal } from "../../faults/degradations.js";
import { sendPut } from "../overload/requests.js";

const cpuPercent = 25;
const listedKeys = 200;
const lookMs = 100;
const serverTimeoutMs = 7_000;
/** So many callers measure a capacity, for so long. */
const patientCallers = 32;
const measureMs = 1_500;

const reads = {
  get: RangeRequest.encode(rangeRequest("read/0", {})).finish(),
  list: RangeRequest.encode({ ...rangeRequest("read/", { prefix: true }), serializable: true }).finish(),
  connect: RangeRequest.encode({ ...rangeRequest("read/0", {}), serializable: true }).finish(),
};

/** Relays have no limit of bandwidth, and strace delays all syncs alike. */
export function canRun({ before, after }: LoadCase): boolean {
  return [before, after].every(
    ({ linkBytesPerSecond, stallMs }) => linkBytesPerSecond === undefined && stallMs === 0,
  );
}

/** `capacities`: those of an earlier run, which then gets the same load. Undefined: those that this run measures. */
export async function runOnProcesses(
  loadCase: LoadCase,
  server: { readonly binary: ServerBinary; readonly flags: readonly string[] },
  capacities: readonly number[] | undefined,
): Promise<Seen> {
  const options = { count: 3, tls: "renewable", hasRelays: true, extraArgs: server.flags } as const;
  await using testbed = await Testbed.start(server.binary, options);
  await using real = new RealCase(loadCase, testbed);
  await real.prepare(capacities);
  return await runCase(loadCase, real);
}

class RealCase implements CaseCluster, AsyncDisposable {
  private readonly operator: QuorateClient;
  private readonly connections: readonly (readonly PlainConnection[])[];
  private readonly holders: readonly PlainConnection[];
  private capacities: readonly number[] = [];
  /** Resolves when the last conditions hold, to the functions that end them. */
  private imposed: Promise<readonly Heal[]> = Promise.resolve([]);
  private callCount = 0;

  constructor(
    private readonly loadCase: LoadCase,
    private readonly testbed: Testbed,
  ) {
    const targets = testbed.targets();
    this.operator = testbed.connectAsRoot();
    this.connections = loadCase.clients.map(({ members }) =>
      members.map((at) => new PlainConnection(targets[at]!)),
    );
    this.holders = targets.map((target) => new PlainConnection(target));
  }

  async prepare(capacities: readonly number[] | undefined): Promise<void> {
    await this.testbed.cluster.makeLeader(0);
    await Promise.all(Array.from({ length: listedKeys }, (_, at) => this.operator.kv.put(`read/${at}`, "v")));
    for (const connection of [...this.connections.flat(), ...this.holders]) await connection.open();
    await this.testbed.addCpuLimits();
    // The first round warms the members up. Each run has both, so that all are equally warm.
    await this.measure();
    await this.testbed.limitCpu(cpuPercent);
    const measured = await this.measure();
    this.capacities = capacities ?? measured;
    for (const [lease, holder] of this.holders.entries()) {
      const grant = LeaseGrantRequest.encode({ ID: idOf(lease), TTL: BigInt(leaseTtlMs / 1_000) });
      await holder.call("/etcdserverpb.Lease/LeaseGrant", grant.finish(), patienceMs);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const connection of [...this.connections.flat(), ...this.holders]) connection.close();
    await this.operator.close();
    for (const heal of await this.imposed) await heal();
  }

  capacityOf(client: number): number {
    return this.capacities[client]!;
  }

  nowMs(): number {
    return performance.now();
  }

  sleep(durationMs: number): Promise<void> {
    return delay(durationMs);
  }

  impose({ cpuSlowdown, syncMs, disksOf, distanceMs }: Conditions): void {
    const { cluster, links } = this.testbed;
    this.imposed = this.imposed.then(async (heals) => {
      for (const heal of heals) await heal();
      await this.testbed.limitCpu(cpuPercent / cpuSlowdown);
      const slowed = syncMs > usualConditions.syncMs ? disksOf : [];
      return [
        delayLinks(cluster, links, distanceMs),
        ...(await Promise.all(slowed.map((at) => delaySyncs(cluster, at, syncMs)))),
      ];
    });
  }

  async call(client: number, connection: number): Promise<boolean> {
    const { kind, valueBytes, deadlineMs } = this.loadCase.clients[client]!;
    const usual = this.connections[client]![connection]!;
    if (kind === "put")
      return succeeds(sendPut(usual, `key/${this.callCount++ % 16}`, Buffer.alloc(valueBytes), deadlineMs));
    const read = (on: PlainConnection) =>
      succeeds(on.call("/etcdserverpb.KV/Range", reads[kind], deadlineMs));
    if (kind !== "connect") return read(usual);
    const fresh = new PlainConnection(usual.target);
    const isConfirmed = await Promise.race([
      read(fresh),
      delay(deadlineMs ?? serverTimeoutMs, false, { ref: false }),
    ]);
    fresh.close();
    return isConfirmed;
  }

  async renew(lease: number): Promise<boolean | undefined> {
    const request = LeaseKeepAliveRequest.encode({ ID: idOf(lease) }).finish();
    return this.holders[lease]!.call("/etcdserverpb.Lease/LeaseKeepAlive", request, serverTimeoutMs).then(
      (answer) => LeaseKeepAliveResponse.decode(answer).TTL > 0n,
      () => undefined,
    );
  }

  async expiry(lease: number): Promise<void> {
    const isGone = (): Promise<boolean> =>
      this.operator.leases.list().then(
        ({ leases }) => !leases.some(({ ID }) => ID === idOf(lease)),
        () => false,
      );
    while (!(await isGone())) await delay(lookMs);
  }

  private async measure(): Promise<number[]> {
    const capacities: number[] = [];
    for (const [client, { members }] of this.loadCase.clients.entries()) {
      const beganMs = performance.now();
      let confirmed = 0;
      const caller = async (_: unknown, at: number): Promise<void> => {
        while (performance.now() < beganMs + measureMs)
          if (await this.call(client, at % members.length)) confirmed++;
      };
      await Promise.all(Array.from({ length: patientCallers }, caller));
      capacities.push((1_000 * Math.max(1, confirmed)) / (performance.now() - beganMs));
    }
    return capacities;
  }
}

function succeeds(call: Promise<unknown>): Promise<boolean> {
  return call.then(
    () => true,
    () => false,
  );
}

function idOf(lease: number): bigint {
  return BigInt(lease + 1);
}
