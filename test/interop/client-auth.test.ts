/** Our client with users, roles and tokens, on every target. */
import { readFileSync } from "node:fs";
import { describe, expect } from "vitest";
import {
  type AuthOptions,
  type AuthProblem,
  connect,
  GrpcCode,
  PermissionType,
  type QuorateClient,
} from "../../src/client/index.js";
import { type Cases, describeCases, type TargetCluster } from "./targets.js";

function open({ endpoints, cluster: { tls } }: TargetCluster, auth?: AuthOptions): QuorateClient {
  if (tls === undefined) return connect({ endpoints, auth });
  const pems = [tls.ca, tls.client.cert, tls.client.key].map((path) => readFileSync(path));
  return connect({ endpoints, auth, tls: { caPem: pems[0], certPem: pems[1], keyPem: pems[2] } });
}

/** Runs `use` while authentication is enabled, with a client of the user root. */
async function withAuthentication(
  cluster: TargetCluster,
  use: (admin: QuorateClient) => Promise<void>,
): Promise<void> {
  await using admin = open(cluster, { user: "root", password: "secret" });
  const { users } = await admin.auth.userList();
  if (!users.includes("root")) {
    await admin.auth.userAdd("root", { password: "secret" });
    await admin.auth.roleAdd("root");
    await admin.auth.userGrantRole("root", "root");
  }
  await admin.auth.enable();
  try {
    await use(admin);
  } finally {
    await admin.auth.disable();
  }
}

async function problemOf(call: Promise<unknown>): Promise<AuthProblem | undefined> {
  return call.then(
    () => undefined,
    (error: { readonly problem?: AuthProblem }) => error.problem,
  );
}

const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString();

const cases: Cases<TargetCluster> = {
  "users, roles and permissions are created, listed and deleted": async (cluster) => {
    await using client = open(cluster);
    const { auth } = client;
    await auth.roleAdd("r");
    await auth.roleGrantPermission("r", "read", "a/", { prefix: true });
    await auth.roleGrantPermission("r", "readwrite", "b");
    const { perm } = await auth.roleGet("r");
    expect(perm.map(({ permType, key, rangeEnd }) => [permType, text(key), text(rangeEnd)])).toEqual([
      [PermissionType.READ, "a/", "a0"],
      [PermissionType.READWRITE, "b", ""],
    ]);
    await auth.userAdd("u", { password: "p" });
    await auth.userAdd("certified", { noPassword: true });
    await auth.userGrantRole("u", "r");
    expect((await auth.userGet("u")).roles).toEqual(["r"]);
    expect((await auth.userList()).users).toEqual(expect.arrayContaining(["certified", "u"]));
    expect(await problemOf(auth.userAdd("u", { password: "p" }))).toBe("user-exists");
    expect(await problemOf(auth.userGrantRole("u", "nothing"))).toBe("role-not-found");
    expect(await problemOf(auth.roleRevokePermission("r", "a/"))).toBe("permission-not-granted");
    await auth.roleRevokePermission("r", "a/", { prefix: true });
    await auth.userRevokeRole("u", "r");
    expect(await problemOf(auth.userRevokeRole("u", "r"))).toBe("role-not-granted");
    await auth.roleDelete("r");
    await auth.userDelete("u");
    await auth.userDelete("certified");
    expect(await problemOf(auth.userGet("u"))).toBe("user-not-found");
    expect((await auth.roleList()).roles).not.toContain("r");
  },
  "a user reads and writes what its roles permit, and nothing else": async (cluster) => {
    await withAuthentication(cluster, async (admin) => {
      await admin.auth.roleAdd("reader");
      await admin.auth.roleGrantPermission("reader", "read", "open/", { prefix: true });
      await admin.auth.userAdd("alice", { password: "wonderland" });
      await admin.auth.userGrantRole("alice", "reader");
      await admin.kv.put("open/a", "1");
      await using alice = open(cluster, { user: "alice", password: "wonderland" });
      expect((await alice.kv.get("open/", { prefix: true })).count).toBe(1n);
      expect(await problemOf(alice.kv.get("closed"))).toBe("permission-denied");
      expect(await problemOf(alice.kv.put("open/a", "2"))).toBe("permission-denied");
      expect(await problemOf(alice.auth.userList())).toBe("permission-denied");
      await using permitted = alice.watch("open/", { prefix: true });
      await permitted.ready();
      await using refused = alice.watch("closed");
      await expect(refused.ready()).rejects.toMatchObject({ code: GrpcCode.PermissionDenied });
      await using stranger = open(cluster, { user: "alice", password: "wrong" });
      expect(await problemOf(stranger.kv.get("open/a"))).toBe("wrong-password");
    });
  },
  "a client whose token is gone gets a new one, for calls, watches and leases": async (cluster) => {
    await withAuthentication(cluster, async (admin) => {
      await using client = open(cluster, { user: "root", password: "secret" });
      await using before = client.watch("renewed/", { prefix: true });
      await before.ready();
      let renewals = 0;
      let onRenewed = (): void => {};
      await using lease = await client.leases.keep(3, {
        onRenewed: () => {
          renewals++;
          onRenewed();
        },
      });
      // Members forget all tokens when authentication is disabled.
      await admin.auth.disable();
      await admin.auth.enable();
      await client.kv.put("renewed/a", "1", { lease: lease.id });
      await using after = client.watch("renewed/", { prefix: true, startRevision: 1 });
      for (const watcher of [before, after]) {
        for await (const { events } of watcher) {
          expect(text(events[0]!.kv.key)).toBe("renewed/a");
          break;
        }
      }
      const known = renewals;
      await new Promise<void>((resolve, reject) => {
        onRenewed = () => void (renewals > known + 1 && resolve());
        lease.lost.addEventListener("abort", () => reject(lease.lost.reason));
      });
    });
  },
};

describe("the TypeScript client and authentication", () => {
  describeCases(
    cases,
    async (cluster) => cluster,
    async () => undefined,
  );
});
