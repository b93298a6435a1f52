/**
 * Random users, roles and transactions against a plain model. If this fails, a clever request reads or writes keys without
 * permission: nested, by a range that two permissions cover in part, by `prev_kv`, or by a lease.
 */

import * as fc from "fast-check";
import { expect, test } from "vitest";
import { bytesToLatin1 } from "../../../src/base/bytes.js";
import { StoreError } from "../../../src/base/etcd/errors.js";
import { type AccessStage, KeyAccess } from "../../../src/core/apply/key-access.js";
import { freshAccess } from "../../support/fakes/access.js";
import { put as putOf } from "../../support/fakes/mvcc.js";
import { runs } from "../../support/vitest/runs.js";
import { leaseIds, txnRequest } from "../mvcc/arbitraries.js";
import { isAllowed, type ModelPermission, needsOf, spanOf } from "./permission-model.js";

/** Every key of a request or a permission is one of these. */
const keyText = fc.constantFrom("\0", "a", "a\0", "ab", "b", "b\xff", "c", "d", "\xff", "\xff\xff");
const permission: fc.Arbitrary<ModelPermission> = fc
  .record({
    key: keyText,
    end: fc.oneof(fc.constantFrom("", "\0"), keyText),
    type: fc.integer({ min: 0, max: 2 }),
  })
  .filter(({ key, end }) => end === "" || end === "\0" || end > key);

const cluster = fc.record({
  roles: fc.array(fc.array(permission, { maxLength: 4 }), { minLength: 1, maxLength: 3 }),
  leased: fc.tuple(fc.uniqueArray(keyText, { maxLength: 2 }), fc.uniqueArray(keyText, { maxLength: 2 })),
  request: txnRequest,
});

// Known bug (access): Nested transactions, and their `prev_kv` and leases, not checked (CVE-2026-33343, CVE-2026-44283).
test("a transaction is allowed exactly if the user's roles together allow each of its parts", async () => {
  const outcomes = { allowed: 0, denied: 0 };
  const property = fc.property(cluster, ({ roles, leased, request }) => {
    const { auth, leases, store } = freshAccess();
    const keys = new KeyAccess("log", { auth, leases, store });
    const password = { passwordHash: new Uint8Array(), noPassword: false };
    auth.addUser({ name: "root", ...password });
    auth.grantRole("root", "root");
    auth.addUser({ name: "user", ...password });
    const held: ModelPermission[] = [];
    roles.forEach((permissions, at) => {
      auth.addRole(`role ${at}`);
      auth.grantRole("user", `role ${at}`);
      for (const { key, end, type } of permissions)
        auth.grantPermission(`role ${at}`, { permType: type, ...spanOf(key, end) });
      for (const { key, rangeEnd, permType } of auth.permissionsOf(`role ${at}`))
        held.push({ key: bytesToLatin1(key), end: bytesToLatin1(rangeEnd), type: permType });
    });
    leased.forEach((attached, at) => {
      leases.grant(leaseIds[at]!, 60);
      for (const key of attached) store.put(putOf(key, "", { lease: leaseIds[at]! }));
    });
    auth.enable();
    const check = (): boolean => {
      try {
        keys.checkTxn({ kind: "user", name: "user", authRevision: auth.revision }, request);
        return true;
      } catch (error) {
        expect(error).toBeInstanceOf(StoreError);
        expect((error as StoreError).detail.code).toBe("PermissionDenied");
        return false;
      }
    };
    const byLease = new Map(leaseIds.map((id) => [id, [...store.keysOf(id)]]));
    const expected = needsOf(request, byLease).every((need) => isAllowed(need, held));
    expect(check()).toBe(expected);
    outcomes[expected ? "allowed" : "denied"]++;
  });
  await fc.assert(property, { numRuns: runs(1_500) });
  expect(Math.min(outcomes.allowed, outcomes.denied)).toBeGreaterThan(runs(100));
});

test("a range that etcd members may refuse by chance does not enter the log, and is permitted if they let it in", () => {
  const { auth, leases, store } = freshAccess();
  const password = { passwordHash: new Uint8Array(), noPassword: false };
  for (const name of ["root", "user"]) auth.addUser({ name, ...password });
  auth.grantRole("root", "root");
  auth.addRole("role");
  auth.grantRole("user", "role");
  const permit = (key: string): void =>
    auth.grantPermission("role", { permType: 2, ...spanOf(key, `${key}\xff`) });
  for (const key of ["a", "c"]) permit(key);
  auth.enable();
  const ask = (place: AccessStage, key: string, end: string) => () =>
    new KeyAccess(place, { auth, leases, store }).checkRange(
      { kind: "user", name: "user", authRevision: auth.revision },
      spanOf(key, end),
    );
  expect(ask("door", "c", "b")).not.toThrow();
  // The whole permission for "a" lies between the end and the key.
  expect(ask("door", "c", "a")).toThrow("PermissionDenied");
  expect(ask("log", "c", "a")).not.toThrow();
  expect(ask("log", "b", "a")).toThrow("PermissionDenied");
});
