/**
 * A running etcd cluster is handed over to members of ours, one after the other and under load. In between, members of both kinds
 * lead, and leaders are killed, paused and cut off. Then it goes back to etcd in the same way.
 */
import { connect, type QuorateClient } from "../../../src/client/index.js";
import { startAll } from "../../../test/support/cleanup.js";
import {
  type ClusterPlan,
  clientEndpoint,
  type MemberPlan,
} from "../../../test/support/processes/cluster.js";
import { corruptionCheckFlags, shortLogFlags } from "../../../test/support/processes/etcd-flags.js";
import { addLearner, idOf, lead, startMixed } from "../../../test/support/processes/mixed-cluster.js";
import type { Environment, ProcessCluster } from "../../../test/support/processes/process-cluster.js";
import type { ServerBinary } from "../../../test/support/processes/server-binary.js";
import type { EtcdRelease } from "../../../test/support/tools/go-tools.js";
import { within } from "../../../test/support/within.js";
import { verifySameState } from "../../checkers/same-state.js";
import { accepted } from "../../cluster/changing-members.js";
import { routesOf } from "../../faults/degradations.js";
import { Links } from "../../faults/network/links.js";
import { UpgradeLoad } from "../../workloads/upgrade-load.js";

/** "cut": the leader reaches no other member, and none reaches it. */
type Fault = "kill" | "pause" | "cut";

export interface MixedOptions {
  readonly release: EtcdRelease;
  readonly etcd: ServerBinary;
  /** Puts between two steps. The rest of the load goes on meanwhile. */
  readonly writesBetween: number;
  /** What happens to a leader of each kind, and after which of the replacements; undefined: after each. */
  readonly faults: readonly Fault[];
  readonly faultsAfter: number | undefined;
  /** Whether members of etcd replace ours in the end. */
  readonly andBack: boolean;
  readonly log: (line: string) => void;
}

export interface MixedReport {
  readonly replaced: number;
  readonly operations: number;
}

const size = 3;
/** A removed etcd that led can go on with its corruption check several times. Each takes as long as the others do not answer. */
const exitMsMax = 240_000;
const callMsMax = 30_000;

/** A server and its flags. */
interface Kind {
  readonly binary: ServerBinary;
  readonly flags: readonly string[];
}

export async function runMixed(ours: ServerBinary, options: MixedOptions): Promise<MixedReport> {
  const { release, andBack } = options;
  const flagsOf = (of: EtcdRelease) => [...shortLogFlags(of), ...corruptionCheckFlags(of)];
  const etcd = { binary: options.etcd, flags: flagsOf(release) };
  const quorate = { binary: ours, flags: flagsOf("3.7") };
  const comers = [quorate, quorate, quorate, ...(andBack ? [etcd, etcd, etcd] : [])];
  let links: Links | undefined;
  const relays = async ({ members }: ClusterPlan): Promise<Environment> => {
    // The relays ask for processes only during a cut, when the cluster has started.
    links = await Links.openShared(members, (member) => cluster.running.get(member)?.process.pid);
    return { remove: async () => links?.close() };
  };
  const network = options.faults.includes("cut") ? { behindRelays: true, environment: relays } : {};
  await using cluster: ProcessCluster = await startMixed(
    etcd.binary,
    size,
    size + comers.length,
    etcd.flags,
    network,
  );
  const run = new MixedRun(cluster, links, etcd, options);
  try {
    await run.fill();
    for (const kind of comers) await run.replaceOldest(kind);
    return run.report;
  } catch (error) {
    // Tells more than the call that found nobody there.
    cluster.expectAllRun();
    throw error;
  }
}

class MixedRun {
  readonly report = { replaced: 0, operations: 0 };
  private readonly kinds: Map<MemberPlan, Kind>;
  private members: readonly MemberPlan[];

  constructor(
    private readonly cluster: ProcessCluster,
    /** There if `faults` have cuts. */
    private readonly links: Links | undefined,
    initialKind: Kind,
    private readonly options: MixedOptions,
  ) {
    this.members = cluster.plans.slice(0, size);
    this.kinds = new Map(this.members.map((member) => [member, initialKind]));
  }

  /** Writes what no hash covers. */
  async fill(): Promise<void> {
    await using client = connectTo(this.members);
    await client.auth.roleAdd("readers");
    await client.auth.roleGrantPermission("readers", "read", "key/", { prefix: true });
    await client.auth.userAdd("reader", { password: "secret" });
    await client.auth.userGrantRole("reader", "readers");
    for (const id of [1n, 2n]) {
      await client.leases.grant(3_600, { id });
      await client.kv.put(`leased/${id}`, "", { lease: id });
    }
  }

  /** The member that is in the cluster for the longest time makes room for a new one. */
  async replaceOldest(kind: Kind): Promise<void> {
    const { report, options, cluster } = this;
    const [leaver, ...staying] = this.members as [MemberPlan, ...MemberPlan[]];
    const comer = cluster.plans[size + report.replaced]!;
    this.kinds.set(comer, kind);
    const load = await UpgradeLoad.begin(staying.map(clientEndpoint));
    try {
      await this.join(comer, staying[0]!, load);
      await this.remove(leaver, staying);
      this.members = [...staying, comer];
      for (const member of this.oneOfEachKind()) await this.disturb(member, load);
      report.operations += (await load.finish()).operations;
    } finally {
      await load.abandon();
    }
    cluster.expectAllRun();
    await verifySameState(this.members);
    report.replaced++;
    options.log(`${leaver.name} is replaced by ${comer.name}: ${JSON.stringify(report)}`);
  }

  private async join(comer: MemberPlan, at: MemberPlan, load: UpgradeLoad): Promise<void> {
    const { binary, flags } = this.kinds.get(comer)!;
    await using client = connectTo([at]);
    const joined = await accepted(() => addLearner(this.cluster, binary, comer, at, flags));
    await load.progress(this.options.writesBetween);
    const { members } = await client.cluster.memberList();
    const { ID } = members.find(({ isLearner }) => isLearner)!;
    await accepted(() => client.cluster.memberPromote(ID));
    await joined.healthy();
    this.options.log(`${comer.name} has a vote`);
  }

  private async remove(leaver: MemberPlan, staying: readonly MemberPlan[]): Promise<void> {
    await using client = connectTo(staying);
    const { running } = this.cluster;
    const id = await idOf(leaver, client);
    await accepted(() => client.cluster.memberRemove(id));
    const { process } = running.get(leaver)!;
    await within(exitMsMax, `the end of ${leaver.name}`, process.exited).catch((error: Error) => {
      throw new Error(`${error.message}; it logged:\n${process.stderr.tail(40)}`);
    });
    running.delete(leaver);
  }

  private oneOfEachKind(): readonly MemberPlan[] {
    return [...new Map(this.members.map((member) => [this.kinds.get(member), member])).values()];
  }

  /** `member` leads. Then the faults happen to it. */
  private async disturb(member: MemberPlan, load: UpgradeLoad): Promise<void> {
    const { writesBetween, faultsAfter, log } = this.options;
    const isCalm = faultsAfter !== undefined && faultsAfter !== this.report.replaced + 1;
    const faults = isCalm ? [] : this.options.faults;
    await this.lead(member);
    log(`${member.name} leads`);
    await load.progress(writesBetween);
    for (const fault of faults) {
      await this.lead(member);
      const end = await this.begin(fault, member);
      await load.progress(writesBetween);
      end();
      await this.cluster.running.get(member)!.healthy();
      log(`${member.name} came back after a ${fault}`);
    }
  }

  /** Returns a function that ends the fault. */
  private async begin(fault: Fault, member: MemberPlan): Promise<() => void> {
    const { process } = this.cluster.running.get(member)!;
    switch (fault) {
      case "kill":
        await process.kill();
        return () => this.restart(member);
      case "pause":
        process.signal("SIGSTOP");
        return () => process.signal("SIGCONT");
      case "cut":
        return this.links!.cut(routesOf(this.cluster, this.cluster.plans.indexOf(member)));
    }
  }

  private restart(member: MemberPlan): void {
    const { binary, flags } = this.kinds.get(member)!;
    this.cluster.startMember(binary, member, this.members, ["--initial-cluster-state=existing", ...flags]);
  }

  private async lead(member: MemberPlan): Promise<void> {
    await using clients = await startAll(this.members, async (one) => connectTo([one]));
    await lead(member, clients);
  }
}

function connectTo(members: readonly MemberPlan[]): QuorateClient {
  return connect({ endpoints: members.map(clientEndpoint), timeouts: { callMs: callMsMax } });
}
