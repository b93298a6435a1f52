/** A store whose long methods run in one step, for tests and benchmarks in which nothing else happens meanwhile. */
import { finish } from "../../../src/base/async/steps.js";
import type { Index } from "../../../src/base/brand.js";
import { type AppliedRequest, type Applier, LongEntry } from "../../../src/core/apply/applier.js";
import type { RangeCursor } from "../../../src/core/mvcc/range/range-cursor.js";
import type { DeleteRangeRequest, TxnRequest } from "../../../src/core/mvcc/requests.js";
import type { DeleteRangeResult, TxnResult } from "../../../src/core/mvcc/results.js";
import { MvccStore } from "../../../src/core/mvcc/store.js";
import type { TxnPlan } from "../../../src/core/mvcc/txn-plan.js";

export class StoreAtOnce extends MvccStore {
  deleteRange(request: DeleteRangeRequest): DeleteRangeResult {
    return finish(this.deleteRangeInSteps(request));
  }

  txn(request: TxnRequest, check?: (plan: TxnPlan) => void): TxnResult {
    return finish(this.txnInSteps(request, check));
  }

  finishRestore(restored: Parameters<MvccStore["finishRestoreInSteps"]>[0]): void {
    finish(this.finishRestoreInSteps(restored));
  }
}

/** The next pairs of a range. `done` is true after the last ones. */
export function nextSlice(cursor: RangeCursor): {
  readonly kvs: readonly Uint8Array[];
  readonly done: boolean;
} {
  const kvs: Uint8Array[] = [];
  const done = cursor.nextInto({ take: (pair) => void kvs.push(pair) });
  return { kvs, done };
}

/** Applies the data of a normal entry, with all its steps. */
export function applyAtOnce(applier: Applier, data: Uint8Array, index: Index): AppliedRequest | undefined {
  const begun = applier.begin(data, index, () => true);
  if (!(begun instanceof LongEntry)) return begun;
  for (;;) {
    const applied = begun.step();
    if (applied !== undefined) return applied;
  }
}
