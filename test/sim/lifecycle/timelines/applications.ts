/** All clients of a run. They write only when they are told to, so that a recovery loses an exact number of writes. */
import { utf8Text } from "../../../../src/base/bytes.js";
import { Violation } from "../../checks/violation.js";
import { KeyCopy } from "../../clients/etcd-watch.js";
import type { World } from "../world.js";
import { Candidate, electionPrefix } from "./candidate.js";
import { objectPrefix, SharedCache } from "./shared-cache.js";
import { type Store, timeoutMs } from "./store.js";

const objects = 8;
const writes = ["change", "change", "change", "campaign", "campaign", "resign"] as const;
/** For a reconnect, a list and another watch. */
const catchUpSeconds = 10;

export class Applications {
  private readonly caches: readonly SharedCache[];
  /** For each cache, the copy of one of its clients. */
  private informers: readonly KeyCopy[];
  private readonly candidates = new Map<string, Candidate>();
  private writes = 0;

  constructor(
    private readonly world: World,
    private readonly store: Store,
  ) {
    this.caches = ["first cache", "second cache"].map((name) => new SharedCache(name, store));
    this.informers = this.caches.map(({ copy }) => copy.clone());
    for (const cache of this.caches) cache.run().catch(world.violated);
  }

  /** Each write takes at most one revision. Afterwards each informer asks its cache for news. */
  async write(count: number): Promise<void> {
    const { world } = this;
    for (let left = count; left > 0; left--) {
      await this[world.dice.pick(writes)]();
      await world.pause(0.1);
    }
    await world.pause(1);
    this.informers = this.informers.map((copy, at) => this.caches[at]!.serve(copy));
  }

  /** Until the next check, the second cache hears nothing. */
  cutOffCache(): void {
    this.world.trace.event("the second cache is cut off");
    this.caches[1]!.cutOff();
  }

  async campaign(): Promise<void> {
    const candidate = new Candidate(`${electionPrefix}${++this.writes}`, this.store);
    this.candidates.set(candidate.key, candidate);
    candidate.campaign(await this.put(candidate.key)).catch(this.world.violated);
  }

  /** Lets each candidate have its turn. */
  async endElection(): Promise<void> {
    while (await this.resign()) await this.world.pause(1);
  }

  /** Throws Violation unless each cache gets the true state, and each informer gets it from any cache. */
  async checkCopies(): Promise<void> {
    const { world, caches } = this;
    for (const cache of caches) cache.isCutOff = false;
    const listed = await this.store.insist((kv) => kv.get(objectPrefix, { prefix: true, timeoutMs }));
    const truth = KeyCopy.of(listed);
    const informers = this.informers.flatMap((copy) =>
      caches.map((cache) => ({ copy: copy.clone(), cache })),
    );
    let wrong: string[] = [];
    const isRight = async (): Promise<boolean> => {
      for (const informer of informers) informer.copy = informer.cache.serve(informer.copy);
      wrong = [
        ...caches.map(({ name, copy }) => difference(`the ${name}`, copy, truth)),
        ...informers.map(({ cache, copy }) => difference(`a client of the ${cache.name}`, copy, truth)),
      ].filter((text) => text !== undefined);
      return wrong.length === 0;
    };
    if (!(await world.soon(catchUpSeconds, isRight))) throw new Violation("true state", wrong[0]!);
  }

  private async change(): Promise<void> {
    const { dice } = this.world;
    const key = `${objectPrefix}${dice.below(objects)}`;
    const exists = this.caches[0]!.copy.values.has(key);
    await (exists && dice.chance(0.3) ? this.delete(key) : this.put(key));
  }

  /** The leader resigns, or its lease expires. False if there is none. */
  private async resign(): Promise<boolean> {
    const { kvs } = await this.store.insist((kv) =>
      kv.get(electionPrefix, { prefix: true, sortBy: "create", timeoutMs }),
    );
    if (kvs[0] === undefined) return false;
    const key = utf8Text(kvs[0].key);
    this.candidates.get(key)!.leave();
    await this.delete(key);
    return true;
  }

  private async put(key: string): Promise<bigint> {
    const value = `v${++this.writes}`;
    const { header } = await this.store.insist((kv) => kv.put(key, value, { timeoutMs }));
    this.world.writes++;
    this.world.trace.event(`${key} is ${value} at revision ${header!.revision}`);
    return header!.revision;
  }

  private async delete(key: string): Promise<void> {
    const { header } = await this.store.insist((kv) => kv.delete(key, { timeoutMs }));
    this.world.writes++;
    this.world.trace.event(`${key} is deleted at revision ${header!.revision}`);
  }
}

function difference(name: string, copy: KeyCopy, truth: KeyCopy): string | undefined {
  const key = copy.differingKey(truth);
  if (key === undefined) return undefined;
  return `${key} is ${truth.values.get(key)}, but ${copy.values.get(key)} for ${name}, at revision ${copy.revision}`;
}
