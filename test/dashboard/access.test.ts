import { expect, test } from "vitest";
import { startNginx } from "../../cluster-test/scenarios/never-worse/nginx.js";
import { startCluster } from "../../src/embedded/testing.js";
import { findProgram } from "../support/processes/server-binary.js";
import { isLeftOut } from "../support/vitest/leave-out.js";
import { logIn, startWithUsers, useDashboard } from "./browser.js";

const dashboard = useDashboard({ dashboard: "read-only" });

test("a read-only dashboard offers no changes", async () => {
  const client = dashboard.server.client();
  await client.kv.put("a", "1");
  const page = await dashboard.open("keys");
  await page.getByRole("button", { name: "a", exact: true }).click();
  const value = page.getByRole("textbox", { name: "Value", exact: true });
  expect(await value.getAttribute("readonly")).not.toBeNull();
  expect(await page.getByRole("button", { name: /New key|Delete|Rename/ }).count()).toBe(0);

  await client.leases.grant(600);
  await client.auth.roleAdd("reader");
  await client.auth.userAdd("ann", { password: "pw" });
  await client.limits.set({ user: "ann" }, { keys: 1 });
  await client.kv.put("com.coreos.airlock/groups/default/v1/semaphore", '{"total_slots":1,"holders":["m"]}');
  for (const [id, shown] of [
    ["operations", "changes can still be read"],
    ["members", "leader"],
    ["leases", "of 10 min"],
    ["users", "user ann"],
    ["reboots", "0 of 1 slots free"],
  ] as const) {
    await page.goto(`${dashboard.server.endpoint}/dashboard/#${id}`);
    await page.getByText(shown).first().waitFor();
    // Buttons that lead to a change end like this.
    expect(await page.getByRole("button", { name: /…$|^Add$|^Defragment$/ }).allTextContents()).toEqual([]);
  }
});

test("other sites can neither frame the page nor run scripts in it", async () => {
  const { headers } = await fetch(`${dashboard.server.endpoint}/dashboard/`);
  // `curl -I` and programs that watch a page ask so.
  const head = await fetch(`${dashboard.server.endpoint}/dashboard/`, { method: "HEAD" });
  expect([head.status, await head.text()]).toEqual([200, ""]);
  expect(headers.get("x-frame-options")).toBe("DENY");
  const policy = headers.get("content-security-policy");
  expect(policy).toMatch(/^default-src 'none'; script-src 'self'; style-src 'self';/);
  expect(policy).toContain("frame-ancestors 'none'");
  const { endpoint } = dashboard.server;
  expect(policy).toContain(`connect-src 'self' ${endpoint} ${endpoint.replace("http", "ws")};`);
});

test("the page loads fast on a slow line: its files are compressed", async () => {
  const size = async (encoding: string): Promise<number> => {
    const headers = { "accept-encoding": encoding };
    const response = await fetch(`${dashboard.server.endpoint}/dashboard/app.js`, { headers });
    expect(response.headers.get("content-encoding")).toBe(encoding === "gzip" ? "gzip" : null);
    const script = await response.text();
    expect(script).toContain("quorate");
    // With these, the services would bring the protobuf codecs of all their messages.
    expect(script.match(/requestType:[\w$]+,requestStream/)).toBeNull();
    return Number(response.headers.get("content-length"));
  };
  expect(await size("gzip")).toBeLessThan(0.5 * (await size("identity")));
});

test("another site cannot act through a member with a dashboard", async () => {
  const { endpoint } = dashboard.server;
  const put = (origin: string) =>
    fetch(`${endpoint}/v3/kv/put`, {
      method: "POST",
      headers: { origin },
      body: '{"key":"YQ==","value":"YQ=="}',
    });
  for (const foreign of ["http://evil.example", "null", endpoint.replace("http:", "https:")])
    expect((await put(foreign)).status).toBe(403);
  expect((await put(endpoint)).status).toBe(200);
});

test("a member that is down is named, with what to do", async () => {
  await using cluster = await startCluster({ flags: { enableDashboard: true } });
  const [first, second, third] = cluster.members;
  // The page may talk to the members that have told their addresses before it is loaded.
  const client = first!.client();
  const known = async () =>
    (await client.cluster.memberList()).members.map(({ clientURLs }) => clientURLs.length);
  await expect.poll(known).toEqual([1, 1, 1]);
  await second!.kill();
  const page = await dashboard.visit(`${first!.endpoint}/dashboard/`);
  await page
    .getByRole("alert")
    .filter({ hasText: `${second!.name} does not answer` })
    .waitFor();
  await page.getByRole("alert").filter({ hasText: "No further member may fail" }).waitFor();
  // Without a majority, the members that are left still say how they are.
  await third!.kill();
  await page.getByRole("alert").filter({ hasText: "No leader answers: writes wait" }).waitFor();
  await page.getByRole("cell", { name: "no answer" }).nth(1).waitFor();
});

test("with users, the page begins with the login; a reload stays logged in, and no password is stored", async () => {
  await using server = await startWithUsers();
  const page = await dashboard.visit(`${server.endpoint}/dashboard/#keys`);
  await page.getByRole("heading", { name: "Log in" }).waitFor();
  expect(await page.getByText("user name is empty").count()).toBe(0);
  await logIn(page, "ann", "wrong");
  await page.getByRole("alert").filter({ hasText: "authentication failed" }).waitFor();
  await logIn(page, "ann", "ann's");
  await page.getByText("keys that you may not read").waitFor();
  // What the user may read is one click away.
  await page.getByRole("button", { name: "public/…" }).click();
  await page.getByRole("button", { name: "public/a" }).click();
  await page.getByRole("heading", { name: "public/a" }).waitFor();

  await page.reload();
  await page.getByRole("button", { name: "Log out ann" }).waitFor();
  const stored = await page.evaluate<string>(
    "JSON.stringify([{ ...sessionStorage }, { ...localStorage }, document.cookie])",
  );
  expect(stored).toContain("ann");
  expect(stored).not.toContain("ann's");
  await page.getByRole("button", { name: "Log out ann" }).click();
  await page.getByRole("heading", { name: "Log in" }).waitFor();
  await page.reload();
  await page.getByRole("heading", { name: "Log in" }).waitFor();
});

test("a WebSocket of the page has its token, so services appear for a user too", async () => {
  await using server = await startWithUsers();
  const page = await dashboard.visit(`${server.endpoint}/dashboard/#services`);
  await logIn(page, "root", "root's");
  await page.getByText("No services").waitFor();
  const client = server.client({ auth: { user: "root", password: "root's" } });
  await client.kv.put("/services/shop/10.0.0.7:80", "10.0.0.7:80");
  await page.getByRole("row", { name: /shop.*1 instance/ }).waitFor();
  await client.kv.delete("/services/shop/10.0.0.7:80");
  await page.getByRole("row", { name: /shop.*no instances/ }).waitFor();
});

test("a logout leaves nothing of its user in the page, and says what becomes of the token", async () => {
  await using server = await startWithUsers();
  const root = server.client({ auth: { user: "root", password: "root's" } });
  await root.kv.put("secret/a", "1");
  const page = await dashboard.visit(`${server.endpoint}/dashboard/#keys/secret/a`);
  await logIn(page, "root");
  const value = page.getByRole("textbox", { name: "Value", exact: true });
  await value.fill("secret edit");
  await page.getByText("Not saved").waitFor();
  await page.getByRole("searchbox").fill("secret");
  await page.goto(`${server.endpoint}/dashboard/#keys/secret/b`);
  await page.getByRole("button", { name: "Log out root" }).click();
  await page.getByRole("button", { name: "Discard and log out" }).click();
  await page.getByText(/has forgotten your token.*--auth-token-ttl/).waitFor();
  expect(page.url()).toMatch(/#keys$/);
  await page.goBack();
  await expect.poll(() => page.url()).toMatch(/#keys$/);
  expect(await page.evaluate("JSON.stringify([{ ...sessionStorage }, { ...localStorage }])")).not.toMatch(
    /root|secret/,
  );
  await logIn(page, "ann");
  await page.getByRole("button", { name: "public/" }).first().waitFor();
  expect(await page.getByRole("searchbox").inputValue()).not.toContain("secret");
  expect(await page.content()).not.toContain("secret");

  await page.getByRole("button", { name: "Log out ann" }).click();
  await logIn(page, "root");
  await page.getByRole("button", { name: "Log out root" }).waitFor();
  await page.goto(`${server.endpoint}/dashboard/#keys/secret/a`);
  expect(await value.inputValue()).toBe("1");
});

test("a token that expires is renewed with the password, and after a reload the page asks for that", async () => {
  await using server = await startWithUsers({ authTokenTtl: 1 });
  const page = await dashboard.visit(`${server.endpoint}/dashboard/#leases`);
  await logIn(page, "root");
  await page.getByText("There are no leases").waitFor();
  // The page asks less often than its token lasts.
  await page.waitForResponse((response) => response.status() === 401);
  await server.client({ auth: { user: "root", password: "root's" } }).leases.grant(600);
  await page.getByRole("heading", { name: "1 lease" }).waitFor();
  expect(await page.getByRole("alert").count()).toBe(0);
  await page.reload();
  await page.getByText("Your session has ended").waitFor();
  await page.keyboard.type("root's\n");
  await page.getByRole("heading", { name: "1 lease" }).waitFor();
});

test("a watch gets a new token, and its session ends when the password has changed", async () => {
  await using server = await startWithUsers();
  const root = server.client({ auth: { user: "root", password: "root's" } });
  const page = await dashboard.visit(`${server.endpoint}/dashboard/#watch`);
  await logIn(page, "ann");
  await page.getByRole("searchbox").fill("public/");
  const seen = (key: string) => page.getByRole("cell", { name: key, exact: true });
  await expect.poll(() => root.kv.put("public/a", "2").then(() => seen("public/a").count())).not.toBe(0);
  // Each change of a password ends the user's tokens.
  await root.auth.userChangePassword("ann", "ann's");
  await root.kv.put("public/b", "1");
  await seen("public/b").waitFor();
  await root.auth.userChangePassword("ann", "another");
  await page.getByText("Your session has ended").waitFor();
  expect(await page.evaluate("JSON.stringify({ ...sessionStorage })")).not.toContain("token");
});

test("a user with one prefix gets no button that cannot work, and reads why", async () => {
  await using server = await startWithUsers();
  const root = server.client({ auth: { user: "root", password: "root's" } });
  const { ID } = await root.leases.grant(600);
  await root.kv.put(`public/lock/${ID.toString(16)}`, "", { lease: ID });
  const page = await dashboard.visit(`${server.endpoint}/dashboard/`);
  await logIn(page, "ann");
  await page.getByText("All members answer").waitFor();
  const check = async (id: string, reason: string): Promise<void> => {
    await page.goto(`${server.endpoint}/dashboard/#${id}`);
    await page
      .getByRole("status")
      .filter({ hasText: reason })
      .getByText("You are logged in as ann.")
      .waitFor();
    await page.getByText("Loading…").waitFor({ state: "detached" });
    expect(await page.innerText("main")).not.toMatch(/rpc error|etcdserver|denied/i);
    expect(
      await page.getByRole("button", { name: /…$|^Add$|^Defragment$|backup/ }).allTextContents(),
    ).toEqual([]);
  };
  await check("members", "role root may add, change or remove members");
  await check("slow", "role root may see the slow requests");
  await check("operations", "role root may back up");
  await check("leases", "may write all keys of a lease may revoke it");
  await check("locks", "may write the keys of a lock may release it");
  await check("services", "you may not read all keys below /skydns/ and /services/");
  await check("reboots", "may read com.coreos.airlock/");
  await check("space", "You may read public/.");
  await page.getByRole("link", { name: "public/" }).click();
  await page.getByRole("cell", { name: "public/a" }).waitFor();

  await root.kv.put("secret", "", { lease: (await root.leases.grant(600)).ID });
  await check("leases", "may read the keys of all leases may list the leases");
  await check("locks", "Locks are found by their leases");
});

test("a session that has ended asks for the password alone, and without users there is no login", async () => {
  await using server = await startWithUsers();
  const page = await dashboard.visit(`${server.endpoint}/dashboard/#leases`);
  await logIn(page, "root", "root's");
  await page.getByText("There are no leases").waitFor();
  // As after a restart of the member, which forgets its tokens.
  await page.evaluate(`for (const [place, session] of Object.entries(sessionStorage))
    sessionStorage.setItem(place, session.replace(/"token":"[^"]*"/, '"token":"abcdefghijklmnop.1"'))`);
  await page.reload();
  await page.getByText("Your session has ended").waitFor();
  expect(await page.getByRole("textbox", { name: "User" }).inputValue()).toBe("root");
  await logIn(page, "root", "root's");
  await page.getByText("There are no leases").waitFor();

  await page.goto(`${server.endpoint}/dashboard/#users`);
  await page.getByRole("button", { name: "Disable authentication…" }).click();
  await page
    .getByRole("dialog")
    .getByText("Whoever reaches a member may then read and change everything")
    .waitFor();
  await page.getByRole("dialog").getByRole("button", { name: "Disable" }).click();
  await page.getByText("Authentication is off: whoever").waitFor();
  expect(await page.getByRole("button", { name: /Log (in|out)/ }).count()).toBe(0);
});

test.skipIf(isLeftOut(findProgram("nginx") ? undefined : "nginx is not in PATH"))(
  "the page's WebSocket works behind nginx, whose $host has no port",
  async () => {
    const access = { endpoints: [new URL(dashboard.server.endpoint).host] };
    const headers = ["Host $host", "Upgrade $http_upgrade", "Connection $http_connection"];
    const directives = headers.map((header) => `proxy_set_header ${header};`).join(" ");
    await using nginx = await startNginx({ grpc: access, json: access }, directives);
    const page = await dashboard.visit(`http://${nginx.endpoints.json}/dashboard/#services`);
    await page.getByText("No services").waitFor();
    await dashboard.server.client().kv.put("/services/shop/10.0.0.7:80", "10.0.0.7:80");
    await page.getByRole("row", { name: /shop.*1 instance/ }).waitFor();
  },
);
