/** If these fail, one busy client takes the time of all others, or a client below its limit is refused. */
import { expect, test } from "vitest";
import { StoreError } from "../../../src/base/etcd/errors.js";
import { MetricRegistry } from "../../../src/base/etcd/metrics.js";
import type { Identity } from "../../../src/core/auth/caller.js";
import { RequestRates } from "../../../src/extensions/limits/request-rates.js";
import type { UsageLimit } from "../../../src/gen/quorate.js";
import type { Member } from "../../../src/member/contract.js";
import { everyMethod } from "../../net/api/every-method.js";
import { freshAccess } from "../../support/fakes/access.js";
import { del, put, range, txn } from "../../support/fakes/mvcc.js";

const nobody: Identity = { kind: "anonymous" };
const app: Identity = { kind: "user", name: "app", authRevision: 1 };
const limitOf = (subject: UsageLimit["subject"], requestsPerSecond: bigint | undefined): UsageLimit => ({
  subject,
  requestsPerSecond,
  keys: undefined,
  bytes: undefined,
});

test("a bucket of one second fills evenly, for a user and for the keys with a prefix", () => {
  let nowMs = 0;
  const registry = new MetricRegistry();
  const rates = new RequestRates({ clock: { monotonicMs: () => nowMs }, registry });
  const { usage } = freshAccess();
  const calls = everyMethod({} as Member);
  /** Returns how many of 20 requests at once are accepted. */
  const accepted = (...[path, request, identity]: readonly [string, unknown, Identity]) => {
    const call = calls.find((method) => method.path === path)!;
    let count = 0;
    for (let at = 0; at < 20; at++) {
      try {
        rates.count(call, request, identity, usage);
        count++;
      } catch (error) {
        expect(error).toBeInstanceOf(StoreError);
        expect((error as Error).message).toMatch(
          /^quorate: the limit of \d+ requests a second for the (user "app"|prefix "p\/") is reached$/,
        );
      }
    }
    return count;
  };
  const putKey = { message: put("p/1", "v") };
  expect(accepted("/etcdserverpb.KV/Put", putKey, nobody)).toBe(20);
  usage.set(limitOf({ $case: "prefix", value: Buffer.from("p/") }, 10n));
  usage.set(limitOf({ $case: "user", value: "app" }, 4n));
  expect(accepted("/etcdserverpb.KV/Put", putKey, nobody)).toBe(10);
  nowMs += 250;
  expect(accepted("/etcdserverpb.KV/Range", { message: range("p/2") }, nobody)).toBe(2);
  nowMs += 500;
  const request = txn({ success: [{ kind: "deleteRange", request: del("p/3") }] });
  expect(accepted("/etcdserverpb.KV/Txn", { message: request }, nobody)).toBe(5);
  expect(accepted("/etcdserverpb.KV/Put", { message: put("q", "v") }, nobody)).toBe(20);
  expect(accepted("/etcdserverpb.Lease/LeaseGrant", {}, app)).toBe(4);
  // A refused renewal would end the lease.
  expect(accepted("/etcdserverpb.Lease/LeaseKeepAlive", 1n, app)).toBe(20);
  // Otherwise root could set a limit for itself that nobody can remove.
  expect(accepted("/quorate.v1.Limits/LimitSet", {}, app)).toBe(20);
  nowMs += 60_000;
  expect(accepted("/etcdserverpb.Lease/LeaseGrant", {}, app)).toBe(4);
  expect(registry.text()).toContain('quorate_limit_requests_total{kind="user",name="app"} 40\n');
  usage.set(limitOf({ $case: "user", value: "app" }, undefined));
  expect(accepted("/etcdserverpb.Lease/LeaseGrant", {}, app)).toBe(20);
});
