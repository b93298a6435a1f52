import { expect, test } from "vitest";
import type { MemberChange } from "../../../src/core/membership/change.js";
import type { MemberRecord } from "../../../src/core/membership/member-record.js";
import type { MethodPath } from "../../../src/gen/descriptors.js";
import type {
  MemberAddResponse,
  MemberRemoveRequest,
  MemberUpdateRequest,
} from "../../../src/gen/etcdserver.js";
import type { Member } from "../../../src/member/contract.js";
import { clusterMethods } from "../../../src/net/api/cluster.js";
import { oneCluster, openGate } from "../../support/fakes/one-cluster.js";

/** A member that learns of the last changes only when it catches up with the leader. */
function lateMember() {
  const changes: MemberChange[] = [];
  const at = (url: string): MemberRecord => ({
    id: 5n,
    name: "m5",
    peerUrls: [url],
    clientUrls: [],
    isLearner: false,
  });
  let members: readonly MemberRecord[] = [];
  const member = {
    cluster: { leader: 1n, members: () => members },
    requests: {
      linearize: async () => {
        members = [at("http://127.0.0.1:2")];
      },
    },
    changes: {
      change: async (change: MemberChange) => {
        changes.push(change);
        return { id: 9n, members };
      },
    },
    header: () => ({ clusterId: 1n, memberId: 1n, revision: 1, raftTerm: 1 }),
    identity: oneCluster,
    selfManaged: { sharedFlags() {} },
    gate: openGate,
  } as unknown as Member;
  const call = (path: MethodPath, request: object): Promise<MemberAddResponse> => {
    const method = clusterMethods(member).find((one) => one.path === path);
    return (method as unknown as { handle(request: object): Promise<MemberAddResponse> }).handle(request);
  };
  return { changes, call, setMembers: (url: string) => (members = [at(url)]) };
}

test("a member that was just added can be replaced through any member", async () => {
  const { call } = lateMember();
  const request: MemberUpdateRequest = { ID: 5n, peerURLs: ["http://127.0.0.1:3"] };
  expect((await call("/quorate.v1.Cluster/MemberReplace", request)).member?.ID).toBe(9n);
});

test("a repaired member comes back with its newest URLs", async () => {
  const { call, changes, setMembers } = lateMember();
  setMembers("http://127.0.0.1:1");
  const request: MemberRemoveRequest = { ID: 5n };
  await call("/quorate.v1.Cluster/MemberRepair", request);
  expect(changes).toEqual([{ kind: "repair", id: 5n, peerUrls: ["http://127.0.0.1:2"] }]);
});
