import { AssertionError } from "../../../../src/base/assert.js";
import { type StoreError, storeError } from "../../../../src/base/etcd/errors.js";
import type { AlarmRecord } from "../../../../src/core/apply/alarms.js";
import type { MemberRecord } from "../../../../src/core/membership/member-record.js";
import type { Member, MemberStatus } from "../../../../src/member/contract.js";
import { Waiter } from "../../../../src/member/requests/waiters.js";
import { oneCluster, openGate } from "../../../support/fakes/one-cluster.js";

/** The state that a member shows to probes. Tests change it between requests. */
export interface MemberState {
  alarms: readonly AlarmRecord[];
  /** The reason why the disk has no room; undefined if it has. */
  shortage: string | undefined;
  status: MemberStatus;
  members: readonly MemberRecord[];
  /** The error of a linearizable read; undefined if it succeeds. */
  linearizeFailure: StoreError | undefined;
  rangeFailure: Error | undefined;
}

export function healthyState(): MemberState {
  return {
    alarms: [],
    shortage: undefined,
    status: {
      memberId: 0xa1n,
      leader: 0xa1n,
      term: 2,
      committedIndex: 11,
      appliedIndex: 10,
      revision: 7,
      isLearner: false,
      storeBytes: 4096,
      storeBytesInUse: 1024,
      quotaBytes: 2048,
      clusterVersion: "3.7.0",
      downgradeTarget: undefined,
      backup: undefined,
      apart: undefined,
    },
    members: [
      { id: 0xa1n, name: "m1", peerUrls: [], clientUrls: [], isLearner: false },
      { id: 0xb2n, name: "m2", peerUrls: [], clientUrls: [], isLearner: false },
    ],
    linearizeFailure: undefined,
    rangeFailure: undefined,
  };
}

export const timeout = storeError("Timeout");

/** Returns a member with only the methods that the HTTP endpoints use. A call of any other method fails the test. */
export function fakeMember(state: MemberState): Member {
  const member: Partial<Member> = {
    identity: oneCluster,
    gate: openGate,
    upkeep: only<Member["upkeep"]>({
      alarms: () => state.alarms,
      shortage: () => state.shortage,
      status: () => state.status,
    }),
    reachability: { urlProblem: undefined, unready: async () => undefined },
    health: { degradation: undefined, canServe: true, mitigates: true } as Member["health"],
    cluster: only<Member["cluster"]>({ members: () => state.members }),
    requests: only<Member["requests"]>({
      linearize: () => {
        const confirmed = new Waiter<void>(0, 1);
        if (state.linearizeFailure === undefined) confirmed.resolve();
        else confirmed.reject(state.linearizeFailure);
        return confirmed;
      },
    }),
    access: only<Member["access"]>({ usage: only<Member["access"]["usage"]>({ uses: () => [] }) }),
    keys: only<Member["keys"]>({
      range: () => {
        if (state.rangeFailure !== undefined) throw state.rangeFailure;
        return undefined as never;
      },
    }),
  };
  return only<Member>(member);
}

function only<Whole extends object>(parts: Partial<Whole>): Whole {
  return new Proxy(parts, {
    get(target, name) {
      const part = target[name as keyof Whole];
      if (part === undefined) throw new AssertionError(`the HTTP endpoints do not use ${String(name)}`);
      return part;
    },
  }) as Whole;
}
