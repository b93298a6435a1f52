/** The keys of a fleet in memory, behind the port of a real store. */
import type { Page, RebootStore } from "../../src/fleet/reboot-store.js";
import type { Change } from "../../src/fleet/rules/change.js";
import { servicesPrefix } from "../../src/fleet/rules/instances.js";
import type { Pair } from "../../src/fleet/rules/semaphore.js";

export class MemoryFleetStore implements RebootStore {
  revision = 1;
  /** Calls of `read` and `page`, and the keys that they have returned. */
  readonly cost = { reads: 0, keys: 0 };
  private readonly keys = new Map<string, Pair>();
  private sorted: readonly string[] | undefined;

  /** `after` ends the leases. Without it, they last for ever. */
  constructor(private readonly after: (ms: number, fire: () => void) => void = () => {}) {}

  get pairs(): readonly Pair[] {
    this.sorted ??= [...this.keys.keys()].sort();
    return this.sorted.map((key) => this.keys.get(key)!);
  }

  get(key: string): Pair | undefined {
    return this.keys.get(key);
  }

  /** Undefined deletes the key. */
  put(key: string, value: string | undefined): void {
    if (value === undefined || !this.keys.has(key)) this.sorted = undefined;
    if (value === undefined) this.keys.delete(key);
    else this.keys.set(key, { key, value, modRevision: ++this.revision });
  }

  /** Returns false if the change was planned with keys that have changed. */
  apply({ unchanged, writes }: Change): boolean {
    if (unchanged.some(({ key, modRevision }) => (this.get(key)?.modRevision ?? 0) !== modRevision))
      return false;
    if (new Set(writes.map(({ key }) => key)).size < writes.length)
      throw new Error("a transaction may write a key only once");
    for (const { key, value, ttlSeconds } of writes) {
      this.put(key, value);
      const written = this.get(key);
      if (ttlSeconds !== undefined)
        this.after(ttlSeconds * 1_000, () => this.get(key) === written && this.put(key, undefined));
    }
    return true;
  }

  async read(prefix: string): Promise<readonly Pair[]> {
    return this.counted(this.pairs.filter(({ key }) => key.startsWith(prefix) && key < servicesPrefix));
  }

  async page(start: string, end: string, limit: number): Promise<Page> {
    const all = this.pairs.filter(({ key }) => key >= start && key < end);
    return { pairs: this.counted(all.slice(0, limit)), more: all.length > limit };
  }

  async commit(change: Change): Promise<boolean> {
    return this.apply(change);
  }

  private counted(pairs: readonly Pair[]): readonly Pair[] {
    this.cost.reads++;
    this.cost.keys += pairs.length;
    return pairs;
  }
}
