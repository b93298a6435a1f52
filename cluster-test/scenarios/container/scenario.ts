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
import {
  type ClusterPlan,
  memberArgs,
  planCluster,
  RunningMember,
} from "../../../test/support/processes/cluster.js";
import type { Missing, ServerBinary } from "../../../test/support/processes/server-binary.js";
import { logMessage } from "../../../test/support/processes/server-log.js";
import { ours, serverOf } from "../../cluster/programs.js";
import { User } from "../greedy/users.js";
import type { JudgedReport } from "../judged.js";
import type { Scenario } from "../scenario.js";
import { MemoryGroup } from "./memory-group.js";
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
      if ("missing" in server) return server.missing;
      for (const limitMib of sizes)
        for (const name of faults) {
          const title = `${name} in ${limitMib} MiB`;
          const workload = workloads[name]!;
          const itemsMax = Math.ceil((ownItems.get(title) ?? Number.POSITIVE_INFINITY) * comparedFactor);
          // Etcd never refuses, and would die in the end. It keeps users and old revisions on disk, so it is only shown.
          const run = await (program === "etcd"
            ? runInContainer(server, workload, limitMib, { itemsMax })
            : runInContainer(binary, workload, limitMib, { filler: server }));
          if ("missing" in run) return run.missing;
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
  const group = await MemoryGroup.create(limitMib);
  if ("missing" in group) return group;
  const plan = await planCluster(1);
  const life = new MemberLife(binary, { plan, group }, workload);
  try {
    return await life.run(filler, Math.min(itemsMax, (workload.itemsPerMibMax ?? itemsMax) * limitMib));
  } finally {
    await life.kill();
    group.remove();
    await plan.directory.remove();
  }
}

class MemberLife {
  private running: { readonly member: RunningMember; user?: User } | undefined;
  private items = 0;
  private end = "";

  constructor(
    private readonly binary: ServerBinary,
    private readonly site: { readonly plan: ClusterPlan; readonly group: MemoryGroup },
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
        const mib = await this.site.group.anonymousMib().catch(() => 0);
        peakMib[phase] = Math.max(peakMib[phase] ?? 0, mib);
      };
      const sampling = setInterval(sample, sampleMs);
      try {
        await run();
      } catch (error) {
        const { process } = this.running!.member;
        const fatal = /FATAL.*/.exec(process.stderr.tail(60))?.[0] ?? "";
        const failure = `${phase}: ${String(error).split("\n")[0]} ${fatal}`;
        return { items: this.items, end: this.end, peakMib, failure };
      } finally {
        clearInterval(sampling);
      }
    }
    return { items: this.items, end: this.end, peakMib, failure: undefined };
  }

  async kill(): Promise<void> {
    this.running?.user?.close();
    await this.running?.member.process.kill();
  }

  private get user(): User {
    return this.running!.user!;
  }

  private async restart(binary = this.binary): Promise<void> {
    await this.kill();
    const { plan, group } = this.site;
    const own = plan.members[0]!;
    // A request times out after two election timeouts, and a large deletion on a busy machine needs more than the default.
    const timers = ["--heartbeat-interval=500", "--election-timeout=50000"];
    const [dnsPort] = this.workload.hasDns && binary.ours ? await freePorts(1) : [];
    const dns = dnsPort === undefined ? [] : [`--dns-listen=127.0.0.1:${dnsPort}`];
    const args = [...memberArgs(binary, own, plan.members), ...timers, ...dns];
    const process = group.start(binary.path, args);
    const member = new RunningMember(own, process);
    this.running = { member };
    // The health of a full member reports that it is full.
    const ready = "ready to serve client requests";
    await process.stderr.waitFor(ready, (line) => logMessage(line) === ready);
    this.running.user = await User.connect(member.endpoint);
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
