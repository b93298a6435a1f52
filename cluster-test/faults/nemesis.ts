/** Carries out the faults of a plan on real members. */

import { setTimeout as delay } from "node:timers/promises";
import { patienceMs } from "../../test/support/patience.js";
import { equipmentNeeds } from "../cluster/fault-environment.js";
import type { Judged } from "../scenarios/judged.js";
import { kindNamed } from "./kinds/all.js";
import { unlessRefused } from "./kinds/calls.js";
import type { FaultKind, Field } from "./kinds/kind.js";
import { describeFault, type TimedFault } from "./plan.js";

/** A fault as it happened. Times are those of performance.now. */
export interface FaultSpan {
  readonly what: string;
  readonly startedMs: number;
  endedMs: number;
}

const retryMs = 200;
/** After the time of the last fault, the members that it has stopped are started again within this time. */
const lateMsMax = 5_000;

export class Nemesis {
  readonly spans: FaultSpan[] = [];
  /** The kind of each fault that has begun. */
  readonly begun: FaultKind[] = [];

  constructor(private readonly field: Field) {}

  /** The kinds that have begun, but lacked their equipment. */
  get leftOut(): Judged {
    return Object.fromEntries(
      this.begun.flatMap(({ name, uses }) =>
        uses === undefined || this.field.environment[uses] ? [] : [[name, { missing: equipmentNeeds[uses] }]],
      ),
    );
  }

  /** Resolves when all faults of the bout have ended. The members may still be starting. */
  async bout(faults: readonly TimedFault[]): Promise<void> {
    const endMs = Math.max(0, ...faults.map(({ startMs, lastsMs }) => startMs + lastsMs));
    const deadline = performance.now() + endMs + lateMsMax;
    // Some faults last until the cluster is healthy. For that they need the members that other faults have ended.
    const timer = setInterval(() => {
      if (performance.now() > deadline) this.startEnded(faults);
    }, retryMs);
    try {
      await Promise.all(faults.map((timed) => this.run(timed)));
    } finally {
      clearInterval(timer);
    }
  }

  /** Resolves when all members are up and vote. Throws if a member has ended by itself, or one does not come back. */
  async recover(faults: readonly TimedFault[]): Promise<void> {
    const { cluster, environment } = this.field;
    await Promise.all(
      cluster.endpoints.map(async (_, at) => {
        // The end of a fault does not reach a member that was down or paused.
        await environment.slowDisk(cluster.plan(at), 0);
        await this.comeBack(at, faults);
      }),
    );
    await this.allVote();
    await cluster.certificates?.verify();
  }

  private startEnded(faults: readonly TimedFault[]): void {
    const { cluster, keptDown } = this.field;
    for (const at of cluster.endpoints.keys())
      if (!cluster.process(at).running && !keptDown.has(at) && mayEnd(at, faults)) cluster.restart(at);
  }

  /** Resolves when the member is healthy. Starts it again if a fault may have ended it. */
  private async comeBack(at: number, faults: readonly TimedFault[]): Promise<void> {
    const { cluster } = this.field;
    const deadline = performance.now() + patienceMs;
    while (true) {
      try {
        return await cluster.healthy(at, patienceMs);
      } catch (error) {
        if (cluster.process(at).running || !mayEnd(at, faults) || performance.now() > deadline) throw error;
      }
      cluster.restart(at);
    }
  }

  private async run({ fault, startMs, lastsMs }: TimedFault): Promise<void> {
    await delay(startMs);
    const startedMs = performance.now();
    const span: FaultSpan = { what: describeFault(fault), startedMs, endedMs: Number.POSITIVE_INFINITY };
    this.spans.push(span);
    const kind = kindNamed(fault.kind);
    this.begun.push(kind);
    const undo = await kind.begin(fault, this.field);
    if (undo !== undefined) {
      await delay(Math.max(0, startedMs + lastsMs - performance.now()));
      await undo();
    }
    span.endedMs = performance.now();
  }

  private async allVote(): Promise<void> {
    await using client = this.field.cluster.connect();
    const deadline = performance.now() + patienceMs;
    while (true) {
      // A member without a vote refuses this call.
      const members = (await unlessRefused(() => client.cluster.memberList()))?.members ?? [];
      if (members.length === this.field.cluster.count && members.every(({ isLearner }) => !isLearner)) return;
      if (performance.now() > deadline) {
        const voters = members.filter(({ isLearner }) => !isLearner).map(({ name }) => name);
        throw new Error(`only these members vote: ${voters.join()}`);
      }
      await delay(retryMs);
    }
  }
}

/** True if a fault of the bout can make member `at` end by itself. */
function mayEnd(at: number, faults: readonly TimedFault[]): boolean {
  return faults.some(({ fault: { kind, member = at } }) => member === at && kindNamed(kind).endsMembers);
}
