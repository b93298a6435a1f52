/**
 * Limits for users and prefixes: the service quorate.v1.Limits sets and lists them, and their metrics show them. Each member checks
 * bytes and keys when it applies a write (apply/usage-limits.ts), and counts the requests that it gets (request-rates.ts).
 */

import { oneKey } from "../../base/collections/key-interval.js";
import { storeError } from "../../base/etcd/errors.js";
import { MetricRegistry } from "../../base/etcd/metrics.js";
import { RequestField } from "../../core/apply/raft-request.js";
import { subjectLabels } from "../../core/apply/usage-limits.js";
import type { Caller } from "../../core/auth/caller.js";
import { LimitsDefinition, UsageLimit } from "../../gen/quorate.js";
import type { Member } from "../../member/contract.js";
import type { AuditDetails } from "../../net/api/call-row.js";
import { generatedHeader } from "../../net/api/header.js";
import { withRequestListener } from "../../net/api/hear.js";
import { type ServiceMethod, unary } from "../../net/api/service.js";
import type { Extension } from "../../server/extension.js";
import { limitMetrics, RequestRates } from "./request-rates.js";

export const limits: Extension = {
  metrics: limitMetrics,
  configure: (values) => (context) => {
    // Each series names a user or a prefix, and anybody may read metrics.
    const hasMetrics = values.bool("metrics-name-clients");
    const { clock, registry } = context;
    const rates = new RequestRates({ clock, registry: hasMetrics ? registry : new MetricRegistry() });
    return {
      wrapMethod: (method, { access }) =>
        method.limited === false
          ? method
          : withRequestListener(method, (request, { identity }) => {
              rates.count(method, request, identity, access.usage);
              return undefined;
            }),
      // No limit counts these calls. Otherwise root could set one for itself that nobody can remove.
      methods: ({ member }) => [limitSet(member), limitList(member)],
      join: ({ member, registry }) =>
        hasMetrics ? { refreshMetrics: () => showLimits(registry.with(limitMetrics), member) } : {},
    };
  },
};

function showLimits(registry: MetricRegistry<typeof limitMetrics>, member: Member): void {
  registry.forget("quorate_limit");
  registry.forget("quorate_limit_used");
  for (const { limit, keys, bytes } of member.access.usage.uses()) {
    const subject = subjectLabels(limit!.subject!);
    registry.gauge("quorate_limit_used", ...subject, "keys").set(Number(keys));
    registry.gauge("quorate_limit_used", ...subject, "bytes").set(Number(bytes));
    const units = { keys: limit?.keys, bytes: limit?.bytes, requests_per_second: limit?.requestsPerSecond };
    for (const [unit, max] of Object.entries(units))
      if (max !== undefined) registry.gauge("quorate_limit", ...subject, unit).set(Number(max));
  }
}

function limitSet(member: Member): ServiceMethod {
  return unary(LimitsDefinition, "limitSet", {
    json: ["limits/set"],
    needs: { voter: true, caller: "admin" },
    effect: "write",
    recheck: "never",
    logged: "each",
    about: limitIn,
    limited: false,
    handle: async (limit, caller) => {
      await checkUser(limit, member, caller);
      await member.requests.propose(RequestField.UsageLimitSet, UsageLimit.encode(limit).finish(), caller);
      return { header: generatedHeader(member) };
    },
  });
}

/** Errors: UserNotFound, unless the limit is removed: the user may have been deleted since. */
async function checkUser(limit: UsageLimit, member: Member, caller: Caller): Promise<void> {
  const { subject, keys, bytes, requestsPerSecond } = limit;
  const isRemoval = [keys, bytes, requestsPerSecond].every((max) => max === undefined);
  if (subject?.$case !== "user" || isRemoval) return;
  await member.requests.linearize(caller);
  if (member.access.auth.user(subject.value) === undefined) throw storeError("UserNotFound");
}

/** The user or the prefix that is limited, and the numbers that were given. */
function limitIn({ subject, bytes, keys, requestsPerSecond }: UsageLimit): AuditDetails {
  const numbers = Object.entries({ bytes, keys, requestsPerSecond })
    .filter(([, limit]) => limit !== undefined)
    .map(([name, limit]) => [name, String(limit)]);
  const limited =
    subject?.$case === "prefix" ? { prefix: oneKey(subject.value) } : { user: subject?.value ?? "" };
  return { ...limited, ...Object.fromEntries(numbers) };
}

function limitList(member: Member): ServiceMethod {
  return unary(LimitsDefinition, "limitList", {
    json: ["limits/list"],
    needs: { voter: true, caller: "admin" },
    effect: "read",
    recheck: "never",
    logged: "refusals",
    limited: false,
    handle: async (_request, caller) => {
      await member.requests.linearize(caller);
      return { header: generatedHeader(member), limits: member.access.usage.uses() };
    },
  });
}
