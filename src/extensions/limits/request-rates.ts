/**
 * Limits of requests a second, for a user or for the keys with a prefix (apply/usage-limits.ts). Each member counts the requests
 * that it gets: to ask the others would cost more than the request. So a client that uses all members gets as many times the
 * limit.
 *
 * A limit is a bucket that holds the requests of one second and fills evenly. A request counts for each key that it names, and a
 * range for its first one; a transaction counts once. Renewals of leases do not count, because a refused one would end the lease.
 */

import { counter, gauge } from "../../base/etcd/metric-catalogue.js";
import type { Counter, MetricRegistry } from "../../base/etcd/metrics.js";
import { limitReached, subjectLabels, type UsageLimits } from "../../core/apply/usage-limits.js";
import type { Identity } from "../../core/auth/caller.js";
import type { Clock } from "../../core/ports/clock.js";
import type { UsageLimit } from "../../gen/quorate.js";
import { type CallRow, readsKeys } from "../../net/api/call-row.js";

export const limitMetrics = {
  quorate_limit: gauge(
    "The most that a user or the keys with a prefix may use (quorate limit). Needs --metrics-name-clients",
    ["kind", "name", "unit"],
  ),
  quorate_limit_requests_total: counter(
    "Requests of users and prefixes whose requests are limited. Needs --metrics-name-clients",
    ["kind", "name"],
  ),
  quorate_limit_used: gauge("What users and prefixes with a limit use. Needs --metrics-name-clients", [
    "kind",
    "name",
    "unit",
  ]),
};

interface Bucket {
  readonly counter: Counter;
  requests: number;
  filledMs: number;
}

interface RequestRatesDeps {
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly registry: MetricRegistry;
}

export class RequestRates {
  /** A limit that is set again is another object. */
  private readonly buckets = new WeakMap<UsageLimit, Bucket>();

  constructor(private readonly deps: RequestRatesDeps) {}

  /** Counts a request. Errors: ResourceExhausted. */
  count(call: CallRow<unknown>, request: unknown, identity: Identity, usage: UsageLimits): void {
    if (usage.isEmpty || call.limited === false) return;
    const { changed, read } = call.keys?.(request) ?? readsKeys();
    const keys = [...changed, ...read].map(({ key }) => key);
    for (const limit of usage.limitsOn(identity, keys)) {
      if (limit.requestsPerSecond !== undefined) this.take(limit, Number(limit.requestsPerSecond));
    }
  }

  private take(limit: UsageLimit, perSecond: number): void {
    const { clock, registry } = this.deps;
    const nowMs = clock.monotonicMs();
    let bucket = this.buckets.get(limit);
    if (bucket === undefined) {
      const requests = registry
        .with(limitMetrics)
        .counter("quorate_limit_requests_total", ...subjectLabels(limit.subject!));
      bucket = { counter: requests, requests: perSecond, filledMs: nowMs };
      this.buckets.set(limit, bucket);
    }
    bucket.counter.add();
    bucket.requests = Math.min(perSecond, bucket.requests + ((nowMs - bucket.filledMs) / 1_000) * perSecond);
    bucket.filledMs = nowMs;
    if (bucket.requests < 1)
      throw limitReached("RATE_LIMIT", limit.subject!, `${perSecond} requests a second`);
    bucket.requests--;
  }
}
