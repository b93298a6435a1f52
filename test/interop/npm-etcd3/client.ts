import { Etcd3, type IOptions } from "etcd3";
import { etcd3Tls } from "../../support/clients/etcd3-tls.js";
import type { TargetCluster } from "../targets.js";

const connectTimeoutMs = 60_000;

/** Creates a client of all members; `user` has the name and password of a user. */
export async function open(target: TargetCluster, user: Pick<IOptions, "auth"> = {}): Promise<Etcd3> {
  const { members, tls } = target.cluster;
  const hosts = members.map((member) => member.url(""));
  if (tls === undefined) return new Etcd3({ hosts, ...user, dialTimeout: connectTimeoutMs });
  return new Etcd3({
    hosts,
    ...user,
    dialTimeout: connectTimeoutMs,
    ...etcd3Tls({ ca: tls.ca, ...tls.client }),
  });
}

export async function close(client: Etcd3): Promise<void> {
  client.close();
}
