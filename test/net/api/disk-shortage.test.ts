/** A member whose disk is nearly full. If these fail, it refuses writes for ever, or accepts more than the disk takes. */
import { expect, test } from "vitest";
import { StoreError } from "../../../src/base/etcd/errors.js";
import { ownServer } from "../../../src/core/auth/caller.js";
import { type CallContext, noConnection } from "../../../src/http2/rpc.js";
import type { Member } from "../../../src/member/contract.js";
import { passingShortage } from "../../../src/memory/data-limit.js";
import { lackOfSpace, refuseForSpace } from "../../../src/net/api/kv/quota.js";

test("refuses requests that add data like a full store, but without an alarm that somebody must end", () => {
  let shortage: string | undefined;
  const asked: number[] = [];
  const member = {
    keys: { spaceLeftBytes: Number.POSITIVE_INFINITY },
    upkeep: {
      shortage: (bytes: number) => {
        asked.push(bytes);
        return shortage;
      },
    },
    // `requests` is missing: an alarm would go through the log.
  } as unknown as Member;
  expect(lackOfSpace(member, new Uint8Array(70))).toBeUndefined();
  expect(asked).toEqual([70]);
  shortage = "the disk is nearly full";
  const lack = lackOfSpace(member, new Uint8Array(70))!;
  // Each question may measure again, so the shortage can end within one request.
  shortage = undefined;
  const text = "etcdserver: mvcc: database space exceeded: the disk is nearly full";
  expect(() => refuseForSpace(member, lack, ownServer)).toThrow(
    new StoreError({ code: "Other", status: "ResourceExhausted", text }),
  );
  expect(lackOfSpace(member, new Uint8Array(70))).toBeUndefined();
});

test("does not call a store full whose container is filled by work in progress", () => {
  const text = "etcdserver: too many requests for the memory of this member: its container is nearly full";
  expect(() => refuseForSpace({} as Member, { shortage: passingShortage }, ownServer)).toThrow(
    new StoreError({ code: "Other", status: "Unavailable", text }),
  );
});

test("gives clientv3 the one status after which it repeats a write, but only if the shortage will pass", () => {
  const call = { metadata: (key) => (key === "client-api-version" ? "3.7" : undefined) } as CallContext;
  const refusalFor = (shortage: string) => () => refuseForSpace({} as Member, { shortage }, ownServer, call);
  expect(refusalFor(passingShortage)).toThrow(noConnection);
  expect(refusalFor("the disk is nearly full")).toThrow("database space exceeded");
});
