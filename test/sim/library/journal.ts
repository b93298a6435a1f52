/**
 * What has really happened in the store: every change, in order, from a watch beside the members. The programs are far away, and lose
 * their connections. It is also the journal from which a lost store is made again.
 */
import { utf8Text } from "../../../src/base/bytes.js";
import { del, put, type QuorateClient, type RequestOp, type Watcher } from "../../../src/client/index.js";

export interface Change {
  readonly revision: number;
  readonly key: string;
  /** Undefined: the key was deleted. */
  readonly value: string | undefined;
}

/** An event on the wire without its key and value, with the header of its answer. */
const eventBytes = 60;

export class Journal {
  private changes: Change[] = [];
  /** Incremented when the store was made again. */
  epoch = 0;
  /** The newest revision of an answered write. */
  acknowledged = 1;

  /** Size of all changes as events, also of those in stores that were lost. */
  changedBytes = 0;
  /** How often a copy may have had to read all keys again: compactions and restores. */
  breaks = 0;

  /** While the store is made again, nobody else writes. */
  isClosed = false;
  /** A write is on its way. */
  isWriting = false;
  private watcher: Watcher | undefined;

  /** All changes up to this revision are here. */
  get revision(): number {
    return this.changes.at(-1)?.revision ?? 1;
  }

  /** Follows the store until it is lost. */
  async follow(client: QuorateClient, startRevision = this.revision + 1): Promise<void> {
    this.watcher = client.watch("", { prefix: true, startRevision });
    for await (const { events } of this.watcher) {
      for (const { type, kv } of events) {
        const value = type === "put" ? utf8Text(kv.value) : undefined;
        this.changedBytes += eventBytes + kv.key.length + kv.value.length;
        this.changes.push({ revision: Number(kv.modRevision), key: utf8Text(kv.key), value });
      }
    }
  }

  /** The store is lost. */
  lost(): void {
    this.epoch++;
    this.breaks++;
    this.acknowledged = 1;
    this.stop();
  }

  stop(): void {
    this.watcher?.close();
  }

  /** The keys with this prefix at a revision, without the prefix. */
  stateAt(revision: number, prefix: string): ReadonlyMap<string, string> {
    const state = new Map<string, string>();
    for (const change of this.between(0, revision, prefix)) {
      if (change.value === undefined) state.delete(change.key);
      else state.set(change.key, change.value);
    }
    return state;
  }

  /** The changes after `from`, up to `to`, of keys with this prefix. */
  between(from: number, to: number, prefix: string): readonly Change[] {
    return this.changes
      .filter(({ revision, key }) => revision > from && revision <= to && key.startsWith(prefix))
      .map((change) => ({ ...change, key: change.key.slice(prefix.length) }));
  }

  /** Makes the same changes again in an empty store, up to `revision`. `written` may change a value. */
  async repeat(
    client: QuorateClient,
    revision: number,
    written: (change: Change) => string | undefined,
  ): Promise<void> {
    const repeated = this.changes
      .filter((change) => change.revision <= revision)
      .map((change) => ({ ...change, value: written(change) }));
    for (let at = 0; at < repeated.length;) {
      const [first] = repeated.slice(at, at + 1);
      const together = repeated.slice(at).filter((change) => change.revision === first!.revision);
      const operations: RequestOp[] = together.map(({ key, value }) =>
        value === undefined ? del(key) : put(key, value),
      );
      await client
        .txn()
        .then(...operations)
        .commit();
      at += together.length;
    }
    this.isClosed = false;
    this.changes = repeated;
    this.acknowledged = revision;
  }
}
