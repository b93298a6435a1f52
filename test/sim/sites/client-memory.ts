/**
 * What one client has seen of both clusters, as a cache keeps it. For such a client, a revision is the name of one change: if it
 * gets another change with the same revision later, its cache is wrong and nothing tells it.
 */
import { utf8Text } from "../../../src/base/bytes.js";
import type { KeyValue } from "../../../src/gen/kv.js";
import type { Findings } from "./findings.js";
import { markPrefix } from "./origins.js";

/** Keys that clients change all the time. */
export const changedPrefix = "k";

export interface Known {
  readonly value: string;
  readonly modRevision: number;
}

export class ClientMemory {
  /** By revision, the name of the write. */
  private readonly writes = new Map<number, string>();
  /** By key, as this client has seen it last. */
  private readonly newest = new Map<string, Known>();

  constructor(
    private readonly name: string,
    private readonly findings: Findings,
  ) {}

  known(key: string): Known | undefined {
    return this.newest.get(key);
  }

  /** This client has seen that the write `tag` has this revision. */
  write(tag: string, revision: number): void {
    const before = this.writes.get(revision);
    if (before !== undefined && before !== tag) {
      const text = `revision ${revision} is ${tag} for ${this.name}, which has seen ${before} there`;
      this.findings.add("one value", text);
    }
    this.writes.set(revision, tag);
  }

  pair(pair: KeyValue): Known {
    const key = utf8Text(pair.key);
    const known = { value: utf8Text(pair.value), modRevision: Number(pair.modRevision) };
    this.write(key.startsWith(markPrefix) ? key.slice(markPrefix.length) : known.value, known.modRevision);
    this.newest.set(key, known);
    return known;
  }

  gone(key: string): void {
    this.newest.delete(key);
  }
}
