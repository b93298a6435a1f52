/** A stand-in for CoreDNS: the addresses of one namespace's Services and pods, as the real controller publishes them. */
import { createSocket } from "node:dgram";
import { decode, encode, RECURSION_AVAILABLE } from "dns-packet";
import type { Mirror } from "../../../cluster-test/kubernetes/mirror.js";
import { nodeAddress } from "./isolate.js";
import type { Endpoints } from "./objects.js";

const nameError = 3;

export class ClusterDns {
  private stale: readonly Endpoints[] | undefined;
  private readonly socket = createSocket("udp4");

  constructor(
    private readonly namespace: string,
    private readonly endpoints: Mirror<Endpoints>,
  ) {
    this.socket.on("message", (query, from) => this.socket.send(this.answer(query), from.port, from.address));
    this.socket.bind(53, nodeAddress);
  }

  /** Keeps its present answers until `action` has ended. */
  async lagDuring(action: () => Promise<void>): Promise<void> {
    this.stale = [...this.endpoints.objects.values()];
    await action();
    this.stale = undefined;
  }

  close(): void {
    this.socket.close();
  }

  private answer(query: Buffer): Buffer {
    const { id, questions = [] } = decode(query);
    const { name, type } = questions[0]!;
    const addresses = this.addressesOf(name.toLowerCase());
    const answers = type === "A" ? addresses.map((data) => ({ type, name, data })) : [];
    const flags = RECURSION_AVAILABLE | (addresses.length === 0 ? nameError : 0);
    return encode({ type: "response", id, flags, questions, answers });
  }

  private addressesOf(name: string): readonly string[] {
    return [...(this.stale ?? this.endpoints.objects.values())].flatMap(({ metadata, subsets = [] }) => {
      const service = `${metadata.name}.${this.namespace}.svc.cluster.local`;
      return subsets
        .flatMap(({ addresses = [] }) => addresses)
        .filter(({ hostname }) => name === service || name === `${hostname}.${service}`)
        .map(({ ip }) => ip);
    });
  }
}
