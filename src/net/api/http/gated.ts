/** Puts the HTTP endpoints of extensions behind the member's gate (member/access/client-gate.ts). */
import { StoreError } from "../../../base/etcd/errors.js";
import { ownServer } from "../../../core/auth/caller.js";
import { respond } from "../../../http2/http/respond.js";
import type { Gate } from "../../../member/contract.js";
import type { Endpoint } from "./health.js";

type Routes = Iterable<readonly [path: string, Endpoint]>;

const exempt = new WeakSet<Endpoint>();

/** Exempts endpoints that neither read nor change the store, and never ask for a login. */
export function ungatedEndpoints(routes: Routes): ReadonlyMap<string, Endpoint> {
  const endpoints = new Map(routes);
  for (const endpoint of endpoints.values()) exempt.add(endpoint);
  return endpoints;
}

export function gatedEndpoints(routes: Routes, gate: Gate): ReadonlyMap<string, Endpoint> {
  return new Map(
    [...routes].map(([path, endpoint]) => [path, exempt.has(endpoint) ? endpoint : behind(gate, endpoint)]),
  );
}

/** The refusal has the form that FleetLock's clients read. */
function behind(gate: Gate, endpoint: Endpoint): Endpoint {
  return async (request, response, query) => {
    try {
      await gate.pass("current", ownServer);
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      const body = JSON.stringify({ kind: "store_unavailable", value: error.shown[1] });
      return respond(response, 503, "application/json", body);
    }
    return endpoint(request, response, query);
  };
}
