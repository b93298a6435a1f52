/**
 * Random transactions under random limits, each compared with what it does to a copy of the store without limits. If this fails,
 * somebody exceeds a limit, or is refused below it.
 */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { StoreError } from "../../../src/base/etcd/errors.js";
import { UsageLimits } from "../../../src/core/apply/usage-limits.js";
import { AuthStore } from "../../../src/core/auth/auth-store.js";
import type { Identity } from "../../../src/core/auth/caller.js";
import { SessionTable } from "../../../src/core/auth/sessions.js";
import { checkTxnShape, checkTxnWrites } from "../../../src/core/mvcc/checks.js";
import { decodeKeyValue } from "../../../src/core/mvcc/key-value.js";
import type { TxnRequest } from "../../../src/core/mvcc/requests.js";
import { Permission_Type } from "../../../src/gen/auth.js";
import type { UsageLimit } from "../../../src/gen/quorate.js";
import { MemoryState } from "../../support/fakes/memory-state.js";
import { type Bench, freshStore, range, sliceOf, txn } from "../../support/fakes/mvcc.js";
import type { StoreAtOnce } from "../../support/fakes/store-at-once.js";
import { testMemory } from "../../support/fakes/test-memory.js";
import { runs } from "../../support/vitest/runs.js";
import { putRequest, txnRequest } from "../mvcc/arbitraries.js";

const maxima = {
  keys: fc.option(fc.bigInt({ min: 0n, max: 2n }), { nil: undefined }),
  bytes: fc.option(fc.bigInt({ min: 0n, max: 8n }), { nil: undefined }),
  requestsPerSecond: fc.constant(undefined),
};
const plainPut = putRequest.map((request) =>
  txn({ success: [{ kind: "put", request: { ...request, lease: 0n } }] }),
);
const subjects = [
  { subject: { $case: "prefix", value: Buffer.from("a") }, start: "a", end: "b" },
  { subject: { $case: "prefix", value: Buffer.from("ab") }, start: "ab", end: "ac" },
  { subject: { $case: "prefix", value: Buffer.from("\xff", "latin1") }, start: "\xff", end: "\0" },
  // The user may write [a, b) and b.
  { subject: { $case: "user", value: "app" }, start: "a", end: "b\0" },
] as const;

/** Reads all pairs of the range. */
function useOf(store: StoreAtOnce, { start, end }: { readonly start: string; readonly end: string }) {
  const pairs = store.range(range(start, end)).kvs.map(decodeKeyValue);
  return {
    keys: pairs.length,
    bytes: pairs.reduce((bytes, { key, value }) => bytes + key.length + value.length, 0),
  };
}

function copyOf({ store, log, leases }: Bench): StoreAtOnce {
  const copy = freshStore({ leases }).store;
  for (const { main, sub, tombstone, keyValue } of log.records)
    copy.log.append(main, sub, tombstone, keyValue);
  if (log.records.length > 0) copy.restoreSlice(sliceOf(log.records));
  copy.finishRestore({ revision: store.revision, compactedRevision: store.compactedRevision });
  return copy;
}

function isValid(request: TxnRequest): boolean {
  try {
    checkTxnShape(request, 100);
    checkTxnWrites(request);
    return true;
  } catch {
    return false;
  }
}

test("a write is refused exactly if it adds to what is limited, and ends above the limit", async () => {
  const outcomes = { allowed: 0, refused: 0 };
  const limit = fc.record(maxima);
  const property = fc.property(
    fc.tuple(limit, limit, limit, limit),
    fc.array(fc.tuple(fc.boolean(), fc.oneof(txnRequest.filter(isValid), plainPut)), { maxLength: 12 }),
    (limitValues, requests) => {
      const bench = freshStore();
      const records = new MemoryState();
      const auth = new AuthStore({
        records,
        sessions: new SessionTable({ ttlMs: 1, nowMs: 0 }),
        shares: testMemory.shares,
      });
      auth.addUser({ name: "app", passwordHash: new Uint8Array(), noPassword: false });
      auth.addRole("app");
      for (const [key, rangeEnd] of [
        ["a", "b"],
        ["b", ""],
      ] as const)
        auth.grantPermission("app", {
          permType: Permission_Type.WRITE,
          key: Buffer.from(key),
          rangeEnd: Buffer.from(rangeEnd),
        });
      auth.grantRole("app", "app");
      const deps = { records, auth, store: bench.store };
      const usage = new UsageLimits(deps);
      const limits = limitValues.map((max, at): UsageLimit => ({ ...max, subject: subjects[at]!.subject }));
      for (const limit of limits) usage.set(limit);
      for (const [isUser, request] of requests) {
        const identity: Identity = isUser
          ? { kind: "user", name: "app", authRevision: 9 }
          : { kind: "anonymous" };
        const copy = copyOf(bench);
        const before = subjects.map((subject) => useOf(copy, subject));
        try {
          copy.txn(request);
        } catch {
          continue;
        }
        const isAbove = subjects.some((subject, at) => {
          if (subject.subject.$case === "user" && !isUser) return false;
          const after = useOf(copy, subject);
          return (["keys", "bytes"] as const).some((unit) => {
            const max = limits[at]![unit];
            return max !== undefined && after[unit] > before[at]![unit] && after[unit] > max;
          });
        });
        const run = (): unknown => bench.store.txn(request, (plan) => usage.checkTxn(identity, plan));
        if (isAbove) expect(run).toThrow(StoreError);
        else run();
        outcomes[isAbove ? "refused" : "allowed"]++;
      }
      // A restarted member, and one with a snapshot, have the same limits and the same use.
      expect(new UsageLimits({ ...deps, store: copyOf(bench) }).uses()).toEqual(usage.uses());
    },
  );
  await fc.assert(property, { numRuns: runs(200) });
  expect(Math.min(outcomes.allowed, outcomes.refused)).toBeGreaterThan(runs(20));
});
