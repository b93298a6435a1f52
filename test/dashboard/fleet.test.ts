/** Services and reboots in the dashboard. If these fail, an operator misses a sick instance, or cannot tell what holds an update back. */
import type { Page } from "playwright-core";
import { expect, test } from "vitest";
import { RebootLock, Services } from "../../src/client/recipes/index.js";
import { settingsKey } from "../../src/fleet/rules/group.js";
import { serviceFolder } from "../../src/fleet/rules/instances.js";
import { quorumPrefix } from "../../src/fleet/rules/quorum.js";
import { airlockPrefix, groupsPrefix } from "../../src/fleet/rules/semaphore.js";
import { logIn, phone, startWithUsers, useDashboard } from "./browser.js";

const dashboard = useDashboard();

/** A check's output can have markup, and no blank to wrap at. */
const output = `<b>503</b>${"x".repeat(250)}`;
const failing = { check: () => Promise.reject(new Error(output)) };

const row = (page: Page, name: RegExp) => page.getByRole("row", { name });
const button = (page: Page, name: string) => page.getByRole("button", { name, exact: true });

/** The page, its tables and its dialog that are wider than their room. */
function overflowing(page: Page): Promise<string[]> {
  return page.evaluate(`[...document.querySelectorAll("html, .wide, dialog")]
    .filter((part) => part.scrollWidth > part.clientWidth).map((part) => part.tagName)`);
}

test("an instance whose check fails stays listed once, with its host and its reason, in any format and domain", async () => {
  const client = dashboard.server.client();
  const shop = new Services(client, { domain: "example.org" });
  const wiki = new Services(client, { formats: ["grpc"] });
  let isWell = true;
  const checked = { check: async () => isWell || failing.check(), checkIntervalMs: 50 };
  await using all = new AsyncDisposableStack();
  all.use(await shop.register("shop", "10.0.0.1:80", { machine: "a", ...checked }));
  const second = all.use(await shop.register("shop", "10.0.0.2:80", { machine: "b" }));
  all.use(await wiki.register("wiki", "10.0.0.1:81", { machine: "a", ...checked }));
  const page = await dashboard.open("services");
  await row(page, /^shop 2 instances/)
    .getByText("10.0.0.2:80 on b")
    .waitFor();
  await row(page, /^wiki 1 instance/).waitFor();

  isWell = false;
  const sick = row(page, /^shop 1 of 2 healthy 10\.0\.0\.1:80 on \S+ unhealthy for \d/);
  await sick.getByText(output).waitFor();
  await row(page, /^wiki no healthy instance/).waitFor();
  expect(await page.locator("td:first-child").allInnerTexts()).toEqual(["wiki", "shop"]);
  await second.close();
  await row(page, /^shop no healthy instance/).waitFor();
  // The history has the deleted entries of shop.example.org by now.
  await page.reload();
  await page.getByRole("heading", { name: "2 of 2 services without a healthy instance" }).waitFor();
  expect(await overflowing(page)).toEqual([]);
  await page.setViewportSize(phone);
  expect(await overflowing(page)).toEqual([]);
  await page.goto(`${dashboard.server.endpoint}/dashboard/`);
  await page.getByText("Nothing is wrong").waitFor();
});

test("a user who may read one service sees that one, and changes groups without a right to write records", async () => {
  await using server = await startWithUsers();
  const root = server.client({ auth: { user: "root", password: "root's" } });
  for (const prefix of [serviceFolder("shop"), "/skydns/local/skydns/shop/"])
    await root.auth.roleGrantPermission("reader", "read", prefix, { prefix: true });
  await using all = new AsyncDisposableStack();
  for (const name of ["shop", "mail"])
    all.use(await new Services(root).register(name, "10.0.0.1:80", { machine: "a", ...failing }));
  const page = await dashboard.visit(`${server.endpoint}/dashboard/#services`);
  await logIn(page, "ann");
  await page.getByRole("heading", { name: "1 of 1 service without a healthy instance" }).waitFor();
  await page.getByText("you may not read all keys below").waitFor();
  // Another program's entry has no record.
  await root.kv.put("/skydns/local/skydns/shop/x", '{"host":"10.0.0.2","port":80}');
  await row(page, /^shop 1 of 2 healthy.*10\.0\.0\.2:80 stays until/).waitFor();

  await root.auth.roleGrantPermission("reader", "read", airlockPrefix, { prefix: true });
  for (const prefix of [groupsPrefix, quorumPrefix])
    await root.auth.roleGrantPermission("reader", "write", prefix, { prefix: true });
  await page.reload();
  await page.getByRole("link", { name: "Reboots" }).click();
  await button(page, "Add a group…").click();
  await page.getByLabel("Name").fill("web");
  await button(page, "Add").click();
  await page.getByText("1 of 1 slots free").waitFor();
});

test("a machine drains, reboots and does not recover, and the next one waits until a person frees its slot", async () => {
  const client = dashboard.server.client();
  const register = (machine: string, options = {}) =>
    new Services(client).register("api", `${machine}.example.org:80`, { machine, ...options });
  const [a, b] = ["a", "b"].map((machine) => new RebootLock(client, { group: "web", machine }));
  await using first = await register("a");
  await using _second = await register("b");
  const page = await dashboard.open("reboots", phone);
  const recordReads: string[] = [];
  page.on("request", (request) => {
    const { key = "" } = request.url().endsWith("/kv/range") ? request.postDataJSON() : {};
    if (atob(key).includes("/services/")) recordReads.push(key);
  });
  await button(page, "Add a group…").click();
  await page.getByLabel("Name").fill("web");
  await page.getByLabel("Time to drain").fill("3600");
  await button(page, "Add").click();
  await button(page, "Rules…").click();
  await page.getByLabel("Time until a machine is overdue").fill("90");
  await button(page, "Save").click();
  await page.getByRole("dialog").waitFor({ state: "detached" });
  const { kvs } = await client.kv.get(settingsKey("web"));
  expect(JSON.parse(String(kvs[0]!.value))).toMatchObject({ drainMs: 3_600_000, overdueMs: 5_400_000 });
  expect(recordReads).toEqual([]);

  const stop = new AbortController();
  const draining = a!.lock({ signal: stop.signal }).catch(() => {});
  await row(page, /\ba State drains for \d.*its instances leave discovery/).waitFor();
  expect(recordReads).not.toEqual([]);
  const services = await dashboard.open("services");
  await row(services, /^api 1 of 2 healthy a\.example\.org:80 on \S+ draining for \d/).waitFor();
  stop.abort();
  await draining;

  await button(page, "Rules…").click();
  await page.getByLabel("Time to drain").fill("0");
  await button(page, "Save").click();
  await page.getByText("0 s to drain").waitFor();
  await a!.lock();
  await first.close();
  await using _broken = await register("a", failing);
  await a!.unlock();
  expect(await b!.tryLock()).toMatchObject({ mayReboot: false });
  await row(page, /\ba State recovers for \d.*api at a\.example\.org:80 is unhealthy/)
    .getByText(output)
    .waitFor();
  await row(page, /\bb State waits for \d.*not healthy again yet/).waitFor();
  await button(page, "Free…").click();
  const question = page.getByRole("dialog");
  await question.getByText("the same update may break the service there too").waitFor();
  await question.getByText(output).waitFor();
  expect(await overflowing(page)).toEqual([]);
  await button(page, "Free the slot").click();
  await page.getByText("1 of 1 slots free").waitFor();
  await row(page, /\bb State waits for \d.*the service api would have 0 healthy instances/).waitFor();
});
