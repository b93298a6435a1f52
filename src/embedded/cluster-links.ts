/** The connections between the members of a test cluster, which a test can cut and pause. */
import type { GrpcChannel } from "../http2/client/client.js";
import type { ConnectPeer } from "../net/peer/lane.js";

interface Link {
  readonly from: string;
  readonly to: string;
  readonly channel: GrpcChannel;
}

/** Members are known by their peer URLs. */
export class ClusterLinks {
  private links: readonly Link[] = [];
  private groups: readonly ReadonlySet<string>[] = [];
  private readonly paused = new Set<string>();

  /** The connections that the member `from` opens. */
  from(from: string): (connect: ConnectPeer) => ConnectPeer {
    return (connect) => async (to, timeoutMs) => {
      this.refuseCut(from, to);
      const channel = await connect(to, timeoutMs);
      this.links = [...this.links.filter((link) => !link.channel.closed), { from, to, channel }];
      if (this.paused.has(from)) channel.pause();
      if (this.isCut(from, to)) channel.close();
      this.refuseCut(from, to);
      return channel;
    };
  }

  /** Partitions the network: members reach each other only within a group. A member in no group reaches nobody. An empty list heals the partition. */
  divide(groups: readonly (readonly string[])[]): void {
    this.groups = groups.map((group) => new Set(group));
    for (const { from, to, channel } of this.links) if (this.isCut(from, to)) channel.close();
  }

  pause(member: string): void {
    this.paused.add(member);
    for (const { from, channel } of this.links) if (from === member) channel.pause();
  }

  resume(member: string): void {
    this.paused.delete(member);
    for (const { from, channel } of this.links) if (from === member) channel.resume();
  }

  private refuseCut(from: string, to: string): void {
    if (this.isCut(from, to)) throw new Error(`the test has cut ${from} from ${to}`);
  }

  private isCut(from: string, to: string): boolean {
    return this.groups.length > 0 && !this.groups.some((group) => group.has(from) && group.has(to));
  }
}
