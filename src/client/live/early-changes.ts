/**
 * The changes of a live copy before its first loop. Up to a bound, each of them is kept. After that there is one for each key, from
 * its value at the start to the newest one. So nothing is lost, and the memory is bounded by the keys, also if no loop ever comes.
 */
import { clientLimits } from "../limits.js";
import type { LiveChange } from "./live-values.js";

export class EarlyChanges<Value> {
  private each: LiveChange<Value>[] = [];
  private bytes = 0;
  /** The merged changes by key, in revision order. Undefined while `each` has room. */
  private merged: Map<string, LiveChange<Value>> | undefined;

  add(changes: readonly LiveChange<Value>[], bytes: number): void {
    this.bytes += bytes;
    if (this.merged === undefined) {
      for (const change of changes) this.each.push(change);
      if (this.bytes <= clientLimits.clientLiveEarlyBytesMax) return;
      this.merged = new Map();
      this.merge(this.merged, this.each);
      this.each = [];
    } else this.merge(this.merged, changes);
  }

  all(): readonly LiveChange<Value>[] {
    return this.merged === undefined ? this.each : [...this.merged.values()];
  }

  private merge(merged: Map<string, LiveChange<Value>>, changes: readonly LiveChange<Value>[]): void {
    for (const change of changes) {
      const { oldValue } = merged.get(change.key) ?? change;
      // The newest change comes last.
      merged.delete(change.key);
      const isOnlyPassing = change.type === "delete" && oldValue === undefined;
      if (!isOnlyPassing) merged.set(change.key, { ...change, oldValue });
    }
  }
}
