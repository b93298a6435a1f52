/** If these fail, the reader of a backup can log in, or a member does not recognise its own log in the archive. */

import * as fc from "fast-check";
import { expect, test } from "vitest";
import { bytesToLatin1 } from "../../../src/base/bytes.js";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import { decodeRaftRequest, encodeRaftRequest, RequestField } from "../../../src/core/apply/raft-request.js";
import { anonymous } from "../../../src/core/auth/caller.js";
import { EntryType } from "../../../src/core/raft/types.js";
import { withoutSecrets } from "../../../src/extensions/backups/entry-secrets.js";
import { idOf } from "../../../src/extensions/backups/storage/segment-format.js";
import {
  AuthUserAddRequest,
  AuthUserChangePasswordRequest,
  InternalAuthenticateRequest,
} from "../../../src/gen/etcdserver.js";
import { FollowedEntry, StandbyEntry } from "../../../src/gen/quorate.js";

const entryOf = (field: number, body: Uint8Array) =>
  encodeRaftRequest({ id: 7n, identity: anonymous, field, body });

const login = (simpleToken: string, password = "") =>
  entryOf(
    RequestField.Authenticate,
    InternalAuthenticateRequest.encode({ name: "root", password, simpleToken }).finish(),
  );

/** The header of `entryOf` has five bytes. */
const asEtcd = (data: Uint8Array) => Buffer.concat([data.subarray(-5), data.subarray(0, -5)]);

function atStandby(data: Uint8Array): Uint8Array {
  const step = { $case: "followed", value: newMessage(FollowedEntry, { index: 3n, data }) } as const;
  return entryOf(RequestField.Standby, StandbyEntry.encode({ step }).finish());
}

const idOfData = (data: Uint8Array) => idOf({ index: 1, term: 1, type: EntryType.Normal, data });

test.for([
  ["ours", (data: Uint8Array) => data],
  ["etcd", asEtcd],
  ["a standby", atStandby],
] as const)("a login in the log of %s loses its token, and keeps its id", async ([, wrap]) => {
  await fc.assert(
    fc.property(fc.stringMatching(/^[a-zA-Z]{16}$/), (token) => {
      const data = wrap(login(token));
      const archived = withoutSecrets(data);
      expect(bytesToLatin1(archived)).not.toContain(token.slice(0, 8));
      expect(bytesToLatin1(archived)).not.toContain(token.slice(8));
      expect(bytesToLatin1(data)).toContain(token);
      expect(idOfData(archived)).toEqual(idOfData(data));
    }),
  );
});

test("an archived login reads as one without a token", () => {
  const { body, isFromEtcd } = decodeRaftRequest(withoutSecrets(asEtcd(login("abcdefghijklmnop", "secret"))));
  expect(isFromEtcd).toBe(true);
  expect(InternalAuthenticateRequest.decode(body)).toEqual({ name: "root", password: "", simpleToken: "" });
});

test.for([
  [RequestField.AuthUserAdd, AuthUserAddRequest],
  [RequestField.AuthUserChangePassword, AuthUserChangePasswordRequest],
] as const)("request %i keeps its hash, and nothing of its password but the length", ([field, codec]) => {
  const [one, other] = ["password", "drowssap"].map((password) =>
    withoutSecrets(
      entryOf(
        field,
        codec.encode({ name: "ann", password, hashedPassword: "aGFzaA==", options: undefined }).finish(),
      ),
    ),
  );
  expect(one).toEqual(other);
  expect(codec.decode(decodeRaftRequest(one!).body)).toMatchObject({
    name: "ann",
    password: "",
    hashedPassword: "aGFzaA==",
  });
});

test("other entries stay as they are, also malformed ones, and a value that looks like a login", () => {
  const entries = [
    login(""),
    login("abcdefghijklmnop").subarray(0, 9),
    entryOf(RequestField.Put, login("abcdefghijklmnop")),
  ];
  for (const data of entries) expect(withoutSecrets(data)).toBe(data);
});
