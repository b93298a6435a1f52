/**
 * A member in a real container is filled until it refuses, and is then killed and started, backed up, emptied, compacted, and started again.
 * It must survive all of that. It must also survive it with what an earlier release has stored, and accept as much ordinary data.
 */

import { NOTFOUND, Resolver } from "node:dns/promises";
import { GrpcCode } from "../../../src/client/index.js";
import * as pb from "../../../src/gen/etcdserver.js";
import { RpcStatus } from "../../../src/http2/rpc.js";
import { until } from "../../../test/support/clients/raw-client.js";
import { freePorts } from "../../../test/support/network/ports.js";
import { MemoryGroup } from "../../../test/support/processes/memory-group.js";
import { ProcessCluster } from "../../../test/support/processes/process-cluster.js";
import type { Missing, ServerBinary } from "../../../test/support/processes/server-binary.js";
import { required } from "../../cluster/prerequisites.js";
import { ours, serverOf } from "../../cluster/programs.js";
import { User } from "../greedy/users.js";
import type { JudgedReport } from "../judged.js";
import type { Scenario } from "../scenario.js";
import { type Workload, workloads } from "./workloads.js";

export interface ContainerRun {
  /** Acknowledged, in the unit of the workload. */
  readonly items: number;
  /** Why the filling ended. */
  readonly end: string;
  /** The most anonymous memory that was seen in each phase. */
  readonly peakMib: Readonly<Record<string, number>>;
  /** The phase that failed, and why; undefined if none did. */
  readonly failure: string | undefined;
}

const sampleMs = 50;
/** An earlier release may accept so much more ordinary data. The point of refusal depends on when garbage is collected. */
const comparedFactor = 1.03;

export const container: Scenario<JudgedReport> = {
  name: "container",
  about:
    "a member in a cgroup of 256 MiB and 1 GiB is filled until it refuses, restarted, emptied and compacted",
  run: async ({ binary, log, programs = [ours], faults = Object.keys(workloads), memoryMib }) => {
    const unknown = faults.find((name) => workloads[name] === undefined);
    if (unknown !== undefined)
      throw new Error(`no workload ${unknown}; known are ${Object.keys(workloads).join(", ")}`);
    const ownItems = new Map<string, number>();
    const judged = new Map<string, number>();
    const problems: string[] = [];
    const sizes = memoryMib === undefined ? [256, 1_024] : [memoryMib];
    for (const program of programs.toSorted((a, b) => Number(b === ours) - Number(a === ours))) {
      const server = await serverOf(program, binary);
      for (const limitMib of sizes)
        for (const name of faults) {
          const title = `${name} in ${limitMib} MiB`;
          const workload = workloads[name]!;
          const itemsMax = Math.ceil((ownItems.get(title) ?? Number.POSITIVE_INFINITY) * comparedFactor);
          // Etcd never refuses, and would die in the end. It keeps users and old revisions on disk, so it is only shown.
          const run = required(
            await (program === "etcd"
              ? runInContainer(server, workload, limitMib, { itemsMax })
              : runInContainer(binary, workload, limitMib, { filler: server })),
          );
          log(`${program}, ${title}: ${run.items} ${workload.unit}, ${JSON.stringify(run)}`);
          if (program === ours) ownItems.set(title, run.items);
          // A member that has refused the first write has survived nothing.
          if (program !== "etcd") judged.set(`${program}, ${title}`, run.items);
          const problem = problemOf(program, workload, run, itemsMax);
          if (problem !== undefined) problems.push(`${title}: ${problem}`);
        }
    }
    if (problems.length > 0) throw new Error(problems.join("\n"));
    return { runs: programs.length * sizes.length * faults.length, judged: Object.fromEntries(judged) };
  },
};

function problemOf(
  program: string,
  workload: Workload,
  { items, failure }: ContainerRun,
  itemsMax: number,
): string | undefined {
  if (program === ours) return failure;
  if (program === "etcd" || failure?.startsWith("fill:")) return undefined;
  if (failure !== undefined) return `with the data of ${program}: ${failure}`;
  return workload.isOrdinary && items > itemsMax
    ? `${program} accepted ${items}, more than ${ours}`
    : undefined;
}

/** `filler` stores the data, and `binary` does all the rest. */
export async function runInContainer(
  binary: ServerBinary,
  workload: Workload,
  limitMib: number,
  { itemsMax = Number.POSITIVE_INFINITY, filler = binary } = {},
): Promise<ContainerRun | Missing> {
  const created = await MemoryGroup.create(limitMib);
  if ("missing" in created) return created;
  await using group = created;
  await using cluster = await ProcessCluster.prepare({
    count: 1,
    // A request times out after two election timeouts, and a large deletion on a busy machine needs more than the default.
    extraArgs: ["--heartbeat-interval=500", "--election-timeout=50000"],
    environment: () => ({ command: (_, path, args) => [...group.prefix, path, ...args] }),
  });
  using life = new MemberLife(binary, cluster, group, workload);
  return await life.run(filler, Math.min(itemsMax, (workload.itemsPerMibMax ?? itemsMax) * limitMib));
}

class MemberLife implements Disposable {
  private connected: User | undefined;
  private items = 0;
  private end = "";

  constructor(
    private readonly binary: ServerBinary,
    private readonly cluster: ProcessCluster,
    private readonly group: MemoryGroup,
    private readonly workload: Workload,
  ) {}

  async run(filler: ServerBinary, itemsMax: number): Promise<ContainerRun> {
    const phases: Readonly<Record<string, () => Promise<unknown>>> = {
      fill: () => this.restart(filler).then(() => this.fill(itemsMax)),
      restart: () => this.restart().then(() => this.expectItems((count) => count >= this.items)),
      put: () => this.putBeside(),
      snapshot: () => this.user.snapshot(),
      delete: () => this.workload.deleteAll(this.user),
      // The store may not have the deletion yet, so this start replays it.
      replay: () => this.restart().then(() => this.expectItems((count) => count === 0)),
      compact: () => this.compact(),
      "last start": () => this.restart().then(() => this.workload.write(this.user, 0)),
    };
    const peakMib: Record<string, number> = {};
    for (const [phase, run] of Object.entries(phases)) {
      const sample = async (): Promise<void> => {
        const mib = await this.group.anonymousMib().catch(() => 0);
        peakMib[phase] = Math.max(peakMib[phase] ?? 0, mib);
      };
      const sampling = setInterval(sample, sampleMs);
      try {
        await run();
      } catch (error) {
        const fatal = /FATAL.*/.exec(this.cluster.process(0).stderr.tail(60))?.[0] ?? "";
        const failure = `${phase}: ${String(error).split("\n")[0]} ${fatal}`;
        return { items: this.items, end: this.end, peakMib, failure };
      } finally {
        clearInterval(sampling);
      }
    }
    return { items: this.items, end: this.end, peakMib, failure: undefined };
  }

  [Symbol.dispose](): void {
    this.connected?.close();
  }

  private get user(): User {
    return this.connected!;
  }

  private async restart(binary = this.binary): Promise<void> {
    const { cluster } = this;
    this.connected?.close();
    await cluster.killAll();
    const [dnsPort] = this.workload.hasDns && binary.ours ? await freePorts(1) : [];
    const dns = dnsPort === undefined ? [] : [`--dns-listen=127.0.0.1:${dnsPort}`];
    const { process, endpoint } = cluster.startMember(binary, cluster.plan(0), cluster.plans, dns);
    // The health of a full member reports that it is full.
    await cluster.logged(0, "ready to serve client requests");
    this.connected = await User.connect(endpoint);
    if (dnsPort !== undefined) await until(async () => !process.running || hasAllRecords(dnsPort));
  }

  private async fill(itemsMax: number): Promise<void> {
    const { workload, user } = this;
    let next = 0;
    const write = async (): Promise<void> => {
      try {
        await workload.write(user, next++);
        this.items += workload.itemsPerStep;
      } catch (error) {
        if (!(error instanceof RpcStatus && error.code === GrpcCode.ResourceExhausted)) throw error;
        this.end ||= error.message;
      }
    };
    // Later steps build on the first.
    await write();
    const writer = async (): Promise<void> => {
      while (this.end === "" && next * workload.itemsPerStep < itemsMax) await write();
    };
    await Promise.all(Array.from({ length: workload.writers }, writer));
    this.end ||= "not refused";
  }

  private async putBeside(): Promise<void> {
    if (this.workload.leavesRoomForKeys)
      await this.user.call(pb.KVDefinition, "put", { key: Uint8Array.of(1) });
  }

  private async expectItems(isRight: (count: number) => boolean): Promise<void> {
    const count = await this.workload.count(this.user);
    if (!isRight(count)) throw new Error(`it has ${count} ${this.workload.unit}`);
  }

  /** Tombstones go only with a compaction above their revision. */
  private async compact(): Promise<void> {
    const { user } = this;
    const key = Uint8Array.of(1);
    const compactAll = async (): Promise<void> => {
      const { header } = await user.call(pb.KVDefinition, "range", { key });
      await user.call(pb.KVDefinition, "compact", { revision: header!.revision, physical: true });
    };
    await compactAll();
    await user.call(pb.KVDefinition, "put", { key });
    await compactAll();
  }
}

/** Until the DNS thread has all records, it cannot say that a name does not exist. */
function hasAllRecords(port: number): Promise<boolean> {
  const resolver = new Resolver({ timeout: 1_000, tries: 1 });
  resolver.setServers([`127.0.0.1:${port}`]);
  return resolver.resolve4("none.skydns.local").then(
    () => false,
    ({ code }: NodeJS.ErrnoException) => code === NOTFOUND,
  );
}
