/** Tokens that become too old with every change of users and roles (JWT), against a real etcd. */
import { randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { connect } from "../../src/client/index.js";
import { tempPathForSuite } from "../support/vitest/fixtures.js";
import { etcdVersion, type RealEtcd, startEtcd } from "./real-etcd.js";

const reason = etcdVersion === undefined ? " (skipped: no etcd here)" : "";

describe.skipIf(etcdVersion === undefined)(`JSON web tokens${reason}`, () => {
  const directory = tempPathForSuite("jwt");
  let etcd: RealEtcd;
  beforeAll(async () => {
    const key = join(directory, "key");
    writeFileSync(key, randomBytes(32));
    etcd = await startEtcd([`--auth-token=jwt,sign-method=HS256,priv-key=${key},ttl=5m`]);
  });
  afterAll(() => etcd.stop());

  test("calls, watches and leases go on after each change of the users", async () => {
    await using admin = connect({ endpoints: [etcd.endpoint], auth: { user: "root", password: "secret" } });
    await admin.auth.userAdd("root", { password: "secret" });
    await admin.auth.roleAdd("root");
    await admin.auth.userGrantRole("root", "root");
    await admin.auth.enable();
    await using client = connect({ endpoints: [etcd.endpoint], auth: { user: "root", password: "secret" } });
    await using lease = await client.leases.keep(60);
    for (const name of ["a", "b", "c"]) {
      await admin.auth.userAdd(name, { password: name });
      await client.kv.put(name, name, { lease: lease.id });
      await using watcher = client.watch(name);
      await admin.auth.userDelete(name);
      await using second = client.watch(name);
      await Promise.all([watcher.ready(), second.ready()]);
    }
    await admin.auth.roleAdd("other");
    const { promise: again, resolve: renewed } = Promise.withResolvers<unknown>();
    await lease.stop();
    await using kept = client.leases.keepAlive(lease.id, { onRenewed: renewed });
    await again;
    expect(kept.lost.aborted).toBe(false);
  });
});
