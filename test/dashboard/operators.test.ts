/** What operators change in the dashboard. If these fail, somebody destroys data without a question, or cannot repair a cluster. */
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { expect, test } from "vitest";
import { failpoints } from "../../src/base/etcd/failpoint.js";
import { Services } from "../../src/client/recipes/index.js";
import { noticedMs } from "../../src/core/apply/request-times.js";
import { startCluster } from "../../src/embedded/testing.js";
import { tempPathForSuite } from "../support/vitest/fixtures.js";
import { phone, useDashboard } from "./browser.js";

const folder = tempPathForSuite("operators");
const dashboard = useDashboard({ enableDashboard: true, bcryptCost: 4, auditLog: join(folder, "audit.log") });

test("a member is added with the settings to start it, and removed after a question", async () => {
  const client = dashboard.server.client();
  const page = await dashboard.open("members");
  await page.getByLabel("Name").fill("m2");
  await page.getByLabel("Peer URL").fill("10.0.0.4:2380");
  await page.getByRole("button", { name: "Add", exact: true }).click();
  await page.getByText("first path segment in URL cannot contain colon").waitFor();
  await page.getByLabel("Peer URL").fill("http://127.0.0.1:1");
  await page.getByRole("button", { name: "Add", exact: true }).click();
  const settings = await page.getByText("ETCD_INITIAL_CLUSTER=").textContent();
  expect(settings).toMatch(/^ETCD_NAME="m2"$/m);
  const cluster = /^ETCD_INITIAL_CLUSTER="(.*)"$/m.exec(settings!)![1]!.split(",");
  expect(cluster.sort()).toEqual(["m2=http://127.0.0.1:1", "test=http://127.0.0.1:2380"]);
  const added = (await client.cluster.memberList()).members.find(({ isLearner }) => isLearner)!;
  const row = page.getByRole("row", { name: added.ID.toString(16) });
  await row.getByRole("button", { name: "Remove…" }).click();
  const question = page.getByRole("dialog");
  await question.getByText("Its copy of the data is lost").waitFor();
  await question.getByRole("button", { name: "Keep it" }).click();
  expect((await client.cluster.memberList()).members).toHaveLength(2);
  await row.getByRole("button", { name: "Remove…" }).click();
  await question.getByRole("button", { name: /^Remove/ }).click();
  await row.waitFor({ state: "detached" });
  expect((await client.cluster.memberList()).members).toHaveLength(1);
});

test("a member is rebuilt from the others", async () => {
  await using cluster = await startCluster({ flags: { enableDashboard: true } });
  const [first, second] = cluster.members;
  const client = first!.client();
  const ids = async () => (await client.cluster.memberList()).members.map(({ ID }) => ID);
  const before = await ids();
  const page = await dashboard.visit(`${first!.endpoint}/dashboard/#members`);
  await page.getByRole("row", { name: second!.name }).getByRole("button", { name: "Repair…" }).click();
  const question = page.getByRole("dialog");
  await question.getByText("Its own data are discarded").waitFor();
  await question.getByRole("button", { name: "Discard its data and rebuild" }).click();
  await question.waitFor({ state: "detached" });
  expect((await ids()).filter((id) => before.includes(id))).toHaveLength(2);
});

test("a role that is taken away names the users who lose it", async () => {
  const client = dashboard.server.client();
  await client.auth.roleAdd("reader");
  await client.auth.roleGrantPermission("reader", "read", "public/", { prefix: true });
  const page = await dashboard.open("users", phone);
  await page.getByRole("button", { name: "Add…" }).first().click();
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("Name").fill("ann");
  await dialog.getByLabel("Password").fill("secret");
  await dialog.getByLabel("reader").check();
  await dialog.getByRole("button", { name: "Add", exact: true }).click();
  await page.getByRole("cell", { name: "ann" }).waitFor();
  expect((await client.auth.userGet("ann")).roles).toEqual(["reader"]);
  await page.getByRole("row", { name: "public/…" }).getByRole("button", { name: "Delete…" }).click();
  await dialog.getByText("1 user (ann)").waitFor();
  await dialog.getByRole("button", { name: "Delete reader" }).click();
  await page.getByText("There are no roles").waitFor();
  expect((await client.auth.userGet("ann")).roles).toEqual([]);
});

test("the audit log says who changed a key, and the slow requests are listed", async () => {
  const client = dashboard.server.client();
  await client.kv.put("config/<b>a</b>", "1");
  // Slow on the fastest machine too.
  failpoints.beforeApplyOneEntryNormal = (onSleep) => {
    onSleep?.(delay(2 * noticedMs));
    return undefined;
  };
  await client.kv.put("load/1", "1");
  failpoints.beforeApplyOneEntryNormal = undefined;
  const page = await dashboard.open("audit");
  await page.getByRole("searchbox").fill("config/");
  await expect
    .poll(async () => {
      await page.getByRole("button", { name: "Search", exact: true }).click();
      return page.getByRole("cell", { name: "config/<b>a</b>" }).count();
    })
    .toBe(1);
  await client.kv.delete("config/<b>a</b>");
  await client.kv.put("motto", "1");
  await page.goto(`${dashboard.server.endpoint}/dashboard/#keys`);
  await page.getByRole("button", { name: "motto", exact: true }).click();
  await page.getByRole("button", { name: "Who changed it" }).click();
  await page.getByRole("row", { name: /somebody without a name.*Put.*127\.0\.0\.1/ }).waitFor();
  await page.goto(`${dashboard.server.endpoint}/dashboard/#slow`);
  await page.getByText("Prefix", { exact: true }).click();
  await page.getByRole("cell", { name: "load/" }).waitFor();
});

test("services show who is there, and a machine loses its reboot slot only after a question", async () => {
  const client = dashboard.server.client();
  const services = new Services(client);
  const shop = await services.register("shop", "10.0.0.7:8080");
  await (await services.register("mail", "10.0.0.8:25")).close();
  const page = await dashboard.open("services");
  await page.getByRole("row", { name: /shop.*1 instance.*10\.0\.0\.7:8080/ }).waitFor();
  await page.getByRole("row", { name: /mail.*no instances.*10\.0\.0\.8:25 gone/ }).waitFor();
  // The page has a live copy, so it draws as soon as somebody comes.
  const wiki = await services.register("wiki", "10.0.0.9:80");
  await page.getByRole("row", { name: /wiki.*1 instance/ }).waitFor();
  await wiki.close();
  await page.getByRole("row", { name: /wiki.*no instances/ }).waitFor();
  await shop.close();

  const key = "com.coreos.airlock/groups/workers/v1/semaphore";
  await client.kv.put(key, JSON.stringify({ total_slots: 1, holders: ["machine-7"] }));
  await page.goto(`${dashboard.server.endpoint}/dashboard/#reboots`);
  await page.getByRole("button", { name: "Free…" }).click();
  const question = page.getByRole("dialog");
  await question.getByText("Another machine of workers may then reboot").waitFor();
  await question.getByRole("button", { name: "Free the slot" }).click();
  await page.getByText("1 of 1 slots free").waitFor();
  const { kvs } = await client.kv.get(key);
  expect(JSON.parse(Buffer.from(kvs[0]!.value).toString())).toEqual({ total_slots: 1, holders: [] });
});
