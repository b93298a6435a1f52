/**
 * Programs that use both sites. Each has the addresses of both, and goes to the other one if the one that it uses refuses or does not
 * answer. Their writes are transactions, often on a condition about a revision that they have seen, as those of locks and of
 * Kubernetes.
 */
import type { QuorateClient } from "../../../src/client/client.js";
import { GrpcCode, QuorateClientError } from "../../../src/client/errors.js";
import { compare, del, get, put } from "../../../src/client/services/operation.js";
import type { TxnResponse } from "../../../src/gen/etcdserver.js";
import { Dice } from "../../support/dice.js";
import type { Chronicle } from "./chronicle.js";
import { ClientMemory, changedPrefix } from "./client-memory.js";
import type { Findings } from "./findings.js";
import { otherSite, type SiteName } from "./link.js";
import type { SitesOptions } from "./options.js";
import { markPrefix } from "./origins.js";
import type { World } from "./world.js";

export interface ProgramDeps {
  readonly world: World;
  readonly options: SitesOptions;
  readonly findings: Findings;
  readonly chronicle: Chronicle;
}

const timeoutMs = 2_000;

export class Program {
  answered = 0;
  private readonly dice: Dice;
  private readonly memory: ClientMemory;
  private readonly clients: Readonly<Record<SiteName, QuorateClient>>;
  private writes = 0;
  private stopped = false;
  /** The site that it uses. */
  private at: SiteName = "a";

  constructor(
    readonly name: string,
    private readonly deps: ProgramDeps,
  ) {
    const { world, options, findings } = deps;
    this.dice = Dice.of(options.seed, `program ${name}`);
    this.memory = new ClientMemory(name, findings);
    const home = this.dice.pick(["a", "b"] as const);
    const clientOf = (site: SiteName): QuorateClient => world.client(home, world.clusters[site].urls);
    this.clients = { a: clientOf("a"), b: clientOf("b") };
  }

  stop(): void {
    this.stopped = true;
  }

  async run(): Promise<void> {
    const { world, options } = this.deps;
    while (!this.stopped) {
      await world.pause(this.dice.exponential(options.thinkMs * 1_000));
      try {
        await (this.dice.chance(0.75) ? this.write() : this.read());
        this.answered++;
      } catch (error) {
        if (!(error instanceof QuorateClientError)) throw error;
        world.trace.detail(`${this.name} at ${this.at}: ${error.message}`);
        const isElsewhere = error.code === GrpcCode.FailedPrecondition;
        if (isElsewhere || this.dice.chance(0.5)) this.at = otherSite(this.at);
      }
    }
  }

  private async write(): Promise<void> {
    const { dice, memory, at } = this;
    const { chronicle, options, world } = this.deps;
    const tag = `${this.name}.${++this.writes}`;
    const key = `${changedPrefix}${dice.below(options.keys)}`;
    const known = memory.known(key);
    const isConditional = dice.chance(0.6);
    const change = dice.chance(0.1) ? del(key) : put(key, tag);
    const txn = this.clients[at].txn();
    if (isConditional) txn.if(compare(key, "mod", "=", known?.modRevision ?? 0));
    txn.then(get(key), change, put(`${markPrefix}${tag}`, key)).else(get(key));
    const sentMs = world.nowMs;
    const response = await txn.commit({ timeoutMs });
    const found = this.foundIn(response, key);
    if (!response.succeeded) return;
    if (isConditional && found !== known?.value) {
      const text = `${this.name} has changed ${key} on the condition that it is still at revision ${known?.modRevision ?? 0}`;
      this.deps.findings.add("compare", `${text}, where it has seen ${known?.value}; it was ${found}`);
    }
    const revision = Number(response.header!.revision);
    memory.write(tag, revision);
    const written = { tag, revision, sentMs, atMs: world.nowMs };
    chronicle.acknowledged(written);
    if (!dice.chance(0.1)) return;
    const { third } = world;
    await this.clients[at].standby.wait(revision, { timeoutMs });
    // Any standby confirms, and the operator gives up the third site without a look.
    if (third === undefined && world.third === undefined) chronicle.arrived(written);
  }

  /** Remembers what the transaction has read. Returns the value. */
  private foundIn({ responses }: TxnResponse, key: string): string | undefined {
    const read = responses[0]?.response;
    const [pair] = read?.$case === "responseRange" ? read.value.kvs : [];
    if (pair !== undefined) return this.memory.pair(pair).value;
    this.memory.gone(key);
    return undefined;
  }

  private async read(): Promise<void> {
    const { kv } = this.clients[this.at];
    const { kvs } = await kv.get(changedPrefix, {
      prefix: true,
      serializable: this.dice.chance(0.3),
      timeoutMs,
    });
    for (const pair of kvs) this.memory.pair(pair);
  }
}
