/**
 * Programs that keep a copy of all keys, as an API server of Kubernetes does: they list the keys, and watch from the next revision on.
 * If the watch breaks, they resume at any member of any site, after the last event, as Go's clientv3 does. They list again only
 * if this revision is compacted.
 */

import type { QuorateClient } from "../../../src/client/client.js";
import { QuorateClientError } from "../../../src/client/errors.js";
import { Event_EventType } from "../../../src/gen/kv.js";
import { Dice } from "../../support/dice.js";
import { allKeys, EtcdWatch, KeyCopy } from "../clients/etcd-watch.js";
import { ClientMemory } from "./client-memory.js";
import type { ProgramDeps } from "./clients.js";
import type { SimulatedConnection } from "./connection.js";
import type { SiteName } from "./link.js";

const timeoutMs = 2_000;
const lookEveryUs = 700_000;

/** A member that the program uses now. */
interface Member {
  readonly url: string;
  readonly client: QuorateClient;
  readonly connection: SimulatedConnection;
}

export class CopyKeeper {
  private readonly dice: Dice;
  private readonly memory: ClientMemory;
  private readonly home: SiteName;
  private stopped = false;
  /** Undefined until the first list, and after a compaction. */
  private copy: KeyCopy | undefined;
  private watch: EtcdWatch | undefined;

  constructor(
    readonly name: string,
    private readonly deps: ProgramDeps,
  ) {
    this.dice = Dice.of(deps.options.seed, `watcher ${name}`);
    this.memory = new ClientMemory(name, deps.findings);
    this.home = this.dice.pick(["a", "b"] as const);
  }

  stop(): void {
    this.stopped = true;
    this.watch?.end();
  }

  async run(): Promise<void> {
    const { world } = this.deps;
    while (!this.stopped) {
      await world.pause(this.dice.exponential(200_000));
      const member = this.someMember();
      try {
        this.copy ??= await this.list(member);
        await this.follow(member, this.copy);
      } catch (error) {
        if (!(error instanceof QuorateClientError)) throw error;
        world.trace.detail(`${this.name} at ${member.url}: ${error.message}`);
      }
    }
  }

  private someMember(): Member {
    const { world } = this.deps;
    const url = this.dice.pick([...world.clusters.a.urls, ...world.clusters.b.urls]);
    const connection = world.connection(this.home, [url]);
    return { url, connection, client: world.client(this.home, [url]) };
  }

  private async list({ client }: Member): Promise<KeyCopy> {
    const serializable = this.dice.chance(0.3);
    const listed = await client.kv.get("", { prefix: true, serializable, timeoutMs });
    for (const pair of listed.kvs) this.memory.pair(pair);
    return KeyCopy.of(listed);
  }

  /** Resolves when the watch has ended. */
  private async follow(member: Member, copy: KeyCopy): Promise<void> {
    const { world } = this.deps;
    const range = { ...allKeys, startRevision: copy.revision + 1 };
    const watch = new EtcdWatch(member.connection, range, (response) => {
      for (const { type, kv } of response.events) if (type === Event_EventType.PUT) this.memory.pair(kv!);
      copy.take(response);
    });
    this.watch = watch;
    // Programs are restarted, and balancers move them.
    world.scheduler.after(this.dice.exponential(6_000_000), undefined, () => watch.end());
    while (watch.isOpen) {
      await Promise.race([watch.ended, world.pause(lookEveryUs)]);
      if (watch.isOpen) await this.compare(member, copy.clone(), watch);
    }
    if ((await watch.ended) === "compacted") this.copy = undefined;
  }

  /** The member must have the same keys at the revision of the copy. */
  private async compare({ client, url }: Member, own: KeyCopy, watch: EtcdWatch): Promise<void> {
    const { revision } = own;
    const answer = await client.kv
      .get("", { prefix: true, serializable: true, revision, timeoutMs })
      .catch(refused);
    if (answer === undefined) return;
    await this.deps.world.pause(50_000);
    if (!watch.isOpen) return;
    const there = KeyCopy.of(answer);
    const key = own.differingKey(there);
    if (key === undefined) return;
    const text = `${key} is ${own.values.get(key)} in the copy of ${this.name} at revision ${revision}, and ${there.values.get(key)} at ${url}`;
    this.deps.findings.add("watch", text);
  }
}

/** A member may have compacted the revision, or not have it yet. */
function refused(error: unknown): undefined {
  if (!(error instanceof QuorateClientError)) throw error;
}
