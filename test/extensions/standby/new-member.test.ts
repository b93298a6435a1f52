/** If this fails, a new member of a standby waits for ever for a store that the others have removed. */
import { expect, test } from "vitest";
import { silentLogger } from "../../../src/base/logger.js";
import { freePorts } from "../../support/network/ports.js";
import { planEmbedded } from "../../support/processes/embedded-plan.js";
import { server, typed } from "./sites.js";

test("a member that joins after a full resync gets a snapshot, and does not repeat the switch", async () => {
  const primary = await server();
  await primary.client().kv.put("key", "value");
  const { create } = await planEmbedded(2);
  const urls = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
  const logged: string[] = [];
  const start = (at: number) =>
    create(at, {
      standbyOf: [primary.endpoint],
      listenPeerUrls: urls[at]!,
      initialCluster: at === 0 ? `m0=${urls[0]}` : `m0=${urls[0]},m1=${urls[1]}`,
      initialClusterState: at === 0 ? "new" : "existing",
      logger: { ...silentLogger, info: (_caller, text) => void logged.push(`m${at} ${text}`) },
    }).start();
  const { endpoints } = await start(0);
  await expect.poll(() => logged).toContain("m0 saved snapshot");
  const add = ["member", "add", "m1", "--learner", `--peer-urls=${urls[1]}`];
  expect(await typed({ endpoint: endpoints[0]! }, ...add)).toContain("added");
  await using joined = (await start(1)).client();
  expect((await joined.kv.get("key", { serializable: true })).count).toBe(1n);
  expect(logged).not.toContain("m1 switching to the resynced store");
});
