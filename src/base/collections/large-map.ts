/**
 * A map that only memory limits. One of V8 grows by copying its table, and throws when that has 2^24 entries, of which up to half may be
 * deleted ones. So the entries that do not fit into one go to the next. They are listed in no particular order.
 */
import { limits } from "../limits.js";

export class LargeMap<Key, Value extends object> {
  private readonly first = new Map<Key, Value>();
  private rest: LargeMap<Key, Value> | undefined = undefined;

  get size(): number {
    return this.first.size + (this.rest?.size ?? 0);
  }

  get(key: Key): Value | undefined {
    return this.first.get(key) ?? this.rest?.get(key);
  }

  has(key: Key): boolean {
    return this.get(key) !== undefined;
  }

  set(key: Key, value: Value): void {
    const { first } = this;
    if (first.size < limits.mapEntriesMax ? !this.rest?.has(key) : first.has(key)) first.set(key, value);
    else {
      this.rest ??= new LargeMap();
      this.rest.set(key, value);
    }
  }

  delete(key: Key): boolean {
    return this.first.delete(key) || (this.rest?.delete(key) ?? false);
  }

  clear(): void {
    this.first.clear();
    this.rest?.clear();
  }

  keys(): Iterable<Key> {
    return joined(this.first.keys(), this.rest?.keys());
  }

  values(): Iterable<Value> {
    return joined(this.first.values(), this.rest?.values());
  }

  entries(): Iterable<[Key, Value]> {
    return joined(this.first.entries(), this.rest?.entries());
  }
}

/** A generator is slower than the iterator of a map. */
function joined<Item>(first: Iterable<Item>, rest: Iterable<Item> | undefined): Iterable<Item> {
  if (rest === undefined) return first;
  return (function* () {
    yield* first;
    yield* rest;
  })();
}
