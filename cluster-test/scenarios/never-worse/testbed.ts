/** One of the compared clusters, with its users. */
import type { Access } from "../../../test/support/clients/access.js";
import { retried } from "../../../test/support/polling.js";
import type { ServerBinary } from "../../../test/support/processes/server-binary.js";
import { patienceMs } from "../../../test/support/within.js";
import { Testbed } from "../../cluster/testbed.js";
import { roles } from "./disturbances.js";
import type { Protocol } from "./nginx.js";

export const logins = ["passwords", "certificates"] as const;
export type Login = (typeof logins)[number];

/** All applications are this user, who may use the keys below `<user>/`. */
export const user = "app";
/** A token that only one member sees expires at the others during a long fault. */
const tokenSeconds = 15;
const retryMs = 200;

export interface Server {
  readonly binary: ServerBinary;
  readonly args: readonly string[];
}

export interface ComparedCluster extends Pick<Testbed, "cluster" | "links">, AsyncDisposable {
  /** By default, a certificate logs no JSON call in, so those clients always have a password. */
  readonly access: Readonly<Record<Protocol, Access>>;
}

export async function startCompared({ binary, args }: Server, login: Login): Promise<ComparedCluster> {
  const testbed = await Testbed.start(binary, {
    count: 3,
    hasRelays: true,
    tls: login === "certificates" ? "renewable" : undefined,
    user: { name: user, tokenSeconds },
    extraArgs: args,
  });
  const { cluster, links, access: json } = testbed;
  const tls = cluster.certificates?.forUser(user);
  const grpc = tls === undefined ? json : { endpoints: cluster.endpoints, tls };
  return { cluster, links, access: { grpc, json }, [Symbol.asyncDispose]: testbed[Symbol.asyncDispose] };
}

/** Gives each member the role that the faults expect. */
export async function restoreRoles({ cluster }: ComparedCluster): Promise<void> {
  await cluster.allHealthy();
  await insist(async () => {
    await cluster.makeLeader(roles.leader);
    if (!(await cluster.leads(roles.leader))) throw new Error("leadership has moved again");
  });
}

/** For the requests of the test itself, which a fault or a busy host may fail. */
export function insist<Result>(attempt: () => Promise<Result>): Promise<Result> {
  return retried(attempt, { timeoutMs: patienceMs(0), pauseMs: retryMs });
}
