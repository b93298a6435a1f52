/**
 * What each certificate of `quorate setup` gets at running members. If this fails, an HTTP proxy lends the name in its certificate, Patroni
 * loses its login, or a former host still reaches the members.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { get } from "node:https";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { connect } from "../../src/client/index.js";
import { postJson } from "../support/clients/http-post.js";
import { advised } from "../support/manual/advice.js";
import { patienceMs } from "../support/patience.js";
import { type ClientFiles, SetupCluster } from "../support/processes/setup-cluster.js";
import { forAllTests } from "../support/vitest/fixtures.js";

const cluster = forAllTests(() => SetupCluster.start(), "stop");

type Pem = Readonly<Record<keyof ClientFiles, string>>;

/** The content of the files now, which a later command does not change. */
function pemOf({ ca, cert, key }: ClientFiles): Pem {
  return { ca: readFileSync(ca, "utf8"), cert: readFileSync(cert, "utf8"), key: readFileSync(key, "utf8") };
}

function clientOf({ ca, cert, key }: Pem) {
  const client = connect({
    endpoints: [cluster.endpoints[0]!],
    tls: { caPem: Buffer.from(ca), certPem: Buffer.from(cert), keyPem: Buffer.from(key) },
    timeouts: { callMs: patienceMs, dialMs: patienceMs },
  });
  onTestFinished(() => client.close());
  return client;
}

async function putByJson(pem: Pem, key: string): Promise<string> {
  const { status, body } = await postJson(`${cluster.endpoints[0]}/v3/kv/put`, { key: btoa(key) }, { pem });
  return status === 200 ? "served" : (body as { readonly message: string }).message;
}

/** On a new connection. */
function isAnswered(url: string, pem: Pem): Promise<boolean> {
  return new Promise((resolve) =>
    get(`${url}/version`, { ...pem, agent: false }, (response) =>
      resolve(response.resume().statusCode === 200),
    ).on("error", () => resolve(false)),
  );
}

test("only the certificate that was issued with --json logs a JSON call in, and each logs a gRPC call in", async () => {
  const [root, plain] = [pemOf(cluster.root), await cluster.addApp("shop", "/service/")];
  const before = pemOf(plain);
  const { command } = await advised(
    await putByJson(before, "/service/a"),
    'a certificate of "quorate setup app NAME --json"',
  );
  await cluster.setup(...command.slice(2).map((word) => (word === "NAME" ? "shop" : word)));
  const marked = pemOf(plain);
  expect(marked.key, "an existing application keeps its key").toBe(before.key);
  for (const [pem, heard] of [
    [root, "Log in with root's password"],
    [before, "user name is empty"],
    [marked, "served"],
  ] as const) {
    expect(await putByJson(pem, "/service/a")).toContain(heard);
    await clientOf(pem).kv.put("/service/a", "1");
  }
  expect(await putByJson(marked, "shop/a")).toContain("permission denied");
});

test("a removed host reaches neither port once it is revoked, which needs no restart and never hits a member", async () => {
  const [host, folder] = [cluster.hosts[2]!, cluster.folderOf(cluster.hosts[2]!)];
  const [server, peer] = [
    ["ca", "server"],
    ["peer-ca", "peer"],
  ].map(([ca, pair]) =>
    pemOf({
      ca: join(folder, `${ca}.crt`),
      cert: join(folder, `${pair}.crt`),
      key: join(folder, `${pair}.key`),
    }),
  ) as [Pem, Pem];
  const peerUrl = cluster.endpoints[0]!.replace(/\d+$/, (port) => `${Number(port) + 1}`);
  const reached = () => Promise.all([isAnswered(cluster.endpoints[0]!, server), isAnswered(peerUrl, peer)]);
  await expect(cluster.setup("remove-host", "--revoke", host)).rejects.toThrow("without --revoke");
  await cluster.setup("remove-host", host);
  await expect(cluster.setup("remove-host", "--revoke", host)).rejects.toThrow("m3 is still a member");
  expect(await reached()).toEqual([true, true]);

  const root = clientOf(pemOf(cluster.root));
  const { ID } = (await root.cluster.memberList()).members.find(({ name }) => name === "m3")!;
  await cluster.members.get(host)!.kill();
  // The leader calls the cluster unhealthy for some seconds after its start.
  await expect.poll(() => root.cluster.memberRemove(ID)).toBeDefined();
  const ownSettings = join(cluster.directory, "members.env");
  writeFileSync(ownSettings, "ETCD_PEER_CRL_FILE=/etc/pki/own.crl\n");
  await expect(cluster.setup("remove-host", "--revoke", host)).rejects.toThrow("ETCD_PEER_CRL_FILE");
  writeFileSync(ownSettings, "");
  await cluster.setup("remove-host", "--revoke", host);
  await expect.poll(reached).toEqual([false, false]);
  await root.kv.put("a", "1");
});

test("an application keeps its JSON login, and another gains none, through each command that issues certificates", async () => {
  const [patroni, plain] = [await cluster.addJsonApp("patroni"), await cluster.addApp("plain")];
  for (const command of ["app patroni", "renew --force", "revoke patroni", "rotate"]) {
    await cluster.setup(...command.split(" "));
    // After a rotation, the member first has to reload its CAs.
    await expect.poll(() => putByJson(pemOf(patroni), "patroni/a"), { message: command }).toBe("served");
    expect(await putByJson(pemOf(plain), "plain/a"), command).toContain("--json");
  }
});
