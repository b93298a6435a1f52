/**
 * Members come and go for long: under load, one after the other is replaced with a single request. Some are down when that happens,
 * as on a broken machine. A replaced member's addresses serve the next new one, with an empty data directory. In the end nothing
 * acknowledged is lost, no id was used twice, and neither a removed member nor one without its data has come back.
 */
import { rm } from "node:fs/promises";
import { connect } from "../../../src/client/index.js";
import {
  type ClusterPlan,
  clientEndpoint,
  type MemberPlan,
  planCluster,
  type RunningMember,
  startMember,
} from "../../../test/support/processes/cluster.js";
import type { ServerBinary } from "../../../test/support/processes/server-binary.js";
import { within } from "../../../test/support/within.js";
import { accepted, untilReplaced, verifyMembers } from "../../cluster/changing-members.js";
import { Writers } from "../../workloads/writers.js";

export interface ReplaceManyOptions {
  readonly members: number;
  readonly replacements: number;
  readonly writers: number;
  /** Each replacement with a number that this divides is that of a member that was killed. */
  readonly killEvery: number;
  readonly log: (line: string) => void;
}

export interface ReplaceManyReport {
  readonly acknowledged: number;
  readonly revision: number;
  /** For one replacement, from the request until the old member is gone. */
  readonly secondsMean: number;
  readonly secondsMax: number;
}

/** New members need a snapshot. */
const shortLog = ["--snapshot-count=500", "--snapshot-catchup-entries=500"];
const endMsMax = 60_000;
const reportEvery = 10;

export async function runReplaceMany(
  binary: ServerBinary,
  options: ReplaceManyOptions,
): Promise<ReplaceManyReport> {
  await using plan = await planCluster(options.members + 1);
  await using run = new ReplaceManyRun(binary, plan, options);
  return await run.run();
}

class ReplaceManyRun implements AsyncDisposable {
  /** Those of the cluster, the oldest first. */
  private readonly running: RunningMember[] = [];
  private spare: MemberPlan;
  private readonly seconds: number[] = [];
  private readonly ids = new Set<bigint>();
  private readonly writers: Writers;

  constructor(
    private readonly binary: ServerBinary,
    private readonly plan: ClusterPlan,
    private readonly options: ReplaceManyOptions,
  ) {
    this.spare = plan.members.at(-1)!;
    const initialMembers = plan.members.slice(0, -1);
    for (const member of initialMembers) this.running.push(this.start(member, initialMembers, "new"));
    this.writers = new Writers(
      { endpoints: plan.members.map(clientEndpoint) },
      { count: options.writers, valueBytes: 256 },
    );
  }

  async run(): Promise<ReplaceManyReport> {
    const { replacements, killEvery, log } = this.options;
    await Promise.all(this.running.map((member) => member.healthy()));
    for (let count = 1; count <= replacements; count++) {
      await this.replaceOldest(count % killEvery === 0);
      if (count % reportEvery === 0) {
        await this.verify();
        log(`${count} members replaced, ${this.writers.acknowledged.length} puts`);
      }
    }
    await this.writers.stop();
    const revision = await this.verify();
    // A lone member without data has nobody to ask.
    if (this.options.members > 1) await this.isRefusedWithoutData(this.running[0]!.plan);
    const { seconds } = this;
    return {
      acknowledged: this.writers.acknowledged.length,
      revision,
      secondsMean: round(seconds.reduce((sum, one) => sum + one, 0) / seconds.length),
      secondsMax: round(Math.max(...seconds)),
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.writers.stop();
    await Promise.all(this.running.map(({ process }) => process.kill()));
  }

  private async replaceOldest(isDead: boolean): Promise<void> {
    const startedMs = performance.now();
    const leaver = this.running.shift()!;
    const comer = this.spare;
    await using client = connect({ endpoints: this.plan.members.map(clientEndpoint) });
    const { members } = await client.cluster.memberList();
    const old = members.find(({ name }) => name === leaver.plan.name)!.ID;
    if (isDead) await leaver.process.kill();
    const peerUrls = [`http://127.0.0.1:${comer.peerPort}`];
    const answer = await accepted(() => client.cluster.memberReplace(old, peerUrls));
    const added = answer.member!.ID;
    if (this.ids.has(added)) throw new Error(`the id ${added.toString(16)} was used before`);
    this.ids.add(added);
    const plans = [leaver, ...this.running].map(({ plan }) => plan);
    const started = this.start(comer, [...plans, comer], "existing");
    this.running.push(started);
    await untilReplaced(client, old, started);
    // A removed member ends by itself.
    await within(endMsMax, `the end of ${leaver.plan.name}`, leaver.process.exited);
    // Started again on its old data, it ends too.
    await this.ends(this.start(leaver.plan, plans, "new"), 0);
    await rm(leaver.plan.dataDir, { recursive: true });
    this.spare = leaver.plan;
    this.seconds.push((performance.now() - startedMs) / 1_000);
  }

  /** A member that has lost its data could vote twice in a term, so it must not come back under its id. */
  private async isRefusedWithoutData(member: MemberPlan): Promise<void> {
    await this.running.shift()!.process.kill();
    await rm(member.dataDir, { recursive: true });
    const members = [member, ...this.running.map(({ plan }) => plan)];
    const again = this.start(member, members, "existing");
    await this.ends(again, 1);
    if (!again.process.stderr.tail(1).includes("has already been bootstrapped"))
      throw new Error(`${member.name} ended for another reason: ${again.process.stderr.tail(5)}`);
  }

  private async ends({ plan, process }: RunningMember, wanted: number): Promise<void> {
    await using _ = process;
    const { code } = await within(endMsMax, `the end of ${plan.name}`, process.exited);
    if (code !== wanted) throw new Error(`${plan.name} ended with ${code}:\n${process.stderr.tail(20)}`);
  }

  private verify(): Promise<number> {
    return verifyMembers(
      this.running.map(({ plan }) => plan),
      this.writers,
    );
  }

  private start(
    member: MemberPlan,
    members: readonly MemberPlan[],
    state: "new" | "existing",
  ): RunningMember {
    return startMember(this.binary, member, {
      members,
      extraArgs: [...shortLog, `--initial-cluster-state=${state}`],
    });
  }
}

function round(seconds: number): number {
  return Math.round(seconds * 10) / 10;
}
