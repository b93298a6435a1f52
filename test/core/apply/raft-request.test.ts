/** If these fail, a member applies other requests than its clients sent, or etcd's tools can not read its log. */

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import { ProtoError, ProtoWriter } from "../../../src/base/protobuf/protowire.js";
import {
  decodeLeaseCheckpoints,
  decodeLeaseGrant,
  decodeLeaseId,
  encodeLeaseCheckpoints,
  encodeLeaseGrant,
  encodeLeaseId,
} from "../../../src/core/apply/lease-requests.js";
import { decodeRaftRequest, encodeRaftRequest, RequestField } from "../../../src/core/apply/raft-request.js";
import { loggedIdentity } from "../../../src/core/auth/access.js";
import { anonymous, type LoggedIdentity, ownServer } from "../../../src/core/auth/caller.js";
import {
  InternalRaftRequest,
  LeaseCheckpointRequest,
  LeaseGrantRequest,
  LeaseRevokeRequest,
  PutRequest,
} from "../../../src/gen/etcdserver.js";

const signed = fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n });
const unsigned = fc.bigInt({ min: 0n, max: 2n ** 64n - 1n });
const seconds = fc.integer({ min: 0, max: 9_000_000_000 });
const fields = fc.constantFrom(...Object.values(RequestField).filter((field) => field !== RequestField.V2));
const bytes = fc.uint8Array({ maxLength: 300 });

describe("a log entry", () => {
  test("holds the bytes of the request unchanged", async () => {
    await fc.assert(
      fc.property(unsigned, fields, bytes, (id, field, body) => {
        const decoded = decodeRaftRequest(encodeRaftRequest({ id, identity: anonymous, field, body }));
        expect(decoded.id).toBe(id);
        expect(decoded.field).toBe(field);
        expect([...decoded.body]).toEqual([...body]);
      }),
    );
  });

  test("is the InternalRaftRequest that etcd's tools read", () => {
    const put = newMessage(PutRequest, { key: Uint8Array.of(1, 255), value: Uint8Array.of(0), lease: -2n });
    const body = PutRequest.encode(put).finish();
    const decoded = InternalRaftRequest.decode(
      encodeRaftRequest({ id: 77n, identity: anonymous, field: RequestField.Put, body }),
    );
    expect(decoded.header?.ID).toBe(77n);
    expect([...PutRequest.encode(decoded.put!).finish()]).toEqual([...body]);
    const grant = encodeLeaseGrant({ id: -5n, ttlSeconds: 60 });
    const entry = encodeRaftRequest({
      id: 0n,
      identity: anonymous,
      field: RequestField.LeaseGrant,
      body: grant,
    });
    expect(InternalRaftRequest.decode(entry).leaseGrant).toEqual({ ID: -5n, TTL: 60n });
  });

  test("of the generated codec is decoded, also with the id in the field that etcd 3.0 used", () => {
    const request = newMessage(InternalRaftRequest, { ID: 9n, leaseRevoke: { ID: 3n } });
    expect(decodeRaftRequest(InternalRaftRequest.encode(request).finish())).toMatchObject({
      id: 9n,
      field: RequestField.LeaseRevoke,
    });
  });

  test("says who asked, as etcd's tools read it, and a member itself is root", () => {
    const user: LoggedIdentity = { kind: "user", name: "é", authRevision: 300 };
    const member = loggedIdentity({ auth: { revision: 7 }, hasEtcd: true }, ownServer.identity);
    for (const [identity, ...shown] of [
      [anonymous, "", 0n],
      [user, "é", 300n],
      [member, "root", 7n],
    ] as const) {
      const entry = encodeRaftRequest({ id: 1n, identity, field: RequestField.Put, body: Uint8Array.of() });
      expect(decodeRaftRequest(entry).identity).toEqual(identity);
      const { header } = InternalRaftRequest.decode(entry);
      expect([header?.username, header?.authRevision]).toEqual(shown);
    }
  });

  test("of a member itself has no revision without members of etcd, so that limits of the user root do not count", () => {
    const identity = loggedIdentity({ auth: { revision: 7 }, hasEtcd: false }, ownServer.identity);
    const entry = encodeRaftRequest({ id: 1n, identity, field: RequestField.Put, body: Uint8Array.of() });
    expect(InternalRaftRequest.decode(entry).header).toMatchObject({ username: "root", authRevision: 0n });
    expect(decodeRaftRequest(entry).identity.kind).toBe("server");
  });

  test("is refused if it has no request or is truncated", () => {
    const onlyHeader = new ProtoWriter(16).messageField(100, (header) => header.bigField(1, 5n)).finish();
    expect(() => decodeRaftRequest(onlyHeader)).toThrow(ProtoError);
    const whole = encodeRaftRequest({
      id: 1n,
      identity: anonymous,
      field: RequestField.Put,
      body: Uint8Array.of(1, 2, 3),
    });
    expect(() => decodeRaftRequest(whole.subarray(0, 3))).toThrow(ProtoError);
  });

  test("that is damaged is decoded or refused, without any other error", async () => {
    await fc.assert(
      fc.property(bytes, (garbage) => {
        try {
          decodeRaftRequest(garbage);
        } catch (error) {
          expect(error).toBeInstanceOf(ProtoError);
        }
      }),
    );
  });
});

describe("requests about leases", () => {
  test("grants are decoded unchanged, also by the generated codec", async () => {
    await fc.assert(
      fc.property(signed, seconds, (id, ttlSeconds) => {
        const encoded = encodeLeaseGrant({ id, ttlSeconds });
        expect(decodeLeaseGrant(encoded)).toEqual({ id, ttlSeconds });
        expect(LeaseGrantRequest.decode(encoded)).toEqual({ ID: id, TTL: BigInt(ttlSeconds) });
      }),
    );
  });

  test("ids are decoded unchanged, also by the generated codec", async () => {
    await fc.assert(
      fc.property(signed, (id) => {
        expect(decodeLeaseId(encodeLeaseId(id))).toBe(id);
        expect(LeaseRevokeRequest.decode(encodeLeaseId(id))).toEqual({ ID: id });
      }),
    );
  });

  test("checkpoints are decoded unchanged, also by the generated codec", async () => {
    const item = fc.record({ id: signed, remainingSeconds: seconds });
    await fc.assert(
      fc.property(fc.array(item, { maxLength: 20 }), (checkpoints) => {
        const encoded = encodeLeaseCheckpoints(checkpoints);
        expect(decodeLeaseCheckpoints(encoded)).toEqual(checkpoints);
        const wire = checkpoints.map(({ id, remainingSeconds }) => ({
          ID: id,
          remainingTTL: BigInt(remainingSeconds),
        }));
        expect(LeaseCheckpointRequest.decode(encoded).checkpoints).toEqual(wire);
      }),
    );
  });

  test("fields of a newer version are ignored", () => {
    const newer = new ProtoWriter(64).bigField(1, 60n).bigField(2, 7n).bigField(9, 1n).finish();
    expect(decodeLeaseGrant(newer)).toEqual({ id: 7n, ttlSeconds: 60 });
    const id = new ProtoWriter(64).bigField(4, 2n).bigField(1, 7n).finish();
    expect(decodeLeaseId(id)).toBe(7n);
  });
});
