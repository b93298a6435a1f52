/**
 * A member without a single extra. If this fails, a part of etcd's work depends on one of them, and none can be taken out or replaced
 * alone.
 */
import { expect, test } from "vitest";
import { silentLogger } from "../../src/base/logger.js";
import { connect } from "../../src/client/index.js";
import { startServer } from "../../src/server/compose.js";
import { prepareDataDir } from "../../src/server/data-dir/data-dir.js";
import { type LoadedConfig, loadConfig } from "../../src/server/flags/load-config.js";
import { nodeClock } from "../../src/server/process/node-clock.js";
import { memoryOfProcess } from "../../src/server/process/process-memory.js";
import { deferred } from "../support/cleanup.js";
import { httpGet } from "../support/clients/http-get.js";
import { postJson } from "../support/clients/http-post.js";
import { makeTempDir } from "../support/temp-dir.js";

function load(...args: readonly string[]): Promise<LoadedConfig> {
  return loadConfig({ args, environment: {}, defaultHost: undefined, extensions: [] });
}

test("serves puts, gets, watches and leases, and knows no flag or call of an extra", async () => {
  await using directory = await makeTempDir("without-extensions");
  const dataDir = `${directory.path}/data`;
  const url = "http://127.0.0.1:0";
  expect(await load("--audit-log=a.log")).toMatchObject({ kind: "usageError" });
  const loaded = await load(
    `--data-dir=${dataDir}`,
    `--listen-client-urls=${url}`,
    `--advertise-client-urls=${url}`,
  );
  if (loaded.kind !== "run") throw new Error(JSON.stringify(loaded));
  const host = {
    memory: memoryOfProcess(),
    clock: nodeClock,
    dataGuard: undefined,
    holdsProcess: false,
    stopSignal: new AbortController().signal,
    turned: () => {},
    reach: <Open>(open: Open) => open,
  };
  prepareDataDir(dataDir, silentLogger);
  // A lone member needs no port for others.
  const config = { ...loaded.config, listenPeerUrls: [] };
  const server = await startServer(config, host, silentLogger);
  await using _server = deferred(() => server.stop());
  await server.ready;
  const endpoint = server.clientUrls[0]!;
  await using client = connect({ endpoints: [endpoint] });
  await using watcher = client.watch("a");
  await watcher.ready();
  const { ID: lease } = await client.leases.grant(60);
  await client.kv.put("a", "1", { lease });
  expect(String((await client.kv.get("a")).kvs[0]?.value)).toBe("1");
  const { value: batch } = await watcher[Symbol.asyncIterator]().next();
  expect(batch?.events.map(({ type, kv }) => `${type} ${kv.key}`)).toEqual(["put a"]);
  await client.leases.revoke(lease);
  expect((await client.kv.get("a")).kvs).toEqual([]);
  expect(await postJson(`${endpoint}/v3/kv/range`, { key: "YQ==" })).toMatchObject({ status: 200 });
  expect(await postJson(`${endpoint}/v3/limits/list`, {})).toMatchObject({ status: 404 });
  expect((await httpGet(`${endpoint}/metrics`)).body).not.toContain("quorate_limit");
});
