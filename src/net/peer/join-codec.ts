/** The messages of core/self-managed/join.ts. */
import { ProtoError } from "../../base/protobuf/protowire.js";
import { type JoinAnswer, type JoinRequest, joinerDisks } from "../../core/self-managed/join.js";
import type { JoinResponse, JoinRequest as WireRequest } from "../../gen/peer.js";
import { Refusal } from "./peer-check.js";

export const joinForm = {
  asker: "anyone",
  toRequest: (request: JoinRequest): WireRequest => ({ ...request, peerUrls: [...request.peerUrls] }),
  fromRequest: (request: WireRequest): JoinRequest => {
    const disk = joinerDisks.find((known) => known === (request.disk || "empty"));
    if (disk === undefined) throw new Refusal("newer", "an unknown reason to join");
    return { ...request, disk };
  },
  toAnswer: (answer: JoinAnswer): JoinResponse => {
    switch (answer.kind) {
      case "admitted":
        return { answer: { $case: "admitted", value: answer.memberId } };
      case "wait":
        return { answer: { $case: "wait", value: answer.reason } };
      case "notLeader":
        return { answer: { $case: "notLeader", value: { peerUrls: [...answer.leaderUrls] } } };
    }
  },
  fromAnswer: ({ answer }: JoinResponse): JoinAnswer => {
    switch (answer?.$case) {
      case "admitted":
        return { kind: "admitted", memberId: answer.value };
      case "wait":
        return { kind: "wait", reason: answer.value };
      case "notLeader":
        return { kind: "notLeader", leaderUrls: answer.value.peerUrls };
      default:
        throw new ProtoError("an unknown answer to a join request");
    }
  },
} as const;
