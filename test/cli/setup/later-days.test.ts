/** The commands that change the directory, with real members and without SSH. If this fails, a leaked key keeps working, or a rotation locks clients out. */
import { cpSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { compareSync } from "bcrypt";
import { expect, onTestFinished, test } from "vitest";
import { type ConnectOptions, connect } from "../../../src/client/index.js";
import { run } from "../../support/fakes/fake-host.js";
import { freePortRow } from "../../support/network/ports.js";
import { patienceMs } from "../../support/patience.js";
import { type ClientFiles, SetupCluster, untilReady } from "../../support/processes/setup-cluster.js";
import { forAllTests, tempPathForTest } from "../../support/vitest/fixtures.js";
import { contentsOf } from "./files.js";

const cluster = forAllTests(() => SetupCluster.start(), "stop");

const read = (path: string): string => readFileSync(join(cluster.directory, path), "utf8");
/** The content of the files now, which a later command does not change. */
const pemOf = ({ ca, cert, key }: ClientFiles) => ({
  caPem: readFileSync(ca),
  certPem: readFileSync(cert),
  keyPem: readFileSync(key),
});

function clientOf(tls: ReturnType<typeof pemOf>, auth?: ConnectOptions["auth"]) {
  const client = connect({
    endpoints: cluster.endpoints,
    tls,
    auth,
    timeouts: { callMs: patienceMs, dialMs: patienceMs },
  });
  onTestFinished(() => client.close());
  return client;
}

async function restart(host: string, folder?: string): Promise<void> {
  await cluster.members.get(host)!.kill();
  await untilReady(cluster.startMember(host, { folder }));
}

/** Runs commands in a copy of the directory as it is now. */
async function copyOfDirectory() {
  const temp = await tempPathForTest("stale");
  cpSync(cluster.directory, temp, { recursive: true });
  return async (...args: readonly string[]) => {
    const flags = [`--dir=${temp}`, `--command-timeout=${patienceMs}ms`];
    const before = contentsOf(temp);
    const { error } = await run(["setup", ...args, ...flags], { program: "quorate" });
    expect(contentsOf(temp), "a stale copy stays as it is").toEqual(before);
    return error;
  };
}

test("hosts get only the hash of the root password", () => {
  const password = read("root-password").trim();
  const onHosts = contentsOf(join(cluster.directory, "hosts"));
  expect(Object.values(onHosts).join()).not.toContain(password);
  expect(
    compareSync(
      password,
      readFileSync(join(cluster.folderOf(cluster.hosts[0]!), "root-password"), "utf8").trim(),
    ),
  ).toBe(true);
});

test("a revoked key has no rights with any of its certificates, and neither setup app nor a stale copy revives it", async () => {
  const files = await cluster.addApp("shop");
  const [first, root] = [pemOf(files), clientOf(pemOf(cluster.root))];
  await root.auth.roleAdd("extra");
  await root.auth.userGrantRole("shop", "extra");
  await root.limits.set({ user: "shop" }, { requestsPerSecond: 1_000 });
  // As in a directory of 0.6.0, which has no record of earlier certificates.
  await cluster.setup("renew", "--force");
  rmSync(join(cluster.directory, "serials"), { recursive: true });
  const [renewed, stale] = [pemOf(files), await copyOfDirectory()];

  const { ino } = statSync(dirname(files.key));
  await cluster.setup("revoke", "shop");
  expect(statSync(dirname(files.key)).ino, "the application may have mounted its folder").not.toBe(ino);
  await cluster.addApp("shop");
  for (const command of ["app", "revoke"]) expect(await stale(command, "shop")).toContain("shop was revoked");
  await expect(clientOf(first).kv.put("shop/a", "1")).rejects.toThrow("permission denied");
  await clientOf(pemOf(files)).kv.put("shop/a", "1");
  const user = (await root.auth.userList()).users.find((name) => name.startsWith("shop"))!;
  expect((await root.auth.userGet(user)).roles).toEqual(["extra", "shop"]);
  expect((await root.limits.list()).limits).toMatchObject([
    { limit: { subject: { value: user }, requestsPerSecond: 1_000n } },
  ]);

  await expect(clientOf(renewed).maintenance.status({ endpoint: cluster.endpoints[0]! })).rejects.toThrow(
    /revoked/,
  );
});

test("setup app gives a new key to an application whose user was deleted by hand", async () => {
  const leaked = pemOf(await cluster.addApp("till"));
  await clientOf(pemOf(cluster.root)).auth.userDelete("till");
  await clientOf(pemOf(await cluster.addApp("till"))).kv.put("till/a", "1");
  await expect(clientOf(leaked).kv.put("till/a", "2")).rejects.toThrow(/permission denied|revoked/);
});

test("setup app revives no key of an application whose user, role and folder were all deleted", async () => {
  const [leaked, { auth }] = [pemOf(await cluster.addApp("cart")), clientOf(pemOf(cluster.root))];
  await auth.userDelete("cart");
  await auth.roleDelete("cart");
  rmSync(join(cluster.directory, "apps/cart"), { recursive: true });
  await clientOf(pemOf(await cluster.addApp("cart"))).kv.put("cart/a", "1");
  await expect(clientOf(leaked).kv.put("cart/a", "2")).rejects.toThrow(/permission denied|revoked/);
});

test("setup app revives no key of an application whose user and role were deleted, and renames no user of a prepared role", async () => {
  const { auth } = clientOf(pemOf(cluster.root));
  await auth.roleAdd("web");
  await auth.roleGrantPermission("web", "readwrite", "web/", { prefix: true });
  const leaked = pemOf(await cluster.addApp("web"));
  await auth.userDelete("web");
  await auth.roleDelete("web");
  await clientOf(pemOf(await cluster.addApp("web"))).kv.put("web/a", "1");
  await expect(clientOf(leaked).kv.put("web/a", "2")).rejects.toThrow(/permission denied|revoked/);
});

test("a rotation without the old CA keys waits for each member and for old clients, and then locks all old secrets out", async () => {
  const files = await cluster.addApp("app");
  const [oldApp, oldRoot, oldPassword] = [pemOf(files), pemOf(cluster.root), read("root-password").trim()];
  for (const name of ["ca.key", "peer-ca.key"]) rmSync(join(cluster.directory, name));
  await cluster.setup("rotate");
  const begun = contentsOf(cluster.directory);
  await cluster.setup("rotate");
  expect(contentsOf(cluster.directory)).toEqual(begun);

  const [waiting, updated] = [clientOf(oldApp), clientOf(pemOf(files))];
  await waiting.kv.put("app/a", "1");
  await updated.kv.put("app/a", "2");
  await expect(cluster.setup("rotate", "--continue")).rejects.toThrow(
    /old CA:\n {2}app at 127.0.0.1\nGive them/,
  );
  const [skipped] = cluster.hosts as [string];
  const earlier = join(cluster.directory, "../first-phase");
  cpSync(cluster.folderOf(skipped), earlier, { recursive: true });
  expect(await cluster.setup("rotate", "--continue", "--now")).toContain("second phase");
  await restart(skipped, earlier);
  await expect(cluster.setup("rotate", "--continue")).rejects.toThrow("m1 does not use server.crt");
  await restart(skipped);
  const thief = clientOf({ ...oldRoot, caPem: pemOf(cluster.root).caPem });
  await thief.kv.get("a");
  expect(await cluster.setup("rotate", "--continue")).toContain("last phase");
  await expect(cluster.setup("rotate", "--continue", "--now")).rejects.toThrow(
    "still connected with the old CA",
  );
  for (const host of cluster.hosts) await restart(host);
  expect(await cluster.setup("rotate", "--continue")).toContain("The rotation is complete");

  await updated.kv.put("app/a", "3");
  const root = pemOf(cluster.root);
  await expect(clientOf({ ...oldRoot, caPem: root.caPem }).kv.get("a")).rejects.toThrow(
    /certificate|unknown/,
  );
  const logIn = (password: string) => clientOf(root, { user: "root", password }).kv.get("a");
  await expect(logIn(oldPassword)).rejects.toThrow("authentication failed");
  await logIn(read("root-password").trim());
});

test("a host moves with its member, and a copy of the directory that has missed that adds no host", async () => {
  const [stale, old] = [await copyOfDirectory(), cluster.hosts[2]!];
  const [moved, added] = [`127.0.0.1:${await freePortRow(3)}`, `127.0.0.1:${await freePortRow(3)}`];
  const { cluster: members } = clientOf(pemOf(cluster.root));
  const idOfMoved = async () => (await members.memberList()).members.find(({ name }) => name === "m3")!.ID;
  const id = await idOfMoved();
  await cluster.members.get(old)!.kill();
  const settingsOf = (host: string): string => join(cluster.folderOf(host), "settings.env");
  writeFileSync(
    settingsOf(old),
    readFileSync(settingsOf(old), "utf8").replace("RETENTION=1h", "RETENTION=72h"),
  );
  await cluster.setup("move-host", "m3", moved);
  expect(readFileSync(settingsOf(moved), "utf8")).toContain("RETENTION=72h");
  await untilReady(cluster.startMember(moved, { dataOf: old }));
  expect(await idOfMoved()).toBe(id);
  expect(await stale("add-host", added)).toContain("which this copy of the directory lacks");
});

test("after a mistyped address, the right host is added while the learner of the removed one is still there", async () => {
  const [mistyped, right] = [`127.0.0.1:${await freePortRow(3)}`, `127.0.0.1:${await freePortRow(3)}`];
  // The leader calls the cluster unhealthy for some seconds after a member's start.
  await expect.poll(() => cluster.setup("add-host", mistyped)).toContain("The cluster expects m4");
  await cluster.setup("remove-host", mistyped);
  expect(await cluster.setup("add-host", right)).toContain("quorate setup apply");
  expect(JSON.parse(read("setup.json"))).toMatchObject({
    hosts: expect.arrayContaining([`m5=${right}`]),
    leaving: [`m4=${mistyped}`],
  });
});
