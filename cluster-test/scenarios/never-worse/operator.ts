/** The test's own client. It talks to the bystander, writes the watched keys, compacts, and is the first holder of each lock. */
import { put, type QuorateClient } from "../../../src/client/index.js";
import { textOf } from "../../workloads/workload.js";
import type { FinalState } from "./application.js";
import { callTimeoutMs as timeoutMs } from "./client.js";
import { roles } from "./disturbances.js";
import { type ComparedCluster, insist } from "./testbed.js";

/** Longer than a run. */
const holderSeconds = 3_600;

export class Operator implements AsyncDisposable {
  private readonly client: QuorateClient;
  private holder = 0n;

  constructor(
    private readonly testbed: ComparedCluster,
    private readonly prefix: string,
  ) {
    this.client = testbed.cluster.connectTo(roles.bystander);
  }

  /** Takes the locks and creates the watched keys. Watches that start next would get this write if they started too early. */
  async prepare(locks: readonly string[]): Promise<void> {
    this.holder = (await insist(() => this.client.leases.grant(holderSeconds))).ID;
    const holders = locks.map((lock) => put(`${lock}/holder`, "", { lease: this.holder }));
    const watched = ["busy", "idle"].map((name) => put(this.prefix + name, ""));
    await this.client.kv
      .txn()
      .then(...holders, ...watched)
      .commit();
    // A watch starts at the revision of its member, which may lag. After a linearizable read it does not.
    const catchUp = async (at: number): Promise<void> => {
      await using client = this.testbed.cluster.connectTo(at);
      await insist(() => client.kv.get(this.prefix, { timeoutMs }));
    };
    await Promise.all([roles.leader, roles.follower].map(catchUp));
  }

  /** A write that fails is one event less, or a later one. */
  async writeBusyKey(): Promise<void> {
    await this.client.kv.put(`${this.prefix}busy`, "", { timeoutMs }).catch(() => undefined);
  }

  releaseLocks(): Promise<void> {
    return insist(async () => {
      const { TTL } = await this.client.leases.timeToLive(this.holder, { timeoutMs });
      if (TTL > 0) await this.client.leases.revoke(this.holder, { timeoutMs });
    });
  }

  /** Compacts up to the last write of the busy key. */
  compact(): Promise<void> {
    return insist(async () => {
      const { header } = await this.client.kv.put(`${this.prefix}busy`, "", { timeoutMs });
      await this.client.kv.compact(header!.revision, { timeoutMs });
    });
  }

  /** Writes both watched keys once more. */
  async finish(): Promise<FinalState> {
    const write = (name: string) =>
      insist(() => this.client.kv.put(this.prefix + name, "", { prevKv: true, timeoutMs }));
    const [busy, idle] = [await write("busy"), await write("idle")];
    const versions = { busy: Number(busy.prevKv!.version) + 1, idle: Number(idle.prevKv!.version) + 1 };
    return { revision: Number(idle.header!.revision), versions };
  }

  async keys(): Promise<readonly string[]> {
    const { kvs } = await this.client.kv.get(this.prefix, { prefix: true, timeoutMs });
    return kvs.map(({ key }) => textOf(key));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.client.close();
  }
}
