/** The HTTP side of FleetLock: `POST …/v1/pre-reboot` and `…/v1/steady-state`. Status and kinds of errors are airlock's. */

import { isStoreError, StoreError } from "../../base/etcd/errors.js";
import { counter } from "../../base/etcd/metric-catalogue.js";
import type { Logger } from "../../base/logger.js";
import { rebootLimits } from "../../fleet/limits.js";
import { ConflictError } from "../../fleet/reboot-store.js";
import { type ClientIdentity, readIdentity } from "../../fleet/rules/identity.js";
import type { Refusal } from "../../fleet/rules/refusals.js";
import { RebootDataError } from "../../fleet/rules/semaphore.js";
import { respond, targetOf } from "../../http2/http/respond.js";
import type { ErrorMapper } from "../../http2/rpc.js";
import type { HttpRequest, HttpResponse } from "../../http2/server/server-contract.js";
import type { Endpoint } from "../../net/api/http/health.js";
import type { ExtensionContext } from "../../server/extension.js";
import { type FleetLock, type IsCallerWaiting, UnknownGroupError } from "./fleet-lock.js";
import { isAmong } from "./secrets.js";

type SlotAction = (identity: ClientIdentity, isAsked: IsCallerWaiting) => Promise<Refusal | undefined>;

interface Failure {
  readonly status: number;
  readonly kind: string;
  readonly value: string;
}

const refusalKinds: Readonly<Record<Refusal["reason"], string>> = {
  full: "failed_lock_semaphore_full",
  pause: "failed_lock_pause",
  window: "failed_lock_outside_window",
  quorum: "failed_lock_store_quorum",
  unknown: "failed_lock_store_quorum",
  minimum: "failed_lock_service",
  recovery: "failed_lock_service",
};

export const requestMetrics = {
  airlock_v1_pre_reboot_incoming_requests_total: counter("Requests of machines that want to reboot"),
  airlock_v1_steady_state_incoming_requests_total: counter("Reports of machines that are back"),
};

/** Returns the handlers by path. `base` is the part before /v1. With `secrets`, they refuse a path that does not begin with one. */
export function fleetLockEndpoints(
  { base, secrets }: { readonly base: string; readonly secrets: readonly string[] },
  lock: FleetLock,
  { registry, logger, mapError }: Pick<ExtensionContext, "registry" | "logger" | "mapError">,
): ReadonlyMap<string, Endpoint> {
  const metrics = registry.with(requestMetrics);
  const taking = metrics.counter("airlock_v1_pre_reboot_incoming_requests_total");
  const returning = metrics.counter("airlock_v1_steady_state_incoming_requests_total");
  const endpoint =
    (requests: typeof taking, act: SlotAction): Endpoint =>
    async (request, response) => {
      requests.add();
      const isAsked: IsCallerWaiting = () => !response.destroyed;
      const failure =
        checkSecret(request, secrets) ??
        (await serve(request, (identity) => act(identity, isAsked), mapError));
      if (failure === undefined) {
        respond(response, 200, "text/plain; charset=utf-8", "");
        return;
      }
      if (failure.status !== refusedStatus) logFailure(logger, request, failure);
      refuse(response, failure);
    };
  return new Map([
    [`${base}/v1/pre-reboot`, endpoint(taking, (identity, isAsked) => lock.take(identity, isAsked))],
    [
      `${base}/v1/steady-state`,
      endpoint(returning, async (identity, isAsked) => {
        await lock.return(identity, isAsked);
        return undefined;
      }),
    ],
  ]);
}

function checkSecret(request: HttpRequest, secrets: readonly string[]): Failure | undefined {
  const [, first = ""] = targetOf(request).path.split("/");
  if (secrets.length === 0 || isAmong(secrets, first)) return undefined;
  const value = "the base URL must be this member's FleetLock port, a current secret, and a slash";
  return { status: 403, kind: "permission_denied", value };
}

/** "Locked" */
const refusedStatus = 423;

async function serve(
  request: HttpRequest,
  act: (identity: ClientIdentity) => Promise<Refusal | undefined>,
  mapError: ErrorMapper,
): Promise<Failure | undefined> {
  if (request.method !== "POST") return { status: 405, kind: "method_not_allowed", value: "use POST" };
  if (request.headers["fleet-lock-protocol"] !== "true")
    return {
      status: 400,
      kind: "missing_header",
      value: "the header 'fleet-lock-protocol: true' is missing",
    };
  const body = await readBody(request);
  if (body === undefined)
    return { status: 400, kind: "decode_error", value: "the body is too long or incomplete" };
  const identity = readIdentity(body);
  if ("kind" in identity) return { status: 400, kind: identity.kind, value: identity.text };
  try {
    const refusal = await act(identity);
    if (refusal === undefined) return undefined;
    return { status: refusedStatus, kind: refusalKinds[refusal.reason], value: refusal.text };
  } catch (error) {
    return failureOf(error, mapError);
  }
}

/** Returns undefined for a body that is too long or that ends early. The rest of a long one is read and dropped. */
async function readBody(request: HttpRequest): Promise<string | undefined> {
  const chunks: Uint8Array[] = [];
  let sizeBytes = 0;
  try {
    for await (const chunk of request as AsyncIterable<Uint8Array>) {
      sizeBytes += chunk.length;
      if (sizeBytes <= rebootLimits.fleetLockBodyBytesMax) chunks.push(chunk);
    }
  } catch {
    // The client is gone.
    return undefined;
  }
  return sizeBytes > rebootLimits.fleetLockBodyBytesMax ? undefined : Buffer.concat(chunks).toString("utf8");
}

function failureOf(error: unknown, mapError: ErrorMapper): Failure {
  if (error instanceof UnknownGroupError) return { status: 400, kind: "unknown_group", value: error.message };
  if (isStoreError(error, "UserEmpty")) {
    const value = "authentication is on, and this member has no --fleetlock-user or --fleetlock-secret-file";
    return { status: 403, kind: "permission_denied", value };
  }
  if (isStoreError(error, "PermissionDenied")) {
    const value = "the user of --fleetlock-user may not read and write com.coreos.airlock/";
    return { status: 403, kind: "permission_denied", value };
  }
  if (error instanceof ConflictError) return { status: 503, kind: "store_unavailable", value: error.message };
  if (error instanceof RebootDataError) return { status: 500, kind: "internal_error", value: error.message };
  const { message } = mapError(error);
  // No leader, no room, or this member stops: the client should ask again.
  if (error instanceof StoreError) return { status: 503, kind: "store_unavailable", value: message };
  return { status: 500, kind: "internal_error", value: message };
}

function logFailure(log: Logger, request: HttpRequest, { status, kind, value }: Failure): void {
  const fields = { "remote-addr": request.socket.remoteAddress, kind, reason: value };
  if (status === 500) log.error("api/fleetlock", "FleetLock request failed", fields);
  else log.warn("api/fleetlock", "refused a FleetLock request", fields);
}

function refuse(response: HttpResponse, { status, kind, value }: Failure): void {
  if (status === 405) response.setHeader("Allow", "POST");
  respond(response, status, "application/json", JSON.stringify({ kind, value }));
}
