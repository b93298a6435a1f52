/**
 * Diverged writes: those that a cluster discards when it becomes the standby of another. As lines of JSON for people and scripts:
 *
 *   {"writtenAfter":"2026-12-23T07:19:15.624Z","savedAt":"2026-12-23T08:02:10.001Z"}
 *   {"revision":8,"type":"put","key":"config/a","value":"1","lease":"0"}
 *   {"revision":9,"type":"delete","key":"config/b"}
 *
 * A key or value that is no UTF-8 text stands in base64 instead: "keyBase64", "valueBase64".
 *
 * A compaction of the diverged revisions drops overwritten values and deletes. The values make no difference in the end. The deletes are
 * found again by a comparison with the other cluster's store; their revision is null. The first line then has "compactedRevision". It
 * also names the users and roles that the other cluster lacks or has in another form, whichever of the two changed them.
 */

import { inParts } from "../../base/async/next-turn.js";
import type { EpochMs, Revision } from "../../base/brand.js";
import {
  base64Text,
  bytesToLatin1,
  equalBytes,
  latin1ToBytes,
  utf8Bytes,
  utf8Text,
} from "../../base/bytes.js";
import { limits } from "../../base/limits.js";
import { authRecords, decodeRole, decodeUser } from "../../core/auth/records.js";
import type { RevisionRecord } from "../../core/mvcc/contract.js";
import { decodeKeyValue, KeyValueHead, storedKeyBytes } from "../../core/mvcc/key-value.js";
import type { MvccStore } from "../../core/mvcc/store.js";
import type { RevisionStore } from "../../core/ports/revision-store.js";

interface DivergedSpan {
  /** The last revision that both clusters have, and the last one of this cluster. */
  readonly common: Revision;
  readonly last: Revision;
  /** The store does not know when a write was made, but the first one came after this time; 0: that is not known either. */
  readonly afterMs: EpochMs;
  readonly savedMs: EpochMs;
}

interface DivergedWritesDeps {
  /** The index over `own`. It accepts no writes meanwhile. */
  readonly mvcc: Pick<MvccStore, "index" | "compactedRevision">;
  readonly own: Pick<RevisionStore, "walk" | "listState" | "nextStep">;
  /** The store of the other cluster. */
  readonly next: Pick<RevisionStore, "heads" | "listState">;
}

export class DivergedWrites {
  /** The writes in the lines so far: one for each revision, and one for each delete without a revision. The same at all members. */
  count = 0;

  constructor(
    private readonly span: DivergedSpan,
    private readonly deps: DivergedWritesDeps,
  ) {}

  /** Can be read once. Errors: DamageError. */
  async *lines(): AsyncGenerator<Uint8Array> {
    const { common, last } = this.span;
    const { nextStep } = this.deps.own;
    yield utf8Bytes(lineOf(this.head()));
    for await (const keys of inParts(await this.compactedDeletes(), nextStep)) {
      this.count += keys.length;
      const deletes = keys.map((key) => ({
        revision: null,
        type: "delete",
        ...textOr("key", latin1ToBytes(key)),
      }));
      yield utf8Bytes(deletes.map(lineOf).join(""));
    }
    for (let from = common + 1; from <= last;) {
      const { text, next } = this.linesFrom(from);
      if (text !== "") yield utf8Bytes(text);
      from = next;
      await nextStep();
    }
  }

  /** True if a compaction may have dropped diverged writes. */
  private get isCompacted(): boolean {
    return this.deps.mvcc.compactedRevision > this.span.common + 1;
  }

  private head(): object {
    const { afterMs, savedMs } = this.span;
    return {
      writtenAfter: afterMs === 0 ? undefined : new Date(afterMs).toISOString(),
      savedAt: new Date(savedMs).toISOString(),
      compactedRevision: this.isCompacted ? this.deps.mvcc.compactedRevision : undefined,
      differentUsers: this.differing(authRecords.users, decodeUser),
      differentRoles: this.differing(authRecords.roles, decodeRole),
    };
  }

  /** The names in the records with this prefix that only the own store has. Undefined if there are none. */
  private differing(
    prefix: string,
    decode: (bytes: Uint8Array) => { readonly name: string },
  ): string[] | undefined {
    const { own, next } = this.deps;
    const theirs = new Set([...next.listState(prefix)].map(([, value]) => bytesToLatin1(value)));
    const records = [...own.listState(prefix)].filter(([, value]) => !theirs.has(bytesToLatin1(value)));
    return records.length === 0 ? undefined : records.map(([, value]) => decode(value).name).sort();
  }

  /** The keys that existed at the common revision, and of which the own store has no trace. */
  private async compactedDeletes(): Promise<string[]> {
    if (!this.isCompacted) return [];
    const { common, last } = this.span;
    const { mvcc, next } = this.deps;
    const head = new KeyValueHead();
    const keys = new Set<string>();
    for await (const slice of next.heads()) {
      for (const { main, tombstone, keyValue } of slice.records()) {
        head.read(keyValue);
        if (tombstone) {
          if (main <= common) keys.delete(head.key);
        } else if (head.createRevision <= common && head.key !== "") {
          // The index may still have a delete that the compaction drops.
          const newest = mvcc.index.newestUpTo(head.key, last);
          if (newest === undefined || (newest.version === 0 && newest.main < mvcc.compactedRevision))
            keys.add(head.key);
        }
      }
    }
    return [...keys].sort();
  }

  /** The lines of some whole revisions. */
  private linesFrom(from: Revision): { readonly text: string; readonly next: Revision } {
    const { last } = this.span;
    const { mvcc, own } = this.deps;
    const lines: string[] = [];
    const seen = { records: 0, bytes: 0, main: from };
    let counted = 0;
    let next = last + 1;
    own.walk(from, (record) => {
      if (record.main > last) return false;
      const isFull = seen.records >= limits.sliceKeysMax || seen.bytes >= limits.sliceBytesMax;
      if (record.main !== seen.main && isFull) {
        next = record.main;
        return false;
      }
      seen.main = record.main;
      seen.records++;
      seen.bytes += record.keyValue.length;
      // Members free the space of a compaction at different times. An empty record only carries a revision.
      if (record.keyValue.length === 0 || !mvcc.index.keeps(record, mvcc.compactedRevision)) return true;
      if (record.main !== counted) this.count++;
      counted = record.main;
      lines.push(lineOf(shown(record)));
      return true;
    });
    return { text: lines.join(""), next };
  }
}

function lineOf(fields: object): string {
  return `${JSON.stringify(fields)}\n`;
}

function shown({ main, tombstone, keyValue }: RevisionRecord): object {
  if (tombstone) return { revision: main, type: "delete", ...textOr("key", storedKeyBytes(keyValue)) };
  const { key, value, lease } = decodeKeyValue(keyValue);
  return {
    revision: main,
    type: "put",
    ...textOr("key", key),
    ...textOr("value", value),
    lease: lease.toString(16),
  };
}

function textOr(name: string, bytes: Uint8Array): object {
  const text = utf8Text(bytes);
  return equalBytes(utf8Bytes(text), bytes) ? { [name]: text } : { [`${name}Base64`]: base64Text(bytes) };
}
