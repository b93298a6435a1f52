/** Live copies of a user with few rights, whose token ends. */
import { expect, test } from "vitest";
import { connect, GrpcCode } from "../../../src/client/index.js";
import { startServer } from "../../../src/embedded/testing.js";
import { startProxy } from "../breaking-proxy.js";

test("a copy needs the right to read its prefix alone, and outlives tokens and lost rights", async () => {
  await using server = await startServer();
  const root = server.client({ auth: { user: "root", password: "r" } });
  await root.auth.userAdd("root", { password: "r" });
  await root.auth.userGrantRole("root", "root");
  await root.auth.userAdd("alice", { password: "a" });
  await root.auth.roleAdd("reader");
  await root.auth.userGrantRole("alice", "reader");
  const grant = () => root.auth.roleGrantPermission("reader", "read", "s/", { prefix: true });
  await grant();
  await root.auth.enable();

  using proxy = await startProxy(server.endpoint.replace("http://", ""));
  await using alice = connect({ endpoints: [proxy.endpoint], auth: { user: "alice", password: "a" } });
  await expect(alice.live("secret/")).rejects.toMatchObject({ code: GrpcCode.PermissionDenied });
  const problems: (string | undefined)[] = [];
  await using copy = await alice.live("s/", { onConnectionChange: (error) => problems.push(error?.message) });
  await root.auth.userChangePassword("alice", "a");
  await root.kv.put("s/a", "1");
  await copy.fresh();
  proxy.cut();
  await root.kv.put("s/a", "2");
  await expect.poll(() => copy.get("a")).toBe("2");

  await root.auth.roleRevokePermission("reader", "s/", { prefix: true });
  proxy.cut();
  await expect.poll(() => problems.at(-1)).toBe("etcdserver: permission denied");
  await root.kv.put("s/a", "3");
  expect(copy.get("a")).toBe("2");
  await grant();
  await expect.poll(() => problems.at(-1)).toBeUndefined();
  expect(copy.get("a")).toBe("3");
});
