/** If this fails, users who share a large role fill the memory of every member when their writes are applied. */
import { afterEach, expect, test } from "vitest";
import { emptyBytes, utf8Bytes } from "../../../src/base/bytes.js";
import { keyAlone } from "../../../src/base/collections/key-interval.js";
import { AuthStore } from "../../../src/core/auth/auth-store.js";
import { SessionTable } from "../../../src/core/auth/sessions.js";
import { Permission_Type } from "../../../src/gen/auth.js";
import { testMemory } from "../../support/fakes/test-memory.js";
import { changeLimits, restoreLimits } from "../../support/vitest/changed-limits.js";
import { MemoryRecords } from "../lease/core-cluster.js";

afterEach(restoreLimits);

test("merged permissions are kept up to their share of the memory", () => {
  const sessions = new SessionTable({ ttlMs: 1_000, nowMs: 0 });
  const auth = new AuthStore({ records: new MemoryRecords(), sessions, shares: testMemory.shares });
  const names = Array.from({ length: 10 }, (_, at) => `${at}`.padEnd(1_000));
  for (const name of names) {
    auth.addRole(name);
    auth.grantPermission(name, {
      permType: Permission_Type.READ,
      key: utf8Bytes(name),
      rangeEnd: emptyBytes,
    });
    auth.addUser({ name, passwordHash: emptyBytes, noPassword: true });
    auth.grantRole(name, name);
  }
  changeLimits({ grantsCacheBytesMax: 10_000 });
  const first = auth.grantsOf(names[0]!);
  expect(auth.grantsOf(names[0]!)).toBe(first);
  for (const name of names) expect(auth.grantsOf(name)!.mayRead(keyAlone(name))).toBe(true);
  expect(auth.grantsOf(names[0]!)).not.toBe(first);
});
