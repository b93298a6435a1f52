/** If these fail, a list of users or roles is damaged, or has another order than in etcd. */
import { expect, test } from "vitest";
import { compareBytes, utf8Bytes } from "../../../src/base/bytes.js";
import { limits } from "../../../src/base/limits.js";
import { sortedNames } from "../../../src/core/auth/stored-table.js";
import { AuthUserListResponse } from "../../../src/gen/etcdserver.js";
import { longNameList } from "../../../src/net/api/auth/name-list.js";

test("a long list is encoded in small parts, wherever a part ends in a name", () => {
  const header = { clusterId: 1n, memberId: 2n, revision: 3n, raftTerm: 4n };
  const short = Array.from({ length: 20_000 }, (_, at) => `user${at}`);
  const users = ["", "😀".repeat(200_000), `a${"😀".repeat(200_000)}`, ...short, "€".repeat(200_000)];
  const list = longNameList(header, users)!;
  const parts: Uint8Array[] = [];
  for (let next = list.next(); next.length > 0; next = list.next()) parts.push(...next);
  const expected = AuthUserListResponse.encode({ header, users }).finish();
  expect([list.bytes, Buffer.concat(parts).equals(expected)]).toEqual([expected.length, true]);
  expect(Math.max(...parts.map(({ length }) => length))).toBeLessThan(2 * limits.answerStepBytes);
});

test("names are in the order of their UTF-8 bytes", () => {
  const letters = ["😁", "😀", "\uffee", "é", "a", "\0", ""];
  const names = letters.flatMap((first) => letters.map((second) => first + second));
  expect(sortedNames(names)).toEqual([...names].sort((a, b) => compareBytes(utf8Bytes(a), utf8Bytes(b))));
});
