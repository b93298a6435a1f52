import { expect, test } from "vitest";
import type { Sample } from "../../dashboard/src/overview/load-sample.js";
import { quorateRelease } from "../../src/base/etcd/release.js";
import { startServer } from "../../src/embedded/testing.js";
import { freePorts } from "../support/network/ports.js";
import { phone, useDashboard } from "./browser.js";

const dashboard = useDashboard();

test("the first page shows the members; letters open the others", async () => {
  const page = await dashboard.open("", phone);
  await page.getByText("All members answer").waitFor();
  await page.getByRole("cell", { name: "leader" }).waitFor();
  await page.getByRole("cell", { name: quorateRelease() }).waitFor();
  await page.keyboard.press("k");
  await page.getByPlaceholder("Keys that begin with…").waitFor();
  await page.keyboard.press("d");
  await page.getByText("All members answer").waitFor();
});

test("a laptop shows the IDs and the whole addresses of the members, without scrolling", async () => {
  const page = await dashboard.open("", { width: 1_280, height: 720 });
  const { header } = await dashboard.server.client().maintenance.status();
  const address = "https://127.0.0.1:23790";
  const name = "https://quorate-1.quorate-headless.default.svc.cluster.localhost:2379";
  const members = [
    { ID: `${header!.memberId}`, name: "m1", clientURLs: [dashboard.server.endpoint] },
    { ID: "2", name: "m2", clientURLs: [address, name] },
  ];
  const release = { quorate: "0.3.0", quoratecommit: "0123456789ab" };
  await page.context().route("**/version", (route) => route.fulfill({ json: release }));
  await page.context().route(/^https:/, (route) => route.abort());
  await page.context().route(/^http:.*member\/list/, (route) => route.fulfill({ json: { members } }));
  await page.reload();
  for (const title of ["Overview", "Members"]) {
    await page.getByRole("navigation").getByRole("link", { name: title }).click();
    await page.getByRole("heading", { name: title, level: 1 }).waitFor();
    const table = page.getByRole("table");
    await table.getByText(header!.memberId.toString(16)).waitFor();
    const box = async (text: string) => (await table.getByText(text).boundingBox())!;
    expect((await box(address)).height).toBe((await box(dashboard.server.endpoint)).height);
    const [inner, outer] = [await table.boundingBox(), await table.locator("..").boundingBox()];
    expect(inner!.width).toBeLessThanOrEqual(outer!.width);
  }
});

test("the first page says why the cluster is slow, as quorate why does", async () => {
  const page = await dashboard.open("");
  let ms = 0;
  await page.context().route(/v3\/member\/load/, (route) => {
    ms += 2_000;
    const busy = { name: btoa("/registry/pods/"), requests_per_second: 900 };
    const json = { uptime_ms: `${ms}`, processor_ms: `${ms}`, reads: ["0", `${ms}`], busy_prefixes: [busy] };
    return route.fulfill({ json });
  });
  await page.getByText("saturates its CPU core (100 %)").waitFor();
  await page.getByText("The prefix /registry/pods/ makes 90 % of all requests").waitFor();
});

test("an answer that comes late once is awaited, and is no lost leader", async () => {
  const page = await dashboard.open("");
  const { endpoint } = dashboard.server;
  const answer = await fetch(`${endpoint}/v3/maintenance/status`, { method: "POST", body: "{}" });
  const own = (await answer.json()) as { readonly header: { readonly member_id: string } };
  const { header } = own;
  let isLate = false;
  await page.context().route(/cluster\/member\/list/, (route) => {
    const second = { ID: "2", name: "m2", clientURLs: [`${endpoint}/second`] };
    return route.fulfill({ json: { members: [{ ID: header.member_id, name: "m1" }, second] } });
  });
  await page.context().route(/maintenance\/status/, async (route) => {
    const isSecond = route.request().url().includes("/second/");
    if (isSecond && isLate) {
      isLate = false;
      await route.abort();
    } else
      await route.fulfill({
        json: { ...own, leader: "2", ...(isSecond && { header: { ...header, member_id: "2" } }) },
      });
  });
  await page.reload();
  await page.getByText("All members answer").waitFor();
  // Each text that the page has shown.
  await page.evaluate(`
    noted = "";
    new MutationObserver(() => (noted += document.body.innerText)).observe(document.body, {
      ...{ childList: true, subtree: true, characterData: true },
    })
  `);
  const noted = (): Promise<string> => page.evaluate("noted");
  isLate = true;
  await expect.poll(noted).toMatch(/No answer yet from m2[\s\S]*All members answer/);
  expect(await noted()).not.toMatch(/No leader|does not answer/);
});

test("the first page of a standby says whose it is", async () => {
  const { endpoint } = dashboard.server;
  await using standby = await startServer({ enableDashboard: true, standbyOf: [endpoint] });
  const page = await dashboard.visit(`${standby.endpoint}/dashboard/`);
  await page.getByText(`This cluster is a standby of ${endpoint} and refuses writes`).waitFor();
});

test("the addresses of the pages before lead to the first screen, and each page has its title", async () => {
  const page = await dashboard.open("load");
  await page.getByRole("heading", { name: "Overview", level: 1 }).waitFor();
  expect(await page.title()).toBe("Overview · quorate");
  await page.keyboard.press("?");
  const keys = page.getByRole("dialog", { name: "Keyboard" });
  await keys.getByText("Overview").waitFor();
  await page.keyboard.press("k");
  expect(page.url()).toMatch(/#load$/);
  await page.keyboard.press("Escape");
  await keys.waitFor({ state: "detached" });
});

test("all charts show the values of all members at the time under the pointer, and gaps where there are none", async () => {
  const page = await dashboard.open("cluster");
  const nowMs = Date.now();
  const rest = { reads: { perSecond: 0 }, syncs: { perSecond: 0 }, memoryBytes: 1_024 };
  const state = { leader: "1", unreachable: [], alarms: [] };
  const samples = Array.from({ length: 360 }, (_, at): Sample => {
    const isBefore = at < 180;
    return {
      ...rest,
      ...state,
      atMs: nowMs - (359 - at) * 10_000,
      processorPercent: isBefore ? 10 : 20,
      storeBytes: 1_024,
      writes: isBefore ? { perSecond: 100, p50Ms: 1, p99Ms: 7 } : { perSecond: 0 },
    };
  });
  await page.context().route(/dashboard\/load/, (route) => route.fulfill({ json: samples }));
  await page.reload();
  const chart = (name: string) => page.getByRole("region", { name });
  await chart("CPU").getByText("20 %", { exact: true }).last().waitFor();
  await chart("Write latency, p99").locator("figcaption").getByText("–").waitFor();
  await chart("Writes a second")
    .locator("svg")
    .hover({ position: { x: 120, y: 50 } });
  await chart("CPU").locator("figcaption").getByText("10 %").waitFor();
  await chart("Write latency, p99").locator("figcaption").getByText("7 ms").waitFor();
  await page.getByText("p50").click();
  await chart("Writes a second")
    .locator("svg")
    .hover({ position: { x: 120, y: 50 } });
  await chart("Write latency, p50").locator("figcaption").getByText("1 ms").waitFor();
  await page.getByText("5 min", { exact: true }).click();
  await chart("Write latency, p50").getByText("There were none").waitFor();
  await chart("Age of the last backup").getByText("--backup-dir").waitFor();
});

test("a page that is open shows a member that is added later, and is not loaded again", async () => {
  const [firstPort, secondPort] = await freePorts(2);
  const [first, second] = [`http://127.0.0.1:${firstPort}`, `http://127.0.0.1:${secondPort}`];
  await using server = await startServer({
    name: "first",
    enableDashboard: true,
    listenPeerUrls: first,
    initialAdvertisePeerUrls: first,
    initialCluster: `first=${first}`,
  });
  const page = await dashboard.visit(`${server.endpoint}/dashboard/`);
  await page.getByText("All members answer").waitFor();
  let loads = 0;
  page.on("load", () => loads++);

  await server.client().cluster.memberAdd([second], { learner: true });
  await page.getByText("does not answer").waitFor();
  await using learner = await startServer({
    name: "second",
    enableDashboard: true,
    listenPeerUrls: second,
    initialAdvertisePeerUrls: second,
    initialCluster: `first=${first},second=${second}`,
    initialClusterState: "existing",
  });
  await page.getByRole("cell", { name: "learner" }).waitFor();
  await page.getByText("All members answer").waitFor();
  expect(loads).toBe(0);
  const other = await dashboard.visit(`${learner.endpoint}/dashboard/`);
  await other.getByText("All members answer").waitFor();
});

test("the first page shows the replication role, and the age of a standby's data", async () => {
  await using primary = await startServer({ enableDashboard: true });
  await primary.client().kv.put("k", "1");
  const page = await dashboard.visit(`${primary.endpoint}/dashboard/`);
  // The second request follows the rendering of the first answer.
  for (let asked = 0; asked < 2; asked++) await page.waitForResponse(/standby\/status/);
  expect(await page.getByText("Replication role").count()).toBe(0);
  await using standby = await startServer({ enableDashboard: true, standbyOf: primary.endpoint });
  await page.getByText("Replication role: primary").waitFor();
  await page.goto(`${standby.endpoint}/dashboard/`);
  await page.getByText(/Replication role: standby of http.*; age of its data: [\d.]+ m?s/).waitFor();
});

test("a frozen member keeps its name and its history, also after a reload, and the others have no link to it", async () => {
  const page = await dashboard.open("");
  const { endpoint } = dashboard.server;
  const answer = await fetch(`${endpoint}/v3/maintenance/status`, { method: "POST", body: "{}" });
  const own = (await answer.json()) as { readonly header: { readonly member_id: string } };
  const members = [
    { ID: own.header.member_id, name: "m1", clientURLs: [endpoint] },
    { ID: "2", name: "db2.example.org", clientURLs: [`${endpoint}/second`] },
  ];
  const idle = { perSecond: 0 };
  const sample: Sample = {
    ...{ atMs: Date.now(), reads: idle, writes: idle, syncs: idle, leader: "2", unreachable: [], alarms: [] },
    ...{ processorPercent: 42, storeBytes: 1, memoryBytes: 1 },
  };
  let isFrozen = false;
  const context = page.context();
  await context.route(/cluster\/member\/list/, (route) => route.fulfill({ json: { members } }));
  await context.route(/\d\/v3\/member\/load/, (route) =>
    route.fulfill({ json: { broken_links: isFrozen ? [{ member: "2" }] : [] } }),
  );
  await context.route(/\d\/dashboard\/load/, (route) =>
    route.fulfill({ json: [{ ...sample, processorPercent: 7 }] }),
  );
  await context.route(/\/second\//, async (route) => {
    if (isFrozen) return;
    const isLoad = route.request().url().includes("dashboard/load");
    await route.fulfill({ json: isLoad ? [sample] : { ...own, header: { ...own.header, member_id: "2" } } });
  });
  await page.reload();
  const itsLoad = page.getByRole("region", { name: "CPU" }).locator("figcaption").getByText("42 %");
  await itsLoad.waitFor();
  expect(await page.locator(".graph text").allTextContents()).toEqual(["db2", "m1"]);
  // The second colour of the charts is orange.
  const colourOf = (selector: string, property: string) =>
    page.evaluate(`getComputedStyle(document.querySelector("${selector}")).${property}`);
  expect(await colourOf(".graph .leader circle", "fill")).toBe(await colourOf(".badge.accent", "color"));

  isFrozen = true;
  await page.reload();
  await page.getByRole("cell", { name: "none to db2.example.org" }).waitFor();
  await itsLoad.waitFor();
});

test("the first page names a certificate that expires soon, and the command", async () => {
  const page = await dashboard.open("");
  const dayMs = 86_400_000;
  const own = [{ file: "/tls/ca.crt", subject: "CN=ca", is_ca: true, end_ms: 12 * dayMs, due_ms: 1 }];
  const certificates = {
    now_ms: 2 * dayMs,
    own,
    clients: [{ user: "app", address: "10.0.0.5", end_ms: 5 * dayMs }],
  };
  await page.context().route(/v3\/member\/load/, (route) => route.fulfill({ json: { certificates } }));
  await page.getByText("The CA CN=ca in /tls/ca.crt of test expires in 10 days").waitFor();
  await page.getByText("The certificate of the user app at 10.0.0.5 expires in 3 days").waitFor();
  await page.getByText("quorate setup renew").first().waitFor();
});
