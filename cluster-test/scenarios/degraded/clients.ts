/** The kinds of clients whose availability is measured. Each spreads its requests over the endpoints that it knows. */

import type { Access } from "../../../test/support/clients/access.js";
import type { GoClients } from "../../clients/go-client.js";
import { JsonKvClient } from "../../clients/json-client.js";
import { type KvClient, OwnKvClient } from "../../clients/kv-client.js";
import { connectTo, ofOneMember } from "../../workloads/workload.js";

export const clientKinds = ["go", "json", "quorate"] as const;
export type ClientKind = (typeof clientKinds)[number];

/** A program that renews a lease, on connections of its own. */
export interface LeaseHolder extends AsyncDisposable {
  /** Aborted when the program has given the lease up. */
  readonly lost: AbortSignal;
}

export interface ClientLibrary {
  open(access: Access): KvClient;
  /** Undefined if the library does not renew leases by itself. */
  readonly holdLease?: (access: Access, ttlSeconds: number) => Promise<LeaseHolder>;
}

export const ownLibrary: ClientLibrary = {
  open: (access) => new OwnKvClient(connectTo(access)),
  async holdLease(access, ttlSeconds) {
    const client = connectTo(access);
    try {
      const { lost } = await client.leases.keep(ttlSeconds);
      return { lost, [Symbol.asyncDispose]: () => client.close() };
    } catch (error) {
      await client.close();
      throw error;
    }
  },
};

export function goLibrary(go: GoClients): ClientLibrary {
  return { open: (access) => go.open(access), holdLease: (access, ttl) => go.holdLease(access, ttl) };
}

/** Uses the endpoints in turn, and tries the next one only if a connection is refused. */
export const jsonLibrary: ClientLibrary = {
  open(access) {
    const members = access.endpoints.map((_, at) => new JsonKvClient(ofOneMember(access, at), "kept"));
    let next = 0;
    return {
      async ask(request, timeoutMs) {
        const first = next++;
        for (const step of members.keys()) {
          const outcome = await members[(first + step) % members.length]!.ask(request, timeoutMs);
          if (outcome.kind !== "failed") return outcome;
        }
        return { kind: "failed" };
      },
      async [Symbol.asyncDispose]() {
        await Promise.all(members.map((member) => member[Symbol.asyncDispose]()));
      },
    };
  },
};
