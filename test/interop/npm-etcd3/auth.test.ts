/** The npm package etcd3 with users and passwords. */
import { type Etcd3, Range } from "etcd3";
import { describe, expect } from "vitest";
import { type Cases, describeCases, type TargetCluster } from "../targets.js";
import { close, open } from "./client.js";

const password = "secret";

/** Runs `use` while authentication is on, with a client of the user root. "reader" may read the keys below read/. */
async function withUsers(
  cluster: TargetCluster,
  use: (root: Etcd3, enable: () => Promise<unknown>) => Promise<void>,
): Promise<void> {
  const setup = await open(cluster);
  const root = await open(cluster, { auth: { username: "root", password } });
  const names = ["root", "reader"];
  try {
    for (const name of names) {
      await setup.user(name).create(password);
      await setup.role(name).create();
      await setup.user(name).addRole(name);
    }
    await setup.role("reader").grant({ permission: "Read", range: Range.prefix("read/") });
    // A client with a password can log in only after this.
    const enable = (): Promise<unknown> => setup.auth.authEnable();
    await enable();
    await use(root, enable);
    await root.auth.authDisable();
    for (const name of names) {
      await setup.user(name).delete();
      await setup.role(name).delete();
    }
  } finally {
    await close(root);
    await close(setup);
  }
}

const cases: Cases<TargetCluster> = {
  "a user reads what it may, and writes nothing": async (cluster) => {
    await withUsers(cluster, async (root) => {
      await root.put("read/a").value("1");
      const reader = await open(cluster, { auth: { username: "reader", password } });
      expect(await reader.get("read/a")).toBe("1");
      await expect(reader.get("other")).rejects.toThrow("etcdserver: permission denied");
      await expect(reader.put("read/a").value("2")).rejects.toThrow("etcdserver: permission denied");
      await close(reader);
      const stranger = await open(cluster, { auth: { username: "reader", password: "wrong" } });
      await expect(stranger.get("read/a")).rejects.toThrow("authentication failed");
      await close(stranger);
    });
  },
  "a client whose token is gone gets a new one": async (cluster) => {
    await withUsers(cluster, async (root, enable) => {
      await root.put("a").value("1");
      await root.auth.authDisable();
      await enable();
      expect(await root.get("a")).toBe("1");
    });
  },
};

describe("npm etcd3: users", () => {
  describeCases(
    cases,
    async (cluster) => cluster,
    async () => undefined,
  );
});
