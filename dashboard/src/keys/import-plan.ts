/** Compares the pairs of a file with the cluster, and writes what differs, by the rules of `quorate import`. */

import { compareBytes } from "../../../src/base/bytes.js";
import type { ExchangedPair } from "../../../src/base/exchange/format.js";
import { type Verdict, verdictOf } from "../../../src/base/exchange/verdict.js";
import { countText } from "../../../src/base/text/quantities.js";
import { toBase64 } from "../api/bytes.js";
import { Code, call, GatewayError } from "../api/gateway.js";
import { type JsonPair, pairOf } from "../api/store.js";
import { keysText } from "../numbers.js";

/** A transaction may have 128 operations, and a request 1.5 MB. */
const batchPairs = 100;
const batchBytes = 1_000_000;

interface Write extends ExchangedPair {
  /** The key's last change must still have this revision. 0: the key must not exist. */
  readonly revision: bigint;
}

export interface ImportPlan {
  readonly writes: readonly Write[];
  readonly counts: Readonly<Record<Verdict, number>>;
}

/** Errors: GatewayError. */
export async function planImport(pairs: readonly ExchangedPair[]): Promise<ImportPlan> {
  const writes: Write[] = [];
  const counts = { create: 0, change: 0, delete: 0, equal: 0, hadLease: 0, hasLease: 0 };
  for (const batch of batchesOf(pairs)) {
    const { responses } = await call<{
      responses: readonly { readonly response_range: { readonly kvs?: readonly JsonPair[] } }[];
    }>("kv/txn", { success: batch.map(({ key }) => ({ requestRange: { key: toBase64(key) } })) });
    for (const [at, pair] of batch.entries()) {
      const [stored] = responses[at]!.response_range.kvs?.map(pairOf) ?? [];
      const revision = BigInt(stored?.modRevision ?? 0);
      const isAsWanted = stored !== undefined && compareBytes(stored.value, pair.value) === 0;
      const verdict = verdictOf(pair, { revision, lease: BigInt(stored?.lease ?? 0), isAsWanted }, false);
      counts[verdict]++;
      if (verdict === "create" || verdict === "change") writes.push({ ...pair, revision });
    }
  }
  // A value that is too large must be refused before anything is written.
  return { writes: writes.sort((a, b) => requestBytes(b) - requestBytes(a)), counts };
}

/** Errors: one that says how many keys were written. */
export async function writePlan({ writes }: ImportPlan, onProgress: (text: string) => void): Promise<void> {
  let written = 0;
  const progress = (): string => `${countText(written)} of ${keysText(writes.length)}`;
  try {
    for (const batch of batchesOf(writes)) {
      if (!(await writeUnchanged(batch)))
        throw new Error("somebody has changed a key meanwhile. Import the file again to overwrite it");
      written += batch.length;
      onProgress(progress());
    }
  } catch (error) {
    const isUnknown = error instanceof GatewayError && !refusals.includes(error.code);
    throw new Error(`Wrote ${isUnknown ? "at least " : ""}${progress()}: ${(error as Error).message}`);
  }
}

/** The codes which prove that a transaction was not applied. After any other error, it may have been. */
const refusals: readonly number[] = [Code.InvalidArgument, Code.PermissionDenied];

async function writeUnchanged(batch: readonly Write[]): Promise<boolean> {
  const { succeeded = false } = await call<{ succeeded?: boolean }>("kv/txn", {
    compare: batch.map(({ key, revision }) => ({
      key: toBase64(key),
      target: "MOD",
      result: "EQUAL",
      mod_revision: String(revision),
    })),
    success: batch.map(({ key, value }) => ({ requestPut: { key: toBase64(key), value: toBase64(value) } })),
  });
  return succeeded;
}

/** The key is in a condition and in an operation. */
function requestBytes({ key, value }: ExchangedPair): number {
  return 2 * key.length + value.length;
}

function* batchesOf<Item extends ExchangedPair>(items: readonly Item[]): Generator<readonly Item[]> {
  let batch: Item[] = [];
  let bytes = 0;
  for (const item of items) {
    if (batch.length === batchPairs || (batch.length > 0 && bytes + requestBytes(item) > batchBytes)) {
      yield batch;
      [batch, bytes] = [[], 0];
    }
    batch.push(item);
    bytes += requestBytes(item);
  }
  if (batch.length > 0) yield batch;
}
