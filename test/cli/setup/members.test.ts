/** Real members run on the files of `quorate setup`. If this fails, its cluster does not form, or an application cannot use it. */
import { readFileSync } from "node:fs";
import { hostname } from "node:os";
import { expect, onTestFinished, test } from "vitest";
import { connect, PermissionType, type QuorateClient } from "../../../src/client/index.js";
import { Election, Mutex, openSession, RebootLock, Services } from "../../../src/client/recipes/index.js";
import { instanceKey } from "../../../src/fleet/rules/instances.js";
import { airlockPrefix } from "../../../src/fleet/rules/semaphore.js";
import { freePortRow } from "../../support/network/ports.js";
import { patienceMs } from "../../support/patience.js";
import { type ClientFiles, readVariables, SetupCluster } from "../../support/processes/setup-cluster.js";
import { forAllTests } from "../../support/vitest/fixtures.js";
import { contentsOf, daysAgo } from "./files.js";

function clientOf({ ca, cert, key }: ClientFiles, endpoints: readonly string[]) {
  const tls = { caPem: readFileSync(ca), certPem: readFileSync(cert), keyPem: readFileSync(key) };
  const client = connect({ endpoints, tls, timeouts: { callMs: patienceMs, dialMs: patienceMs } });
  onTestFinished(() => client.close());
  return client;
}

/** The names of the voters, and "learner" for each other member. */
async function voters(of: SetupCluster, host: string): Promise<readonly string[]> {
  const { members } = await clientOf(of.root, [host]).cluster.memberList();
  return members.map(({ name, isLearner }) => (isLearner ? "learner" : name)).sort();
}

const newHost = async (): Promise<string> => `127.0.0.1:${await freePortRow(3)}`;

const cluster = forAllTests(
  () => SetupCluster.start({ addresses: ["127.0.0.1", "127.0.0.2", "localhost"] }),
  "stop",
);

test("locks, elections and services work with the rights of an application, and no other keys do", async () => {
  const [shop] = [await cluster.addApp("shop"), await cluster.addApp("shop2")];
  const client = clientOf(shop, cluster.endpoints);
  await using session = await openSession(client, { ttlSeconds: 600 });
  await (await new Mutex(session, "shop/lock").lock()).unlock();
  const election = new Election(client, "shop/leader");
  await election.campaign(session, "me");
  const services = new Services(client);
  await using _entry = await services.register("shop", "10.0.0.7:8080", { ttlSeconds: 600 });
  expect(await services.resolve("shop")).toMatchObject([{ address: "10.0.0.7:8080" }]);
  for await (const instances of services.watch("shop")) if (instances.length === 1) break;

  for (const key of ["shop", "shop2/", "/skydns/local/skydns/shop2", "/skydns/", ""])
    await expect(client.kv.get(key, { prefix: true }), key).rejects.toThrow("permission denied");
  await expect(services.register("shop2", "10.0.0.7:8080")).rejects.toThrow("permission denied");
});

/** Runs `setup app`, and connects as that application. */
async function app(name: string, ...flags: readonly string[]) {
  await cluster.setup("app", name, ...flags);
  return clientOf(cluster.filesOfApp(name), cluster.endpoints);
}

/** Registers an instance whose check fails, which only its record shows. A missing right is a warning. */
async function expectListedWhileUnhealthy(client: QuorateClient, service: string): Promise<void> {
  const services = new Services(client, service.includes("/") ? { formats: ["grpc"] } : {});
  const warnings: Error[] = [];
  await using _entry = await services.register(service, "10.0.0.7:8080", {
    ttlSeconds: 600,
    check: () => Promise.reject(new Error("sick")),
    onWarning: (warning) => warnings.push(warning),
  });
  await expect
    .poll(async () => (warnings.length > 0 ? warnings : await services.list(service)))
    .toMatchObject([{ name: service, unavailable: [{ state: "unhealthy" }] }]);
  expect(warnings).toEqual([]);
}

test.each([
  ["own", [], "own"],
  ["booting", ["--reboots"], "booting"],
  ["by-prefix", ["--prefix=cart/"], "cart"],
  ["by-name", ["--registers=pay.cart", "--registers=other"], "pay.cart"],
  ["team", ["--prefix=teams/"], "teams/a"],
  ["slash", ["--registers=crews/a"], "crews/a"],
])("the application %s with %j shows the health of %s", async (name, flags, service) => {
  await expectListedWhileUnhealthy(await app(name, ...flags), service);
});

test("an application that only reads and resolves can write nothing, also after later runs", async () => {
  const services = new Services(await app("api"));
  await using _entry = await services.register("api", "10.0.0.7:8080", { ttlSeconds: 600 });
  await app("gateway", "--resolves=api", "--read=config/");
  const client = await app("gateway");
  expect(await new Services(client).resolve("api")).toMatchObject([{ address: "10.0.0.7:8080" }]);
  expect(await new Services(client).list("api")).toMatchObject([{ instances: [{ hostName: hostname() }] }]);
  await client.kv.get("config/", { prefix: true });
  await expect(new Services(client).resolve("api2")).rejects.toThrow("permission denied");
  const { perm } = await clientOf(cluster.root, cluster.endpoints).auth.roleGet("gateway");
  expect(perm.filter(({ permType }) => permType !== PermissionType.READ)).toEqual([]);
});

test("an application that reboots takes and frees a slot, and cannot forge the health of another service", async () => {
  const client = await app("updater", "--reboots");
  const lock = new RebootLock(client, { machine: "host1" });
  await lock.lock();
  expect(await lock.unlock()).toEqual([{ group: "default", awaited: [] }]);
  await expect(client.kv.put(instanceKey("api", "host2", "a:1"), "{}")).rejects.toThrow("permission denied");
});

test.each([
  ["old", "old"],
  ["older", "stock"],
])(
  "a run without options lets %s show the health of %s, whatever was added to its role, and later runs add more",
  async (name, service) => {
    const { auth } = clientOf(cluster.root, cluster.endpoints);
    const client = await app(name, `--prefix=${service}/`);
    // An earlier release has granted none of these.
    for (const { key, rangeEnd } of (await auth.roleGet(name)).perm)
      if (Buffer.from(key).includes(airlockPrefix)) await auth.roleRevokePermission(name, key, { rangeEnd });
    await auth.roleGrantPermission(name, "read", "/skydns/local/skydns/", { prefix: true });
    await auth.roleGrantPermission(name, "readwrite", "/shared/", { prefix: true });
    await auth.userAdd(`${name}-colleague`, { noPassword: true });
    await auth.userGrantRole(`${name}-colleague`, name);
    await app(name);
    await expectListedWhileUnhealthy(client, service);

    await expect(app(name, "--resolves=mail")).rejects.toThrow("-colleague too");
    await auth.userDelete(`${name}-colleague`);
    await app(name, "--resolves=mail", `--read=${service}/`);
    expect(await new Services(client).resolve("mail")).toEqual([]);
    await client.kv.put(`${service}/a`, "1");
  },
);

test("an application with the name of a member gives that member's certificate no rights", async () => {
  await cluster.addApp("m1");
  const folder = cluster.folderOf(cluster.hosts[0]!);
  const member = { ca: cluster.root.ca, cert: `${folder}/server.crt`, key: `${folder}/server.key` };
  await expect(clientOf(member, cluster.endpoints).kv.get("m1/a")).rejects.toThrow("permission denied");
});

test("a second run for an application changes nothing, and one with another prefix must list the first too", async () => {
  const { auth } = clientOf(cluster.root, cluster.endpoints);
  const state = async () => [(await auth.status()).authRevision, contentsOf(cluster.directory)];
  expect(await cluster.setup("app", "db", "--prefix=/service/")).toContain("--registers=SERVICE");
  const before = await state();
  expect(await cluster.setup("app", "db", "--prefix=/service/")).toContain("Nothing has changed");
  await expect(cluster.addApp("db", "/other/")).rejects.toThrow('other permissions, for "/service/"');
  expect(await state()).toEqual(before);
  const client = clientOf(await cluster.addApp("db", "/service/", "web"), cluster.endpoints);
  await client.kv.put("/service/a", "1");
  expect(await new Services(client).resolve("web")).toEqual([]);
});

test("no certificate is issued for an existing user with other roles, and an interrupted run is completed", async () => {
  const { auth } = clientOf(cluster.root, cluster.endpoints);
  await auth.userAdd("alice", { noPassword: true });
  await auth.userGrantRole("alice", "root");
  await expect(cluster.addApp("alice")).rejects.toThrow("the user alice has other roles: root");
  expect(Object.keys(contentsOf(cluster.directory)).join()).not.toContain("alice");

  await auth.roleAdd("shared");
  await auth.userGrantRole("alice", "shared");
  await expect(cluster.addApp("shared")).rejects.toThrow("its new rights to alice too");
  await auth.roleAdd("reader");
  await auth.roleGrantPermission("reader", "read", "reader/", { prefix: true });
  await expect(cluster.addApp("reader")).rejects.toThrow('other permissions, for "reader/"');

  await auth.roleAdd("half");
  await auth.roleGrantPermission("half", "readwrite", "half/", { prefix: true });
  await clientOf(await cluster.addApp("half"), cluster.endpoints).kv.put("half/a", "1");
});

test("a host that is down is replaced, a second run changes nothing, and a change that the cluster refuses writes nothing", async () => {
  const [first, old] = cluster.hosts as [string, string];
  const added = await newHost();
  await cluster.members.get(old)!.kill();
  const replace = () => cluster.setup("replace-host", old, added);
  // On a slow host, the leader may call the cluster unhealthy for longer than the command waits.
  await expect.poll(replace).toContain(`hosts/${added.replace(":", "_")} . | ssh root@127.0.0.1 `);
  const before = contentsOf(cluster.directory);
  expect(await replace()).toContain("The cluster expects m4");
  await expect(cluster.setup("replace-host", "m3", await newHost())).rejects.toThrow(
    /learner|quorum|unhealthy/,
  );
  expect(contentsOf(cluster.directory)).toEqual(before);

  cluster.startMember(added);
  await expect.poll(() => voters(cluster, first)).toEqual(["m1", "m3", "m4"]);
  expect(readVariables(`${cluster.folderOf(first)}/settings.env`).ETCD_INITIAL_CLUSTER).toMatch(
    /^m1=[^,]*,m4=[^,]*,m3=[^,]*$/,
  );
  for (const file of ["admin.env", "apps/shop/client.env"])
    expect(readFileSync(`${cluster.directory}/${file}`, "utf8")).toContain(
      `https://${first},https://${added},`,
    );
  expect(
    Object.keys(before).filter((path) => path.includes("127.0.0.2") && path.endsWith(".key"))[0],
  ).toMatch(/^replaced\//);
});

test("members whose certificates and CAs have expired serve after a renewal without a restart, and a host can be added", async () => {
  await using expired = await daysAgo(3_700, () =>
    SetupCluster.write({ addresses: ["127.0.0.1", "127.0.0.1"] }),
  );
  const members = expired.hosts.map((host) => expired.startMember(host));
  for (const member of members) await member.stderr.waitFor("a refusal", (line) => /has expired/.test(line));
  await expect(expired.addApp("app")).rejects.toThrow('has expired; run "quorate setup renew"');
  await expired.setup("renew");
  await clientOf(await expired.addApp("app"), expired.endpoints).kv.put("app/a", "1");

  const added = await newHost();
  await expect.poll(() => expired.setup("add-host", added)).toContain("quorate member scale 3");
  expired.startMember(added);
  await expect.poll(() => voters(expired, added)).toEqual(["m1", "m2", "m3"]);
});
