/**
 * `npm run screenshots`: makes the pictures of the README and docs/operate/dashboard.md, from three processes that serve a light load for
 * five minutes. Prints how long the first view takes.
 */
import { setTimeout as delay } from "node:timers/promises";
import { type BrowserContextOptions, chromium, type Page } from "playwright-core";
import { quorateVersion } from "../src/base/etcd/version.js";
import { connect, put } from "../src/client/index.js";
import { Mutex, openSession } from "../src/client/recipes/index.js";
import { ProcessCluster } from "../test/support/processes/process-cluster.js";
import { requireOurBinary } from "../test/support/processes/server-binary.js";

const directory = `${import.meta.dirname}/../docs/images`;
const settings = { host: "db.example.org", port: 5_432, pool: { min: 2, max: 20 }, options: { ssl: true } };

const cluster = await ProcessCluster.start(requireOurBinary(), {
  count: 3,
  extraArgs: ["--enable-dashboard"],
});
await using _end = { [Symbol.asyncDispose]: () => cluster.destroy() };
await using client = cluster.connect();
const names = ["api", "mail", "web"];
await client
  .txn()
  .then(
    ...names.flatMap((name, at) =>
      [1, 2, 3].map((host) => put(`services/${name}/10.0.${at}.${host}`, `10.0.${at}.${host}:80`)),
    ),
    ...names.flatMap((name) =>
      ["eu", "us"].map((region) => put(`config/${region}/${name}`, JSON.stringify({ region, replicas: 3 }))),
    ),
    put("config/database", JSON.stringify({ ...settings, pool: { min: 1, max: 5 } })),
    put("config/features", '{"search":true}'),
  )
  .commit();
await client.kv.put("config/database", JSON.stringify(settings));
for (const image of [1, 2, 3, 4, 5]) await client.kv.put(`images/${image}`, Buffer.alloc(1_000_000));
const session = await openSession(client);
await new Mutex(session, "jobs/nightly").lock();

/** The first member has the most clients, and their number rises and falls. */
async function serveLoad(endpoint: string, at: number): Promise<void> {
  await using user = connect({ endpoints: [endpoint] });
  const startMs = Date.now();
  for (let ms = 0; ms < 280_000; ms = Date.now() - startMs) {
    const key = `status/${names[at]}`;
    await Promise.all([user.kv.put(key, String(ms)), user.kv.get(key), user.kv.get("config/database")]);
    await delay((100 + 100 * at) * (1.5 + Math.sin(ms / 30_000 + at)));
  }
}
await Promise.all(cluster.urls.map(serveLoad));

const browser = await chromium.launch({ executablePath: "/usr/bin/chromium", args: ["--no-sandbox"] });

async function picture(
  name: string,
  options: BrowserContextOptions,
  steps: (page: Page) => Promise<unknown>,
) {
  const context = await browser.newContext(options);
  // The pictures show a release, not the commit that they were made from.
  await context.route("**/version", (route) =>
    route.fulfill({ json: { quorate: quorateVersion }, headers: { "access-control-allow-origin": "*" } }),
  );
  const page = await context.newPage();
  await page.goto(`${cluster.urls[0]}/dashboard/`);
  await page.getByText("All members answer").waitFor({ timeout: 120_000 });
  await steps(page);
  await page.screenshot({ path: `${directory}/${name}.png` });
  await context.close();
}

const screen = { width: 1_280, height: 900 };
const charts = (page: Page) => page.locator(".plot:has(.line.member-2[d^=M]) svg").first();
await picture("dashboard-overview", { viewport: screen, colorScheme: "light" }, (page) =>
  charts(page).hover({ position: { x: 250, y: 60 } }),
);
await picture("dashboard-keys", { viewport: screen, colorScheme: "dark" }, async (page) => {
  await page.keyboard.press("k");
  for (const entry of ["config/", "database"]) await page.getByText(entry, { exact: true }).click();
  await page.getByRole("textbox", { name: "Value", exact: true }).waitFor();
});
await picture(
  "dashboard-history",
  { viewport: { ...screen, height: 640 }, colorScheme: "light" },
  async (page) => {
    await client.kv.delete("config/", { prefix: true });
    await client.kv.put("config/features", '{"search":false}');
    await page.keyboard.press("h");
    await page.getByRole("searchbox").fill("config/");
    await page.getByRole("cell", { name: "status/" }).first().waitFor({ state: "detached" });
    await page.getByRole("row", { name: "deleted" }).getByRole("button", { name: "Undo…" }).click();
    await page.getByText("The undo will").waitFor();
  },
);
await picture("dashboard-phone", { viewport: { width: 390, height: 844 }, colorScheme: "light" }, (page) =>
  charts(page).waitFor(),
);

/** The best of some visits, because the machine has other work too. */
async function firstViewMs(): Promise<number> {
  const page = await browser.newPage({ viewport: screen });
  let bestMs = Number.POSITIVE_INFINITY;
  for (let visit = 0; visit < 6; visit++) {
    const startedMs = performance.now();
    await page.goto(`${cluster.urls[0]}/dashboard/`);
    await page.getByRole("cell", { name: "leader" }).waitFor();
    bestMs = Math.min(bestMs, performance.now() - startedMs);
  }
  return bestMs;
}
process.stdout.write(`First view after ${Math.round(await firstViewMs())} ms\n`);
await browser.close();
await session.close();
