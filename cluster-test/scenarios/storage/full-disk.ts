/**
 * Clients fill a small disk until the member refuses writes, again and again. Reads, deletes and compactions go on meanwhile, and give
 * the space back. The member is killed now and then while its disk is full. Nothing acknowledged is lost, and each time the disk takes
 * about as much as the first time.
 */
import { connect, GrpcCode, isClientError, type QuorateClient } from "../../../src/client/index.js";
import {
  type ClusterPlan,
  clientEndpoint,
  planCluster,
  RunningMember,
} from "../../../test/support/processes/cluster.js";
import type { ServerBinary } from "../../../test/support/processes/server-binary.js";
import { logMessage } from "../../../test/support/processes/server-log.js";
import { SmallDisks } from "../../../test/support/processes/small-disks.js";

export interface FullDiskOptions {
  readonly cycles: number;
  readonly diskMib: number;
  readonly valueBytes: number;
  /** Each cycle with a number that this divides has a kill. */
  readonly killEvery: number;
  readonly log: (line: string) => void;
}

export interface FullDiskReport {
  readonly acknowledged: number;
  /** Values that the disk took in the cycle with the fewest. */
  readonly valuesMin: number;
  readonly valuesMax: number;
}

const mebibyte = 1024 * 1024;
/** A disk that shrinks from cycle to cycle has garbage that nothing frees. */
const shrinkRatioMin = 0.7;

export async function runFullDisk(binary: ServerBinary, options: FullDiskOptions): Promise<FullDiskReport> {
  const plan = await planCluster(1);
  const disk = await SmallDisks.mount(plan.members, options.diskMib);
  const run = new FullDiskRun(binary, { plan, disk }, options);
  try {
    return await run.run();
  } finally {
    await run.stop();
    await disk.unmount();
    await plan.directory.remove();
  }
}

class FullDiskRun {
  private member: RunningMember;
  private readonly client: QuorateClient;

  constructor(
    private readonly binary: ServerBinary,
    private readonly place: { readonly plan: ClusterPlan; readonly disk: SmallDisks },
    private readonly options: FullDiskOptions,
  ) {
    this.member = this.start();
    this.client = connect({ endpoints: [clientEndpoint(place.plan.members[0]!)] });
  }

  async run(): Promise<FullDiskReport> {
    const { cycles, killEvery, log } = this.options;
    const counts: number[] = [];
    await this.member.healthy();
    for (let cycle = 1; cycle <= cycles; cycle++) {
      const count = await this.fill(cycle);
      counts.push(count);
      if (cycle % killEvery === 0) {
        await this.member.process.kill();
        this.member = this.start();
        // Its health reports the full disk.
        const ready = "ready to serve client requests";
        await this.member.process.stderr.waitFor(ready, (line) => logMessage(line) === ready);
      }
      await this.check(cycle, count);
      const { header } = await this.client.kv.delete(`${cycle}/`, { prefix: true });
      await this.client.kv.compact(header!.revision, { physical: true });
      await this.member.healthy();
      log(`cycle ${cycle}: the disk took ${count} values`);
    }
    const [first] = counts;
    const valuesMin = Math.min(...counts);
    if (valuesMin < shrinkRatioMin * first!)
      throw new Error(`the disk took ${first} values at first, and only ${valuesMin} later`);
    const acknowledged = counts.reduce((sum, count) => sum + count, 0);
    return { acknowledged, valuesMin, valuesMax: Math.max(...counts) };
  }

  async stop(): Promise<void> {
    await this.client.close();
    await this.member.process.kill();
  }

  /** Puts values until one is refused for lack of space. Returns the number of acknowledged ones. */
  private async fill(cycle: number): Promise<number> {
    const { diskMib, valueBytes } = this.options;
    const most = (diskMib * mebibyte) / valueBytes;
    for (let count = 0; count < most; count++) {
      try {
        await this.client.kv.put(`${cycle}/${count}`, this.value(cycle, count));
      } catch (error) {
        if (isClientError(error, GrpcCode.ResourceExhausted)) return count;
        throw error;
      }
    }
    throw new Error("the disk took more than its size");
  }

  private async check(cycle: number, count: number): Promise<void> {
    for (let at = 0; at < count; at++) {
      const { kvs } = await this.client.kv.get(`${cycle}/${at}`);
      const isSame = kvs[0] !== undefined && this.value(cycle, at).equals(kvs[0].value);
      if (!isSame) throw new Error(`lost: value ${at} of cycle ${cycle}`);
    }
  }

  private value(cycle: number, at: number): Buffer {
    return Buffer.alloc(this.options.valueBytes, `${cycle}/${at}:`);
  }

  private start(): RunningMember {
    const { plan, disk } = this.place;
    const [member] = plan.members;
    return new RunningMember(member!, disk.start(this.binary, member!));
  }
}
