/** If this fails, Patroni takes a restored cluster for a stale one, and leaves PostgreSQL without a primary until it is restarted. */
import { expect } from "vitest";
import { ProcessCluster } from "../../support/processes/process-cluster.js";
import { requireOurBinary } from "../../support/processes/server-binary.js";
import { tempPathForTest } from "../../support/vitest/fixtures.js";
import { longTest } from "../../support/vitest/long-test.js";
import { startDatabase } from "../production/patroni.js";
import { restore } from "./lost-writes.js";

const configKey = "/service/shop/config";
const slowly = { interval: 1_000 };

longTest("Patroni continues after a restore that loses its settings and two elections", async () => {
  await using cluster = await ProcessCluster.start(requireOurBinary(), { count: 1 });
  const client = cluster.clientOf(cluster.plan(0));
  const database = await startDatabase("first", await tempPathForTest("patroni"), {
    hosts: cluster.endpoints,
  });
  const settings = () => database.sql("select pg_is_in_recovery(), current_setting('work_mem')");
  const configure = async (workMem: string): Promise<void> => {
    const config = JSON.parse((await client.get(configKey))!);
    await client.kv.put(
      configKey,
      JSON.stringify({ ...config, postgresql: { parameters: { work_mem: workMem } } }),
    );
    await expect.poll(settings, slowly).toBe(`f|${workMem}`);
  };
  await expect.poll(() => client.get(configKey), slowly).toBeDefined();
  await configure("5MB");
  await restore.lose(cluster, async () => {
    for (const _election of [1, 2]) {
      await cluster.stop(0);
      await cluster.restartAll();
    }
    await configure("6MB");
  });
  await expect.poll(settings, slowly).toBe("f|5MB");
  await configure("7MB");
  expect(await client.get("/service/shop/leader")).toBe("first");
});
