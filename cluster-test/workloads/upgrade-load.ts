/**
 * The clients of a cluster whose members are upgraded or replaced: two workloads of the mixed runs, calls that are repeated until they
 * are answered, and leases that are kept alive.
 */
import { connect, type KeptLease, type QuorateClient } from "../../src/client/index.js";
import { RetryingCallers } from "../clients/retrying-callers.js";
import type { Judged } from "../scenarios/judged.js";
import { Workloads } from "./all.js";

export interface LoadCounts {
  /** Reads and writes whose answers were checked together, and writes that all watches had to see. */
  readonly operations: number;
  /** Calls that are repeated at any member until they are answered. */
  readonly repeatedCalls: number;
  readonly judged: Judged;
}

const callers = 3;
const workloads = ["registers", "watches"] as const;
const keptLeases = 4;
const keptLeaseSeconds = 10;
const breachesShown = 10;

export class UpgradeLoad {
  private readonly leases: KeptLease[] = [];
  private isOver = false;

  private constructor(
    private readonly keeper: QuorateClient,
    private readonly callers: RetryingCallers,
    private readonly workloads: Workloads,
  ) {}

  /** No compaction may go beyond the present revision until the load has ended. */
  static async begin(endpoints: readonly string[]): Promise<UpgradeLoad> {
    const keeper = connect({ endpoints });
    const { header } = await keeper.kv.get("any");
    const compactions = { before: Number(header!.revision) };
    const started = await Workloads.start(() => ({ endpoints }), { names: workloads, compactions });
    const load = new UpgradeLoad(keeper, new RetryingCallers(endpoints, callers), started);
    try {
      await load.keepLeases();
      return load;
    } catch (error) {
      await load.abandon();
      throw error;
    }
  }

  /** Resolves after `puts` further puts that were answered. The workloads go on meanwhile. Throws if a lease was lost. */
  async progress(puts: number): Promise<void> {
    await this.callers.answer(puts);
    for (const { id, lost } of this.leases)
      if (lost.aborted) throw new Error(`lease ${id} was lost: ${lost.reason}`);
  }

  /** The longest time in ms that a call went without an answer at any member, since the last call of this method. */
  takeLongestCallMs(): number {
    return this.callers.takeLongestMs();
  }

  /** Ends the load and checks the whole run. Leases are not renewed any more. */
  async finish(): Promise<LoadCounts> {
    await this.progress(1);
    await this.callers.stop();
    await this.workloads.stop();
    this.isOver = true;
    const checked = await this.workloads.finish(this.keeper);
    await this.abandon();
    const breaches = checked.flatMap(({ name, breaches: found }) =>
      found.map(({ what }) => `${name}: ${what}`),
    );
    if (breaches.length > 0)
      throw new Error(`${breaches.length} broken promises:\n${breaches.slice(0, breachesShown).join("\n")}`);
    const operations = checked.reduce((sum, { timeline }) => sum + timeline.total, 0);
    const { calls } = this.callers;
    const judged = { ...this.workloads.judgedOf(checked), calls, leases: this.leases.length };
    return { operations, repeatedCalls: calls, judged };
  }

  /** Ends the load without a check. */
  async abandon(): Promise<void> {
    for (const lease of this.leases) lease.stop();
    await Promise.allSettled([this.callers.stop(), this.workloads.stop()]);
    if (!this.isOver) await this.workloads.finish(undefined).catch(() => undefined);
    this.isOver = true;
    await this.keeper.close();
  }

  private async keepLeases(): Promise<void> {
    for (let at = 0; at < keptLeases; at++) {
      const lease = await this.keeper.leases.keep(keptLeaseSeconds);
      this.leases.push(lease);
      await this.keeper.kv.put(`kept/${at}`, "", { lease: lease.id });
    }
  }
}
