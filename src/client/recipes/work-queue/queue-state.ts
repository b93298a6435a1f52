/**
 * A copy of the state of a queue, which decides the job that a worker claims. All workers get the same events in the same
 * order, so they agree without a request: the worker that has been idle the longest takes the first free job, the next worker the second.
 *
 *     idle workers   B  A  C
 *     free jobs      7  8          B claims 7, A claims 8, and C sends nothing
 *
 * This only avoids conflicts. The claim's transaction decides who gets a job.
 */
import { utf8Text } from "../../../base/bytes.js";
import type { KeyValue } from "../../index.js";
import type { Update } from "../follow.js";
import type { JobKeys } from "./job-keys.js";

export class QueueState {
  /** The copy has all changes up to this revision. */
  revision = 0n;
  /** The mod revision of each key. */
  private readonly revisions = new Map<string, bigint>();
  /** The keys of the idle workers, the oldest first. */
  private readonly idle = new Set<string>();
  /** The ids of the free jobs whose worker has gone. They have had their turn, so they come first. */
  private readonly returned = new Set<string>();
  /** The ids of the other free jobs, the oldest first. */
  private readonly waiting = new Set<string>();

  constructor(private readonly keys: JobKeys) {}

  apply(update: Update): void {
    if (update.kind === "events") {
      for (const { type, kv } of update.events) this.change(type, kv);
      this.revision = update.events.at(-1)!.kv.modRevision;
      return;
    }
    this.clear();
    for (const kv of update.kvs.toSorted((a, b) => Number(a.modRevision - b.modRevision)))
      this.change("put", kv);
    this.revision = update.header.revision;
  }

  clear(): void {
    for (const collection of [this.revisions, this.idle, this.returned, this.waiting]) collection.clear();
  }

  /** Returns the mod revision of a key, or undefined if the key does not exist. */
  revisionOf(key: string): bigint | undefined {
    return this.revisions.get(key);
  }

  /** Returns the number of idle workers ahead of this one. */
  positionOf(idleKey: string): number {
    return [...this.idle].indexOf(idleKey);
  }

  /** Returns the id of the free job at a position, or undefined if there are fewer. */
  freeJobAt(position: number): string | undefined {
    let ahead = position;
    for (const jobs of [this.returned, this.waiting]) for (const id of jobs) if (ahead-- === 0) return id;
    return undefined;
  }

  private change(type: "put" | "delete", kv: KeyValue): void {
    const { open, claims, idle } = this.keys;
    const key = utf8Text(kv.key);
    const before = this.revisions.get(key);
    if (type === "put") this.revisions.set(key, kv.modRevision);
    else this.revisions.delete(key);
    if (key.startsWith(open)) this.file(key.slice(open.length), this.waiting);
    else if (key.startsWith(claims)) {
      const id = key.slice(claims.length);
      // A failure writes both keys at once. Such a job goes to the end, so that failing jobs cannot starve the others.
      const hasFailed = before === this.revisions.get(open + id);
      this.file(id, hasFailed ? this.waiting : this.returned);
    } else if (key.startsWith(idle)) {
      this.idle.delete(key);
      if (type === "put") this.idle.add(key);
    }
  }

  /** Puts a job at the end of `jobs` if it is free, and removes it from the free jobs otherwise. */
  private file(id: string, jobs: Set<string>): void {
    const { open, claims } = this.keys;
    this.returned.delete(id);
    this.waiting.delete(id);
    if (this.revisions.has(open + id) && !this.revisions.has(claims + id)) jobs.add(id);
  }
}
