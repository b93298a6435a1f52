/**
 * Programs far from the members that add elements to sets, each element as a key, and read the sets. No program adds an element twice,
 * so a key with a second version shows that the library has sent a write again.
 */
import { type Addition, checkSets, type SetRead } from "../../../cluster-test/workloads/sets.js";
import { outcomeOf } from "../../../cluster-test/workloads/workload.js";
import { utf8Text } from "../../../src/base/bytes.js";
import {
  type CallOptions,
  type PutResponse,
  put,
  type QuorateClient,
  type TxnResponse,
} from "../../../src/client/index.js";
import { Dice } from "../../support/dice.js";
import { clientIn, type Ground, type Programs, untilAnswered } from "./ground.js";
import { Meter } from "./meter.js";

const thinkUs = 60_000;
/** Then the programs go on to a new set, so that no read grows long. */
const elementsPerSet = 20;
const elementBytes = 40;

export class SetPrograms implements Programs {
  /** Without the additions of which the library has said that they had no effect. */
  private readonly operations: (Addition | SetRead)[] = [];
  private elements = 0;
  private stopped = false;
  private running: readonly Promise<void>[] = [];

  constructor(
    private readonly names: readonly string[],
    private readonly ground: Ground,
  ) {}

  start(): void {
    this.running = this.names.map((name) => this.run(name));
  }

  stop(): void {
    this.stopped = true;
  }

  async finish(): Promise<void> {
    const { world, broken } = this.ground;
    await Promise.all(this.running);
    const client = clientIn("a", this.ground);
    for (let set = 0; set <= this.newestSet; set++)
      await untilAnswered(world, () => this.read(client, "judge", set));
    const [breach] = checkSets(this.operations);
    if (breach !== undefined) broken("true outcome", breach.what);
  }

  private get newestSet(): number {
    return Math.floor(this.elements / elementsPerSet);
  }

  private async run(name: string): Promise<void> {
    const { world, options } = this.ground;
    const dice = Dice.of(options.seed, `sets ${name}`);
    const meter = new Meter(name, this.ground);
    const client = clientIn("b", this.ground, meter);
    while (!this.stopped) {
      await world.pause(dice.exponential(thinkUs));
      meter.calls++;
      if (dice.chance(0.2)) await outcomeOf(this.read(client, name, this.newestSet));
      else await this.add(client, name, dice);
    }
    meter.check(meter.calls * elementsPerSet * elementBytes);
  }

  private async add(client: QuorateClient, name: string, dice: Dice): Promise<void> {
    const { world } = this.ground;
    const [set, element] = [this.newestSet, this.elements++];
    const key = `${prefixOf(set)}${element}`;
    const caller = new AbortController();
    if (dice.chance(0.1)) void world.pause(dice.exponential(10_000)).then(() => caller.abort());
    const options: CallOptions = { signal: caller.signal, timeoutMs: dice.pick([10, 300, 5_000, 20_000]) };
    const startedMs = world.nowMs;
    const outcome = await outcomeOf<PutResponse | TxnResponse>(
      dice.chance(0.5)
        ? client.kv.put(key, name, options)
        : client.txn().then(put(key, name)).commit(options),
    );
    world.trace.detail(`${name}: the write of ${key} is ${outcome.kind}`);
    if (outcome.kind === "failed") return;
    const end =
      outcome.kind === "done"
        ? { endedMs: world.nowMs, revision: Number(outcome.answer.header!.revision) }
        : { endedMs: Number.POSITIVE_INFINITY, revision: undefined };
    this.operations.push({ kind: "add", client: name, set, element, startedMs, ...end });
  }

  private async read(client: QuorateClient, name: string, set: number): Promise<void> {
    const { world, broken } = this.ground;
    const prefix = prefixOf(set);
    const startedMs = world.nowMs;
    const { header, kvs } = await client.kv.get(prefix, { prefix: true });
    for (const { key, version } of kvs)
      if (version > 1n) broken("one write", `${utf8Text(key)} was put once, and has version ${version}`);
    const elements = kvs.map(({ key }) => Number(utf8Text(key).slice(prefix.length)));
    const answer = { revision: Number(header!.revision), elements, serializable: false };
    this.operations.push({ kind: "read", client: name, set, startedMs, endedMs: world.nowMs, ...answer });
  }
}

function prefixOf(set: number): string {
  return `set/${set}/`;
}
