/**
 * A member under load has wrong data, damaged files, or an empty disk. Its log names the command that rebuilds it from the others
 * (an empty disk has no log). That one command is run, the member is started again if it had ended, and it must then have a vote and
 * all data. Nothing acknowledged may be lost.
 */
import { rm, truncate } from "node:fs/promises";
import { join } from "node:path";
import { runToEnd } from "../../../test/support/processes/child-process.js";
import { loseRevision } from "../../../test/support/processes/lose-revision.js";
import { ProcessCluster } from "../../../test/support/processes/process-cluster.js";
import { repositoryRoot, type ServerBinary } from "../../../test/support/processes/server-binary.js";
import { within } from "../../../test/support/within.js";
import { verifyCluster } from "../../checkers/verify.js";
import { Writers } from "../../workloads/writers.js";

export const ailments = ["wrong data", "damaged files", "empty disk"] as const;
export type Ailment = (typeof ailments)[number];

export interface RepairOptions {
  readonly members: number;
  readonly ailments: readonly Ailment[];
  /** Acknowledged puts after each step. */
  readonly putsBetween: number;
  readonly valueBytes: number;
  readonly log: (line: string) => void;
}

export interface RepairReport {
  readonly acknowledged: number;
  readonly revision: number;
}

const noticeMsMax = 30_000;
const repairMsMax = 120_000;
/** For --snapshot-count. Low, so that the rebuilt member needs a snapshot. */
const snapshotCount = "200";

export async function runRepairs(binary: ServerBinary, options: RepairOptions): Promise<RepairReport> {
  await using cluster = await ProcessCluster.start(binary, {
    count: options.members,
    extraArgs: [
      "--corrupt-check-time=1s",
      `--snapshot-count=${snapshotCount}`,
      "--snapshot-catchup-entries=100",
    ],
  });
  await using writers = new Writers(cluster.access, { count: 4, valueBytes: options.valueBytes });
  let revision = 0;
  for (const [round, ailment] of options.ailments.entries()) {
    await writers.acknowledge(options.putsBetween);
    const at = round % cluster.count;
    const startedMs = performance.now();
    await new Patient(cluster, writers, at).heal(ailment);
    await writers.acknowledge(options.putsBetween);
    revision = await verifyCluster(cluster, writers, revision);
    const seconds = ((performance.now() - startedMs) / 1_000).toFixed(1);
    options.log(
      `${cluster.plan(at).name}, ${ailment}: rebuilt and checked in ${seconds} s, revision ${revision}`,
    );
  }
  await writers.stop();
  revision = await verifyCluster(cluster, writers, revision);
  return { acknowledged: writers.acknowledged.length, revision };
}

class Patient {
  constructor(
    private readonly cluster: ProcessCluster,
    private readonly writers: Writers,
    private readonly at: number,
  ) {}

  async heal(ailment: Ailment): Promise<void> {
    const { cluster, at } = this;
    const others = cluster.others(at).map((other) => cluster.endpoint(other));
    const id = await this.id();
    let command = `member repair ${id}`;
    switch (ailment) {
      case "wrong data": {
        // A member that has missed much gets a snapshot, and with it the right data.
        this.writers.pause();
        await cluster.stop(at);
        await loseRevision(cluster.plan(at), this.writers.acknowledged[10]!.revision);
        cluster.restart(at);
        await cluster.healthy(at);
        this.writers.resume();
        const advice = await this.advice((line) => line.includes("alarm CORRUPT: "));
        command = commandIn(advice);
        // The member itself takes the command, although that removes it. Its process comes back by itself.
        await this.run(command, [cluster.endpoint(at)]);
        break;
      }
      case "damaged files": {
        await cluster.kill(at);
        await truncate(join(cluster.plan(at).dataDir, "member", "store", "active"), 3);
        cluster.restart(at);
        const advice = await this.advice((line) => line.includes('"fatal"'));
        await cluster.died(at, noticeMsMax);
        command = commandIn(advice);
        cluster.forgiveErrors(at);
        const repaired = this.run(command, others);
        await this.isAdded(id);
        cluster.restart(at);
        await repaired;
        break;
      }
      case "empty disk": {
        await cluster.kill(at);
        await rm(cluster.plan(at).dataDir, { recursive: true });
        const repaired = this.run(command, others);
        await this.isAdded(id);
        cluster.restart(at);
        await repaired;
        break;
      }
    }
    if (!command.endsWith(id)) throw new Error(`the log of ${id} names another member: ${command}`);
    if ((await this.id()) === id) throw new Error(`${id} came back under its old id`);
    cluster.forgiveErrors(at);
  }

  private async id(): Promise<string> {
    await using client = this.cluster.connect();
    const { members } = await client.cluster.memberList();
    const { name } = this.cluster.plan(this.at);
    return members.find((member) => member.name === name)!.ID.toString(16);
  }

  /** Resolves when the cluster no longer has the member `id`, so that its process can be started. */
  private async isAdded(id: string): Promise<void> {
    const others = this.cluster.others(this.at);
    await using client = this.cluster.connectTo(others[0]!);
    const deadline = Date.now() + noticeMsMax;
    while ((await client.cluster.memberList()).members.some(({ ID }) => ID.toString(16) === id))
      if (Date.now() > deadline) throw new Error(`${id} was not removed`);
  }

  private async advice(isAdvice: (line: string) => boolean): Promise<string> {
    const { stderr } = this.cluster.process(this.at);
    try {
      return await within(noticeMsMax, "the advice in the log", stderr.waitFor("the advice", isAdvice));
    } catch (error) {
      throw new Error(`${(error as Error).message}; it logged:\n${stderr.tail(20)}`);
    }
  }

  private async run(command: string, endpoints: readonly string[]): Promise<void> {
    const args = [`--endpoints=${endpoints.join()}`, ...command.split(" ")];
    const options = { timeoutMs: repairMsMax };
    const ended = await runToEnd(join(repositoryRoot, "bin/etcdctl"), args, options);
    if (ended.code !== 0) throw new Error(`etcdctl ${command}: ${ended.stdout}${ended.stderr}`);
  }
}

/** The command that a log line names. */
function commandIn(line: string): string {
  const command = /etcdctl (member repair [0-9a-f]+)/.exec(line)?.[1];
  if (command === undefined) throw new Error(`no command in: ${line}`);
  return command;
}
