/** Callers and calls for tests that need no particular one. */

import { MetricRegistry } from "../../../src/base/etcd/metrics.js";
import { anonymous, type Caller } from "../../../src/core/auth/caller.js";
import type { CallContext, RpcMethod } from "../../../src/http2/rpc.js";
import type { Member } from "../../../src/member/contract.js";
import { unlimitedAccount } from "../../../src/memory/budget.js";
import { LeaderLoss } from "../../../src/net/api/leader-loss.js";
import { type RecheckCaller, type ServiceMethod, withStandardChecks } from "../../../src/net/api/service.js";
import { nodeClock } from "../../../src/server/process/node-clock.js";
import { freshAccess, identificationOf } from "./access.js";
import { oneCluster, openGate } from "./one-cluster.js";

/** A client that waits as long as the member does. */
export const patientClient: Caller = {
  identity: anonymous,
  untilMs: Number.POSITIVE_INFINITY,
  way: "grpc",
};

/** A call by gRPC that nobody cancels. */
export const patientCall: CallContext = {
  metadata: () => undefined,
  peer: "test",
  certificateCommonName: undefined,
  timeoutMs: undefined,
  onCancel: () => {},
  cancelled: false,
  abort: () => {},
  sendAway: () => {},
  account: unlimitedAccount,
  reserve: () => undefined,
  way: "grpc",
};

/** For handlers that are called directly: users do not change. */
export const sameCaller: RecheckCaller<unknown> = (_request, caller) => caller;

/** The methods as a member with a vote serves them, which knows a leader. `state` says what is different. */
export function servedByVoter(
  methods: readonly ServiceMethod[],
  state: Partial<Member["cluster"]> = {},
  { clock = nodeClock, registry = new MetricRegistry() } = {},
): readonly RpcMethod[] {
  const cluster = { isLearner: false, isWithoutLeader: false, leader: 1n, ...state } as Member["cluster"];
  const member = {
    cluster,
    identity: oneCluster,
    gate: openGate,
    access: freshAccess(),
  } as unknown as Member;
  const leaderLoss = new LeaderLoss({ electionMs: 1_000 }, { member, clock });
  return withStandardChecks(methods, {
    member,
    identification: identificationOf(member),
    clock,
    leaderLoss,
    registry,
  });
}

/** The caller of a put or a range on the connection from `peer`, "host:port". */
export function clientAt(peer: string): Caller {
  const call = { ...patientCall, peer };
  return { ...patientClient, call, oneStepCall: call };
}
