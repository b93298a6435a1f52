/** The store as the clients of etcd see it: one name, which leads to the members of the primary. */
import type { KeyRange } from "../../../../src/client/bytes.js";
import type { Kv } from "../../../../src/client/services/kv.js";
import type { ResponseHeader, WatchResponse } from "../../../../src/gen/etcdserver.js";
import { Dice } from "../../../support/dice.js";
import { Violation } from "../../checks/violation.js";
import { EtcdWatch } from "../../clients/etcd-watch.js";
import type { Site } from "../site.js";
import type { World } from "../world.js";

export const timeoutMs = 1_000;
const reconnectSeconds = 0.3;
/** Several elections. */
const outageSecondsMax = 30;

type Call<Answer> = (kv: Kv) => Promise<Answer>;
type Answered = { readonly header?: ResponseHeader | undefined };

export class Store {
  private readonly dice: Dice;
  /** The highest ones in any answer. Like Patroni, the clients forget the term when the cluster ID changes. */
  private seen = { revision: 0n, clusterId: 0n, raftTerm: 0n };

  constructor(
    private readonly world: World,
    public primary: Site,
  ) {
    this.dice = Dice.of(world.options.seed, "clients of etcd");
  }

  /** Sends a write or a linearizable read to any member. Undefined if it fails. Throws Violation if its revision or term has fallen. */
  async call<Answer extends Answered>(call: Call<Answer>): Promise<Answer | undefined> {
    const { primary, seen: before } = this;
    const host = this.dice.pick(primary.hosts);
    const answer = await primary.ask(host, ({ kv }) => call(kv));
    if (answer === undefined) return undefined;
    const { revision, clusterId, raftTerm } = answer.header!;
    if (revision < before.revision)
      throw new Violation("token", `${host.label} answers at revision ${revision}, after ${before.revision}`);
    if (clusterId === before.clusterId && raftTerm < before.raftTerm)
      throw new Violation("term", `${host.label} answers in term ${raftTerm}, after ${before.raftTerm}`);
    if (revision >= this.seen.revision) this.seen = { revision, clusterId, raftTerm };
    return answer;
  }

  /** Repeats the call until it succeeds. */
  async insist<Answer extends Answered>(call: Call<Answer>): Promise<Answer> {
    for (let tries = 0; tries < outageSecondsMax; tries++) {
      const answer = await this.call(call);
      if (answer !== undefined) return answer;
      await this.world.pause(1);
    }
    throw new Violation("liveness", `${this.primary.name} serves no client`);
  }

  /** Opens a watch at any member, after the pause with which a client reconnects. */
  async watch(
    range: KeyRange & { readonly startRevision: number },
    take: (response: WatchResponse) => void,
  ): Promise<EtcdWatch> {
    await this.pause();
    const { connection } = await this.primary.connect(this.dice.pick(this.primary.hosts));
    const watch = new EtcdWatch(connection, range, take);
    void watch.ended.then(() => connection.close());
    return watch;
  }

  pause(): Promise<void> {
    return this.world.pause(this.dice.between(0, reconnectSeconds));
  }
}
