/** The harms that the product is known to do. Each has one sentence under "Limits" in docs/reference/overload.md. */
import { isDeepStrictEqual } from "node:util";
import { type ClientPlan, type Conditions, type LoadCase, usualConditions } from "./load-case.js";
import type { Harm } from "./never-worse.js";

/** `victim`: undefined for a lease, and for the cluster's total. */
type Limit = (loadCase: LoadCase, kind: Harm["kind"], victim: ClientPlan | undefined) => boolean;

const largeValueBytes = 32_000;
const patientDeadlineMs = 30_000;

const limits: Readonly<Record<string, Limit>> = {
  "a log that turns slow, or a burst of writes on a slow one": ({ clients, before, after }, kind, victim) =>
    ((isLogSlow(after) && !isDeepStrictEqual(after, before)) ||
      ([before, after].some(isLogSlow) &&
        clients.some((each) => isWriter(each) && each.pace.kind === "burst"))) &&
    (kind === "total" || (isWriter(victim) && !(kind === "failures" && isPatient(victim)))),

  "large values on a slow log": ({ clients, before, after }, kind, victim) =>
    [before, after].some(isLogSlow) &&
    (kind === "total" ? clients.some(hasLargeValues) : kind === "share" && hasLargeValues(victim)),

  "a call without a deadline": (_, kind, victim) =>
    kind === "failures" && victim !== undefined && victim.deadlineMs === undefined,

  "large values beside small ones": ({ clients }, kind, victim) =>
    kind === "share" &&
    hasLargeValues(victim) &&
    rivalsOf(victim, clients).some((rival) => isWriter(rival) && rival.valueBytes < largeValueBytes),

  "a writer whose rival also uses other members": ({ clients }, kind, victim) =>
    kind === "share" &&
    isWriter(victim) &&
    rivalsOf(victim, clients).some(
      ({ members }) =>
        members.some((at) => victim.members.includes(at)) &&
        members.some((at) => !victim.members.includes(at)),
    ),

  "new connections at a member that is short of CPU time": ({ clients, before, after }, kind) =>
    kind === "late expiry" &&
    clients.some((client) => client.kind === "connect") &&
    [before, after].some(({ cpuSlowdown }) => cpuSlowdown > usualConditions.cpuSlowdown),
};

export function isLimit(loadCase: LoadCase, { kind, client }: Harm): boolean {
  // Nothing excuses harm to the bystander.
  if (client === 0) return false;
  const victim = client === undefined ? undefined : loadCase.clients[client];
  return Object.values(limits).some((limit) => limit(loadCase, kind, victim));
}

function isWriter(client: ClientPlan | undefined): client is ClientPlan {
  return client?.kind === "put";
}

function hasLargeValues(client: ClientPlan | undefined): client is ClientPlan {
  return client?.valueBytes === largeValueBytes;
}

function isPatient({ deadlineMs = patientDeadlineMs }: ClientPlan): boolean {
  return deadlineMs >= patientDeadlineMs;
}

function rivalsOf(victim: ClientPlan, clients: readonly ClientPlan[]): readonly ClientPlan[] {
  return clients.slice(1).filter((client) => client !== victim);
}

function isLogSlow({ syncMs, stallMs, distanceMs, linkBytesPerSecond }: Conditions): boolean {
  return syncMs > usualConditions.syncMs || stallMs > 0 || distanceMs > 0 || linkBytesPerSecond !== undefined;
}
