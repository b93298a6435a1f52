/**
 * A member in a real container is filled until it refuses, and is then killed and started, emptied, compacted, and started again. It must
 * survive all of that. Other programs run beside it for comparison, and it must accept what they accepted and kept.
 */

import { GrpcCode } from "../../src/client/index.js";
import * as pb from "../../src/gen/etcdserver.js";
import { RpcStatus } from "../../src/http2/rpc.js";
import { type ClusterPlan, memberArgs, planCluster, RunningMember } from "../../test/support/cluster.js";
import type { Missing, ServerBinary } from "../../test/support/server-binary.js";
import { logMessage } from "../../test/support/server-log.js";
import { User } from "../greedy/users.js";
import { ours, serverOf } from "../programs.js";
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
/** The point of refusal depends on when garbage is collected. */
const comparedPartMin = 0.95;

export const container: Scenario = {
  name: "container",
  about:
    "a member in a cgroup of 256 MiB and 1 GiB is filled until it refuses, restarted, emptied and compacted",
  run: async ({ binary, log, programs = [ours], faults = Object.keys(workloads), memoryMib }) => {
    const unknown = faults.find((name) => workloads[name] === undefined);
    if (unknown !== undefined)
      throw new Error(`no workload ${unknown}; known are ${Object.keys(workloads).join(", ")}`);
    const runs = new Map<string, Record<string, ContainerRun>>();
    for (const program of programs) {
      const server = await serverOf(program, binary);
      if ("missing" in server) return server.missing;
      try {
        for (const limitMib of memoryMib === undefined ? [256, 1_024] : [memoryMib])
          for (const name of faults) {
            const run = await runInContainer(server.binary, workloads[name]!, limitMib);
            if ("missing" in run) return run.missing;
            const title = `${name} in ${limitMib} MiB`;
            log(`${program}, ${title}: ${run.items} ${workloads[name]!.unit}, ${JSON.stringify(run)}`);
            runs.set(title, { ...runs.get(title), [program]: run });
          }
      } finally {
        await server.remove();
      }
    }
    const problems = [...runs].flatMap(([title, byProgram]) =>
      problemsOf(byProgram).map((text) => `${title}: ${text}`),
    );
    if (problems.length > 0) throw new Error(problems.join("\n"));
    return { runs: runs.size * programs.length };
  },
};

/** What a program lost again by its death was not served. Etcd keeps users and old revisions on disk, so it is only shown. */
function problemsOf({ [ours]: own, etcd: _, ...others }: Record<string, ContainerRun>): readonly string[] {
  if (own === undefined) return [];
  if (own.failure !== undefined) return [own.failure];
  return Object.entries(others)
    .filter(([, { failure, items }]) => !failure?.startsWith("fill") && own.items < comparedPartMin * items)
    .map(([program, { items }]) => `refused after ${own.items}, but ${program} accepted ${items}`);
}

export async function runInContainer(
  binary: ServerBinary,
  workload: Workload,
  limitMib: number,
): Promise<ContainerRun | Missing> {
  const group = await MemoryGroup.create(limitMib);
  if ("missing" in group) return group;
  const plan = await planCluster(1);
  const life = new MemberLife(binary, { plan, group }, workload);
  try {
    return await life.run(Math.floor((workload.itemsPerMibMax ?? Number.POSITIVE_INFINITY) * limitMib));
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

  async run(itemsMax: number): Promise<ContainerRun> {
    const phases: Readonly<Record<string, () => Promise<unknown>>> = {
      fill: () => this.restart().then(() => this.fill(itemsMax)),
      restart: () => this.restart().then(() => this.expectItems((count) => count >= this.items)),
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

  private async restart(): Promise<void> {
    await this.kill();
    const { plan, group } = this.site;
    const own = plan.members[0]!;
    // A request times out after two election timeouts, and a large deletion on a busy machine needs more than the default.
    const timers = ["--heartbeat-interval=500", "--election-timeout=50000"];
    const process = group.start(this.binary.path, [...memberArgs(this.binary, own, plan.members), ...timers]);
    const member = new RunningMember(own, process);
    this.running = { member };
    // The health of a full member reports that it is full.
    const ready = "ready to serve client requests";
    await process.stderr.waitFor(ready, (line) => logMessage(line) === ready);
    this.running.user = await User.connect(member.endpoint);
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
