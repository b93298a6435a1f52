/** One of the compared clusters, with its users. */
import { setTimeout as delay } from "node:timers/promises";
import type { Access } from "../../../test/support/clients/access.js";
import type { ServerBinary } from "../../../test/support/processes/server-binary.js";
import { patienceMs } from "../../../test/support/within.js";
import { type RelayedCluster, startBehindRelays } from "../../cluster/relayed-cluster.js";
import { routesOf } from "../../faults/degradations.js";
import { Users } from "../../workloads/users.js";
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

export interface Testbed extends RelayedCluster, AsyncDisposable {
  /** By default, a certificate logs no JSON call in, so those clients always have a password. */
  readonly access: Readonly<Record<Protocol, Access>>;
}

export async function startTestbed({ binary, args }: Server, login: Login): Promise<Testbed> {
  const users = await Users.prepare("simple");
  let started: RelayedCluster | undefined;
  const dispose = async (): Promise<void> => {
    await started?.cluster.destroy();
    await users.remove();
  };
  try {
    const extraArgs = [...users.args, `--auth-token-ttl=${tokenSeconds}`, ...args];
    started = await startBehindRelays(binary, {
      count: 3,
      tls: login === "certificates" ? "renewable" : undefined,
      extraArgs,
    });
    const { cluster, links } = started;
    await users.add(cluster, [user]);
    const json = users.accessOf(user, cluster.access);
    const tls = cluster.certificates?.forUser(user);
    const grpc = tls === undefined ? json : { endpoints: cluster.endpoints, tls };
    return { cluster, links, access: { grpc, json }, [Symbol.asyncDispose]: dispose };
  } catch (error) {
    await dispose();
    throw error;
  }
}

/** Delays all data between the members, until the result is disposed of. */
export function delayLinks({ cluster, links }: Testbed, delayMs: number): Disposable {
  const routes = Object.values(roles).flatMap((at) => routesOf(cluster, at));
  return { [Symbol.dispose]: links.impose({ routes, cut: false, delayMs, jitterMs: 0, lossRate: 0 }) };
}

/** Gives each member the role that the faults expect. */
export async function restoreRoles({ cluster }: Testbed): Promise<void> {
  await cluster.allHealthy();
  await retried(async () => {
    await cluster.makeLeader(roles.leader);
    if (!(await cluster.leads(roles.leader))) throw new Error("leadership has moved again");
  });
}

/** For the requests of the test itself, which a fault or a busy host may fail. */
export async function retried<Result>(attempt: () => Promise<Result>): Promise<Result> {
  const deadline = performance.now() + patienceMs(0);
  for (;;) {
    try {
      return await attempt();
    } catch (error) {
      if (performance.now() > deadline) throw error;
      await delay(retryMs);
    }
  }
}
