/**
 * A standby of one member beside the cluster of a mixed run. It has the same kind of environment, so it can have the same faults. With TLS,
 * it has another authority than the primary, and reaches that one with the changing files of its clients.
 */
import { setTimeout as delay } from "node:timers/promises";
import type { QuorateClient } from "../../src/client/index.js";
import { credentialsOf } from "../../test/support/clients/access.js";
import { clientUrl } from "../../test/support/processes/cluster.js";
import type { ProcessCluster } from "../../test/support/processes/process-cluster.js";
import { differenceOf, keysAt } from "../checkers/key-lines.js";
import { verifyAcknowledged } from "../checkers/verify.js";
import { unlessRefused } from "../faults/kinds/calls.js";
import { replaceAuthority } from "../faults/kinds/certificates.js";
import type { Field } from "../faults/kinds/kind.js";
import { Nemesis } from "../faults/nemesis.js";
import type { StandbyPlan, TimedFault } from "../faults/plan.js";
import { untilAnswered } from "../workloads/chapters.js";
import { StandbyReads } from "../workloads/standby-reads.js";
import { recoveryMsMax, type Workload } from "../workloads/workload.js";
import type { Acknowledged } from "../workloads/writers.js";

const pollMs = 100;

/** The standby has broken a promise, and the run cannot go on. */
export class StandbyFailure extends Error {
  override readonly name = "StandbyFailure";
}

/** The flags of a member that follows `first`. */
export function argsToFollow(first: ProcessCluster): readonly string[] {
  const urls = first.endpoints.map((_, at) => clientUrl(first.plan(at)));
  const args = ["--standby-of", urls.join()];
  const { user, password } = credentialsOf(first.access);
  if (user !== "") args.push("--standby-user", `${user}:${password}`);
  const { tls } = first.plan(0);
  if (tls === undefined) return args;
  const pair = ["--standby-cert-file", tls.client.cert, "--standby-key-file", tls.client.key];
  return [...args, "--standby-trusted-ca-file", tls.ca, ...pair];
}

export class StandbySite {
  readonly nemesis: Nemesis;
  /** Reads at the standby that the primary could judge. */
  comparedReads = 0;

  constructor(
    private readonly plan: StandbyPlan,
    private readonly field: Field,
    private readonly first: ProcessCluster,
  ) {
    this.nemesis = new Nemesis(field);
  }

  /** Begins a chapter of reads. */
  read(prefixes: readonly string[]): Workload {
    const { cluster, environment } = this.field;
    return new StandbyReads({
      first: this.first.access,
      standby: cluster.access,
      prefixes,
      losses: () => environment.lostDisks,
      noteComparison: () => this.comparedReads++,
    });
  }

  /** Call it when the primary has recovered from `bout`. Errors: StandbyFailure. */
  recover(bout: readonly TimedFault[]): Promise<void> {
    // At its start it reads the files of the primary's clients too, and ends if it finds half of one.
    const felt = bout.filter(({ fault }) => fault.atStandby || fault.kind === replaceAuthority.name);
    return this.judge(async (standby, first) => {
      await this.nemesis.recover(felt);
      await sameHash(standby, first, await catchUp(standby, first));
    });
  }

  /** The last step of a run: the primary takes no writes afterwards. Nobody may write `puts` any more. Errors: StandbyFailure. */
  takeOver(puts: readonly Acknowledged[]): Promise<void> {
    return this.judge(async (standby, first) => {
      const revision = await catchUp(standby, first);
      await sameHash(standby, first, revision);
      const expected = await keysAt(first, revision, { serializable: false });
      const sameKeys = async (serializable: boolean): Promise<void> => {
        const wrong = differenceOf(expected, await keysAt(standby, revision, { serializable }));
        if (wrong !== undefined) throw new Error(`the keys at revision ${revision} have ${wrong}`);
      };
      await sameKeys(true);
      const { isPlanned } = this.plan;
      if (!isPlanned) await this.first.killAll();
      // On a busy machine, the standby may be too far behind for a switchover.
      await untilAnswered(() => standby.standby.promote({ afterLastWrite: isPlanned }));
      const { header } = await standby.kv.put("first write", "1");
      if (header!.revision <= revision) throw new Error(`its first write has revision ${header!.revision}`);
      await verifyAcknowledged(standby, puts);
      await sameKeys(false);
    });
  }

  private async judge(check: (standby: QuorateClient, first: QuorateClient) => Promise<void>): Promise<void> {
    await using standby = this.field.cluster.connect();
    await using first = this.first.connect();
    try {
      await check(standby, first);
    } catch (error) {
      throw new StandbyFailure((error as Error).message, { cause: error });
    }
  }
}

/** Resolves with the present revision of the primary, when the standby has it. Clocks jump here, so its age says nothing. */
async function catchUp(standby: QuorateClient, first: QuorateClient): Promise<number> {
  const { revision } = (await untilAnswered(() => first.kv.get("any"))).header!;
  const deadline = performance.now() + recoveryMsMax;
  while (true) {
    const answer = await unlessRefused(() => standby.kv.get("any", { serializable: true }));
    if (answer !== undefined && answer.header!.revision >= revision) return Number(revision);
    if (performance.now() > deadline) {
      const { header, problem } = await standby.standby.status();
      throw new Error(`it stays at revision ${header!.revision} of ${revision}: ${problem}`);
    }
    await delay(pollMs);
  }
}

async function sameHash(standby: QuorateClient, first: QuorateClient, revision: number): Promise<void> {
  const hashOf = async (client: QuorateClient): Promise<string> => {
    const { hash, compactRevision } = await untilAnswered(() => client.maintenance.hashKv(revision));
    return `${hash} (compacted at ${compactRevision})`;
  };
  const [found, expected] = await Promise.all([hashOf(standby), hashOf(first)]);
  if (found !== expected)
    throw new Error(`its hash at revision ${revision} is ${found}, and the primary's ${expected}`);
}
