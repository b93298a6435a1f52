/** One of the compared clusters, with its users. */
import { setTimeout as delay } from "node:timers/promises";
import type { ServerBinary } from "../../../test/support/processes/server-binary.js";
import { patienceMs } from "../../../test/support/within.js";
import type { Access } from "../../cluster/access.js";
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

export interface Cluster extends RelayedCluster, AsyncDisposable {
  /** The JSON API refuses a certificate that names a user, so its clients always have a password. */
  readonly access: Readonly<Record<Protocol, Access>>;
}

export async function startCluster({ binary, args }: Server, login: Login): Promise<Cluster> {
  const users = await Users.prepare("simple");
  let started: RelayedCluster | undefined;
  const dispose = async (): Promise<void> => {
    await started?.victims.destroy();
    await users.remove();
  };
  try {
    const extraArgs = [...users.args, `--auth-token-ttl=${tokenSeconds}`, ...args];
    started = await startBehindRelays(binary, { count: 3, withTls: login === "certificates", extraArgs });
    const { victims, links } = started;
    await users.add(victims, [user]);
    const json = users.accessOf(user, victims.access);
    const tls = victims.certificates?.forUser(user);
    const grpc = tls === undefined ? json : { endpoints: victims.endpoints, tls };
    return { victims, links, access: { grpc, json }, [Symbol.asyncDispose]: dispose };
  } catch (error) {
    await dispose();
    throw error;
  }
}

/** Delays all data between the members, until the result is disposed of. */
export function delayLinks({ victims, links }: Cluster, delayMs: number): Disposable {
  const routes = Object.values(roles).flatMap((at) => routesOf(victims, at));
  return { [Symbol.dispose]: links.impose({ routes, cut: false, delayMs, jitterMs: 0, lossRate: 0 }) };
}

/** Gives each member the role that the faults expect. */
export async function restoreRoles({ victims }: Cluster): Promise<void> {
  await victims.allHealthy();
  await retried(async () => {
    await victims.makeLeader(roles.leader);
    if (!(await victims.leads(roles.leader))) throw new Error("leadership has moved again");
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
