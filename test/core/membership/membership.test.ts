import { describe, expect, test } from "vitest";
import { isStoreError, type PlainErrorCode } from "../../../src/base/etcd/errors.js";
import {
  decodeChangeContext,
  decodeMember,
  encodeChangeContext,
  encodeMember,
  type MemberRecord,
} from "../../../src/core/membership/member-record.js";
import { Membership } from "../../../src/core/membership/membership.js";
import { MemoryState } from "../../support/fakes/memory-state.js";

const bigId = 0xfedc_ba98_7654_3210n;

function member(id: bigint, port: number, isLearner = false): MemberRecord {
  return { id, peerUrls: [`http://127.0.0.1:${port}`], isLearner, name: "", clientUrls: [] };
}

function withMembers(...members: readonly MemberRecord[]): { membership: Membership; records: MemoryState } {
  const records = new MemoryState();
  const membership = new Membership({ records });
  for (const one of members) membership.add(one);
  return { membership, records };
}

function refusal(action: () => void): PlainErrorCode | string {
  try {
    action();
  } catch (error) {
    if (isStoreError(error, "Other")) return error.message;
    return (error as Error).message;
  }
  return "accepted";
}

describe("membership changes", () => {
  // Known bug (members): A wiped member that came back under its old id and voted twice.
  test("an id that is or was in the cluster cannot be added again, because it could vote twice", () => {
    const { membership } = withMembers(member(1n, 1), member(2n, 2));
    expect(refusal(() => membership.add(member(1n, 9)))).toBe("MemberExist");
    membership.remove(2n, "may return");
    expect(refusal(() => membership.add(member(2n, 9)))).toBe("MemberExist");
    expect(membership.isRemoved(2n)).toBe(true);
    expect(refusal(() => membership.remove(2n, "may return"))).toBe("MemberNotFound");
  });

  test("two members cannot have the same peer URL", () => {
    const { membership } = withMembers(member(1n, 1), member(2n, 2));
    expect(refusal(() => membership.add(member(3n, 1)))).toBe("PeerURLExist");
    expect(refusal(() => membership.updatePeerUrls(2n, ["http://127.0.0.1:1"]))).toBe("PeerURLExist");
    membership.updatePeerUrls(2n, ["http://127.0.0.1:2", "http://127.0.0.1:1002"]);
    expect(membership.member(2n)?.peerUrls).toEqual(["http://127.0.0.1:1002", "http://127.0.0.1:2"]);
  });

  // Known bug (members): An update of peer URLs promoted a learner (3.6.12).
  test("only a promotion makes a learner a voter, not a change of URLs", () => {
    const { membership } = withMembers(member(1n, 1), member(2n, 2, true));
    membership.updatePeerUrls(2n, ["http://127.0.0.1:22"]);
    expect(membership.member(2n)?.isLearner).toBe(true);
    membership.promote(2n);
    expect(membership.member(2n)?.isLearner).toBe(false);
    expect(refusal(() => membership.promote(2n))).toBe("MemberNotLearner");
    expect(refusal(() => membership.promote(7n))).toBe("MemberNotFound");
  });

  // Known bug (members): A removed member that came back.
  test("a removed member is not added again when its published name and URLs arrive late", () => {
    const { membership } = withMembers(member(1n, 1), member(2n, 2));
    membership.remove(2n, "may return");
    membership.setAttributes(2n, { name: "ghost", clientUrls: [], etcdSince: 0 });
    expect(membership.members().map(({ id }) => id)).toEqual([1n]);
  });
});

describe("stored state", () => {
  // Known bug (members): A promotion lost at a restart (3.5.20).
  test("members, removed ids and the cluster version survive a restart", () => {
    const { membership, records } = withMembers(member(bigId, 1), member(2n, 2), member(3n, 3, true));
    const clientUrls = ["http://127.0.0.1:2379"];
    membership.setAttributes(bigId, { name: "m1", clientUrls, etcdSince: 5 });
    membership.remove(2n, "may return");
    membership.promote(3n);
    membership.setClusterVersion("3.7.0");
    const again = new Membership({ records });
    expect(again.members()).toEqual(membership.members());
    expect([bigId, 3n].map((id) => again.runsEtcd(id))).toEqual([true, false]);
    expect(again.isRemoved(2n)).toBe(true);
    expect(again.clusterVersion).toBe("3.7.0");
  });

  test("member records and change contexts are decoded as they were encoded, with ids of 64 bits", () => {
    const record: MemberRecord = {
      id: bigId,
      peerUrls: ["http://[::1]:2380", "https://ü.example:2380"],
      isLearner: true,
      name: 'quoted "ü"',
      clientUrls: ["http://127.0.0.1:2379"],
    };
    expect(decodeMember(encodeMember(record))).toEqual(record);
    const { peerUrls, isLearner, name } = record;
    const context = { peerUrls, isLearner, name, isPromote: true, plan: { replaces: bigId } };
    const bytes = encodeChangeContext(bigId, context);
    expect(Buffer.from(bytes).toString()).toContain(`"id":${bigId}`);
    expect(decodeChangeContext(bytes)).toEqual(context);
  });

  test("a change context that is not valid JSON is ignored without an error", () => {
    for (const text of ["", "{", "null", "7", "\xff"]) {
      expect(decodeChangeContext(Buffer.from(text, "latin1"))).toBeUndefined();
    }
  });
});
