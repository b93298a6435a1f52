/** All calls of a member without extensions: those of etcd, and quorate's own for changes of members. */

import { etcdVersion } from "../../base/etcd/version.js";
import type { Reason } from "../../core/start/reasons.js";
import type { Member } from "../../member/contract.js";
import { type AuthDeps, authMethods } from "./auth/service.js";
import { clusterMethods } from "./cluster.js";
import { grpcHealthMethods, type ServingDeps, ServingStatus } from "./grpc-health.js";
import { type KvDeps, type KvOptions, kvMethods } from "./kv/kv.js";
import { type LeaseOptions, leaseMethods } from "./lease/lease.js";
import { electionMethods } from "./locks/election.js";
import { lockMethods } from "./locks/lock.js";
import { unservingText } from "./maintenance/degradation.js";
import { maintenanceMethods } from "./maintenance/maintenance.js";
import { selfManagedMethods } from "./self-managed.js";
import type { ServiceMethod } from "./service.js";
import { timelineMethods } from "./timelines.js";
import { type WatchDeps, type WatchOptions, watchMethods } from "./watch/watch.js";

interface ApiOptions extends KvOptions, WatchOptions, LeaseOptions {
  /** Clients that check the health use other members while this one defragments. */
  readonly stopsOnDefrag: boolean;
  readonly ignoredForce?: Reason | undefined;
}

export function apiMethods(
  member: Member,
  options: ApiOptions,
  deps: KvDeps & WatchDeps & Omit<AuthDeps, "member"> & ServingDeps,
): readonly ServiceMethod[] {
  const serving = new ServingStatus({
    ...deps,
    refusal: () => deps.refusal() ?? member.identity.stopReason ?? unservingText(member.health),
  });
  return [
    ...kvMethods(member, options, deps),
    ...watchMethods(member, options, deps),
    ...leaseMethods(member, options),
    ...lockMethods(member, options),
    ...electionMethods(member, options),
    ...clusterMethods(member),
    ...selfManagedMethods({ ...deps, member }),
    ...timelineMethods(member),
    ...maintenanceMethods(member, {
      serverVersion: etcdVersion,
      ignoredForce: options.ignoredForce,
      whileDefragmenting: (work) => (options.stopsOnDefrag ? serving.stopDuring(work) : work()),
    }),
    ...authMethods({ ...deps, member }),
    ...grpcHealthMethods(serving),
  ];
}
