/** A shop that takes orders over HTTP, in any number of processes. docs/develop/recipes.md shows how to run it. */
import { once } from "node:events";
import { createServer } from "node:http";
import { setInterval } from "node:timers/promises";
import { connectFromEnv, put } from "quorate/client";
import { Services, WorkQueue, whileLeader } from "quorate/recipes";
import { z } from "zod";

const Cents = z.int().nonnegative();
const Order = z.object({ item: z.string(), cents: Cents });
const { HOST = "127.0.0.1", PORT = "8080" } = process.env;

await using client = connectFromEnv();
const shop = client.namespace("shop/");
await using prices = await shop.live("prices/", { codec: Cents });
const orders = new WorkQueue(shop, "orders", { codec: Order });

// Each order counts exactly once, also if a process dies.
await using worker = orders.work(async (order, { complete }) => {
  await complete(async (tx) => {
    const revenue = (await tx.get("revenue", { codec: Cents })) ?? 0;
    tx.put("revenue", revenue + order.cents, { codec: Cents });
  });
});

// One process at a time writes the report.
await using reporter = whileLeader(shop, "reporter", async ({ signal, fence }) => {
  for await (const _ of setInterval(1_000, undefined, { signal })) {
    const report = `${(await shop.get("revenue")) ?? 0} cents, says ${HOST}:${PORT}`;
    await shop.txn().if(fence).then(put("report", report)).commit({ signal });
  }
});

await using server = createServer(async ({ method, url = "" }, response) => {
  const item = url.slice(1);
  const cents = prices.get(item);
  if (method !== "POST" || cents === undefined) return response.writeHead(404).end();
  const id = await orders.add({ item, cents }).catch(console.error);
  return response.writeHead(id ? 202 : 503).end(id);
});
await once(server.listen(Number(PORT), HOST), "listening");
await using _entry = await new Services(shop).register("web", `${HOST}:${PORT}`);

await Promise.race([once(process, "SIGTERM"), worker.done, reporter.done]);
