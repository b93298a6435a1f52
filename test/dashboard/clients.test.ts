/** If this fails, an operator misses a connection, or closes another one than the page has named. */
import { expect, test } from "vitest";
import { startCluster } from "../../src/embedded/testing.js";
import { useDashboard } from "./browser.js";

const dashboard = useDashboard();

test("the connections of all members are sorted, filtered and closed, and a silent member is named", async () => {
  await using cluster = await startCluster({ flags: { enableDashboard: true } });
  const [first, second, third] = cluster.members;
  const known = async () =>
    (await first!.client().cluster.memberList()).members.map(({ clientURLs }) => clientURLs.length);
  await expect.poll(known).toEqual([1, 1, 1]);
  const watching = second!.client();
  await Promise.all(["a", "b", "c"].map((key) => watching.watch(key).ready()));
  const ids = async () => (await watching.clients.list()).clients.map(({ id }) => id);
  const { id, address } = (await watching.clients.list()).clients.find(({ watches }) => watches === 3)!;
  await third!.kill();
  const page = await dashboard.visit(`${first!.endpoint}/dashboard/#clients`);
  await page.getByText(`The clients of ${third!.name} are missing`).waitFor();
  await page.getByRole("button", { name: "Watches" }).click();
  await expect.poll(() => page.locator("tbody tr").first().innerText()).toContain(address);
  await page.getByLabel("Only those that are behind").check();
  await page.getByText("No connection matches").waitFor();
  await page.getByLabel("Only those that are behind").uncheck();
  await page.getByRole("searchbox").fill(address);
  await page.getByRole("heading", { name: "Connections: 1 of" }).waitFor();
  await page.getByRole("button", { name: "Close…" }).click();
  await page.getByRole("dialog", { name: address }).getByText("its watches (3) end").waitFor();
  expect(await ids()).toContain(id);
  await page.getByRole("button", { name: "Close it" }).dblclick();
  await page.getByText("No connection matches").waitFor();
  expect(await ids()).not.toContain(id);
});
