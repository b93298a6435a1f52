/**
 * Real clients at a cluster that runs on the files of `quorate setup`. If this fails, the recommended setup locks one of them out, or a
 * website acts as the administrator who visits it.
 */
import { once } from "node:events";
import { appendFileSync, readFileSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { Etcd3, type IOptions } from "etcd3";
import type { BrowserContext, Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { ClientProgram } from "../../../cluster-test/clients/client-program.js";
import { etcd3Tls } from "../../support/clients/etcd3-tls.js";
import { runToEnd } from "../../support/processes/child-process.js";
import { type ClientFiles, SetupCluster, untilReady } from "../../support/processes/setup-cluster.js";
import { goProgram, pythonDirectory, pythonInterpreter } from "../../support/tools/interop-clients.js";
import { forAllTests } from "../../support/vitest/fixtures.js";
import { longTest } from "../../support/vitest/long-test.js";
import { startAdminBrowser } from "./browser.js";
import { startDatabase } from "./patroni.js";

let app: ClientFiles;

const cluster = forAllTests(() => SetupCluster.write(), "stop");
beforeAll(async () => {
  // At the second member, a browser's certificate gives rights, which no other website may get.
  appendFileSync(join(cluster.folderOf(cluster.hosts[1]!), "settings.env"), "ETCD_JSON_CERT_AUTH=true\n");
  await Promise.all(cluster.hosts.map((host) => untilReady(cluster.startMember(host))));
  app = await cluster.addJsonApp("app", "/service/");
});

const rootPassword = (): string => readFileSync(join(cluster.directory, "root-password"), "utf8").trim();

async function curl(
  { ca, cert, key }: ClientFiles,
  path: string,
  body: object,
  ...options: readonly string[]
): Promise<string> {
  const tls = ["--cacert", ca, "--cert", cert, "--key", key];
  const url = `${cluster.endpoints[0]}/v3/${path}`;
  const { stdout, stderr } = await runToEnd("curl", [
    "-sS",
    "--noproxy",
    "*",
    ...tls,
    ...options,
    url,
    "-d",
    JSON.stringify(body),
  ]);
  return stdout + stderr;
}

async function curlAsRoot(path: string, body: object): Promise<string> {
  const login = await curl(cluster.root, "auth/authenticate", { name: "root", password: rootPassword() });
  return curl(cluster.root, path, body, "-H", `Authorization: ${JSON.parse(login).token}`);
}

function openEtcd3(options: Partial<IOptions> = {}): Etcd3 {
  const client = new Etcd3({ hosts: [...cluster.endpoints], ...etcd3Tls(app), ...options });
  onTestFinished(() => client.close());
  return client;
}

test("curl", async () => {
  await curl(app, "kv/put", { key: btoa("/service/curl"), value: btoa("hello") });
  expect(await curl(app, "kv/range", { key: btoa("/service/curl") })).toContain(btoa("hello"));
  expect(await curl(app, "kv/put", { key: btoa("other") })).toContain("permission denied");
});

test("Go's client", async () => {
  const go = await ClientProgram.start(await goProgram("kv"), []);
  onTestFinished(() => go.stop());
  const tls = { caPem: readFileSync(app.ca), certPem: readFileSync(app.cert), keyPem: readFileSync(app.key) };
  const send = (kind: string, key: string) =>
    go.send({ endpoints: [...cluster.endpoints], tls }, { kind, key, timeoutMs: 60_000, ttlSeconds: 60 });
  expect((await send("put", "/service/go")).statusCode).toBe(200);
  expect((await (await send("put", "other")).toArray()).join("")).toContain("permission denied");
  expect(String(await once(await send("lock", "/service/lock"), "data"))).toContain('"held":true');
});

test("npm's etcd3", async () => {
  const client = openEtcd3();
  const changed = once(await client.watch().key("/service/npm").create(), "put");
  await client.put("/service/npm").value("hello");
  expect(String((await changed)[0].value)).toBe("hello");
  await expect(client.put("other").value("hello")).rejects.toThrow("permission denied");
});

test("Python's aetcd and etcd3gw, and Patroni's election", async () => {
  const env = {
    ...{ QUORATE_COMPAT_ENDPOINTS: cluster.hosts.join(), QUORATE_COMPAT_CA: app.ca },
    ...{ QUORATE_COMPAT_CERT: app.cert, QUORATE_COMPAT_KEY: app.key },
  };
  const { code, stderr } = await runToEnd(
    await pythonInterpreter(),
    ["-B", join(pythonDirectory, "application.py")],
    { env },
  );
  expect(code, stderr).toBe(0);
});

describe("Chromium with root's certificate", () => {
  let browser: BrowserContext;
  beforeAll(async () => {
    browser = await startAdminBrowser(cluster);
  });
  afterAll(() => browser?.close());

  async function visit(url: string): Promise<Page> {
    const page = await browser.newPage();
    onTestFinished(() => page.close());
    await page.goto(url);
    return page;
  }

  test("the dashboard asks for root's password, reaches all members, and admits another user", async () => {
    const page = await visit(`${cluster.endpoints[0]}/dashboard/#members`);
    const logIn = async (user: string, password: string): Promise<void> => {
      await page.getByRole("textbox", { name: "User" }).fill(user);
      await page.getByLabel("Password").fill(password);
      await page.getByRole("button", { name: "Log in" }).click();
      await page.getByRole("button", { name: `Log out ${user}` }).waitFor();
    };
    await logIn("root", rootPassword());
    await page.getByRole("cell", { name: "follower" }).nth(1).waitFor();

    // This page has a WebSocket.
    await page.goto(`${cluster.endpoints[0]}/dashboard/#services`);
    await page.getByText("No services").waitFor();
    await curlAsRoot("kv/put", {
      key: btoa("/services/shop/10.0.0.7:80"),
      value: btoa("10.0.0.7:80"),
    });
    await page.getByRole("row", { name: /shop.*1 instance/ }).waitFor();

    await curlAsRoot("auth/user/add", { name: "ann", password: "pw" });
    await page.getByRole("button", { name: "Log out root" }).click();
    await logIn("ann", "pw");
    await page.goto(`${cluster.endpoints[0]}/dashboard/#keys`);
    await page.getByText("You may read no key.").first().waitFor();
    await page.goto(`${cluster.endpoints[0]}/dashboard/#members`);
    await page.getByRole("cell", { name: "follower" }).nth(1).waitFor();
  });

  test("with --json-cert-auth, the dashboard opens as root, and offers the certificate after a logout", async () => {
    const page = await visit(`${cluster.endpoints[1]}/dashboard/`);
    const switchUser = page.getByRole("button", { name: "Switch from root" });
    // The other members lack the flag, which must not end the session.
    await page.waitForResponse(
      (answer) => answer.url().startsWith(cluster.endpoints[0]!) && answer.status() === 400,
    );
    await switchUser.click();
    await page.getByRole("button", { name: "Use the certificate of root" }).click();
    await switchUser.waitFor();
  });

  test("a page at another port of the same host gains nothing from it", async () => {
    const member = cluster.endpoints[1]!;
    const put = `${member}/v3/kv/put`;
    const site = createServer(({ url }, response) => {
      response.writeHead(url === "/redirect" ? 307 : 200, { location: put, "content-type": "text/html" });
      response.end('<iframe name="frame"></iframe>');
    }).listen(0, "127.0.0.1");
    onTestFinished(() => void site.close());
    await once(site, "listening");
    const page = await visit(`http://127.0.0.1:${(site.address() as AddressInfo).port}/`);

    const key = btoa("foreign");
    const post = `{ method: "POST", credentials: "include", mode: "no-cors", body: '{"key":"${key}"}' }`;
    // As plain text, a field is sent as name=value.
    const form = `<form method="post" enctype="text/plain" target="frame" action="${put}"><input name='{"key":"${key}","value":"YQ=' value='"}'></form>`;
    const attempts = [
      `fetch("${put}", ${post})`,
      `fetch("/redirect", ${post})`,
      `fetch("${member}/metrics", { credentials: "include" })`,
      `fetch("${member}/etcdserverpb.KV/Put", { method: "POST", credentials: "include", headers: { "content-type": "application/grpc" } })`,
      `new WebSocket("${put.replace("http", "ws")}").onopen = ({ target }) => target.send('{"key":"${key}"}')`,
      `document.body.insertAdjacentHTML("beforeend", ${JSON.stringify(form)}); document.forms[0].submit()`,
      `document.body.append(Object.assign(document.createElement("iframe"), { sandbox: "allow-scripts", srcdoc: ${JSON.stringify(`<script>fetch("${put}", ${post})</script>`)} }))`,
      `new Image().src = "${member}/debug/vars"`,
    ];
    // The member logs a refusal only after the handshake, so the browser has shown the certificate.
    const { stderr } = cluster.members.get(cluster.hosts[1]!)!;
    const refusals = () => stderr.lines.filter((line) => line.includes("another website")).length;
    for (const attempt of attempts) {
      const before = refusals();
      await page.evaluate(`${attempt}; undefined`);
      await expect.poll(refusals, { message: attempt }).toBeGreaterThan(before);
    }
    const answer = JSON.parse(await curlAsRoot("kv/range", { key })) as object;
    expect(Object.keys(answer)).toEqual(["header"]);
  });
});

longTest("with a password, a watcher of etcd3 outlives the rebuild of its only member", async () => {
  const host = cluster.hosts[2]!;
  const client = openEtcd3({
    hosts: `https://${host}`,
    auth: { username: "root", password: rootPassword() },
  });
  const watcher = await client.watch().key("rebuilt").create();
  const changed = once(watcher, "put");
  await cluster.members.get(host)!.kill();
  rmSync(join(cluster.directory, `../data-${host.split(":")[1]}`), { recursive: true });
  await untilReady(cluster.startMember(host));
  await curlAsRoot("kv/put", { key: btoa("rebuilt") });
  await changed;
});

longTest(
  "Patroni promotes PostgreSQL's replica when the primary is lost together with a member",
  async () => {
    const slowly = { interval: 1_000 };
    const etcd3 = { hosts: cluster.hosts, protocol: "https", cacert: app.ca, cert: app.cert, key: app.key };
    const start = (name: string) => startDatabase(name, join(cluster.directory, ".."), etcd3);
    const first = await start("first");
    await expect.poll(() => first.sql("select pg_is_in_recovery()"), slowly).toBe("f");
    const second = await start("second");
    await first.sql("create table orders as select 1 as id");
    await expect.poll(() => second.sql("select id from orders"), slowly).toBe("1");
    expect(await second.sql("select pg_is_in_recovery()")).toBe("t");

    await Promise.all([first.crash(), cluster.members.get(cluster.hosts[0]!)!.kill()]);
    await expect.poll(() => second.sql("select pg_is_in_recovery()"), slowly).toBe("f");
    expect(await second.sql("insert into orders values (2)")).toBe("INSERT 0 1");
    expect(await second.sql("select count(*) from orders")).toBe("2");
  },
);
