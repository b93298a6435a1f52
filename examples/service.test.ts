/** Tests service.ts as two processes against three members: `node --test examples/service.test.ts`. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import { after, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { Services } from "quorate/recipes";
import { startCluster } from "quorate/testing";

const cluster = await startCluster({ members: 3 });
after(() => cluster.stop());

// The service may use only its own prefix, as an application of `quorate setup app shop`.
const { auth } = cluster.client();
await auth.roleAdd("shop");
await auth.roleGrantPermission("shop", "readwrite", "shop/", { prefix: true });
for (const name of ["shop", "root"]) {
  await auth.userAdd(name, { password: "secret" });
  await auth.userGrantRole(name, name);
}
await auth.enable();
const shop = cluster.client({ auth: { user: "shop", password: "secret" } }).namespace("shop/");

async function until(condition: () => Promise<boolean | undefined>): Promise<void> {
  while (!(await condition().catch(() => false))) await sleep(50);
}

async function registered(): Promise<string[]> {
  return (await new Services(shop).resolve("web")).map(({ address }) => address);
}

async function freePort(): Promise<number> {
  await using probe = createServer().listen(0, "127.0.0.1");
  await once(probe, "listening");
  return (probe.address() as AddressInfo).port;
}

async function startService() {
  const port = await freePort();
  const address = `127.0.0.1:${port}`;
  const env = {
    PORT: String(port),
    ETCDCTL_ENDPOINTS: cluster.endpoints.join(),
    ETCDCTL_USER: "shop:secret",
  };
  const child = spawn(process.execPath, [join(import.meta.dirname, "service.ts")], { env, stdio: "inherit" });
  const exited = once(child, "exit");
  await until(async () => child.exitCode !== null || (await registered()).includes(address));
  assert.equal(child.exitCode, null);
  return {
    address,
    order: async (item: string) => (await fetch(`http://${address}/${item}`, { method: "POST" })).status,
    /** Resolves with the exit code. */
    async stop(): Promise<unknown> {
      child.kill("SIGTERM");
      return (await exited)[0];
    },
    [Symbol.dispose]: () => void child.kill("SIGKILL"),
  };
}

function untilReported(cents: number, { address }: { readonly address: string }): Promise<void> {
  return until(async () => (await shop.get("report")) === `${cents} cents, says ${address}`);
}

test("the shop counts each order once, through a failover of the store and of its own leader", async () => {
  await shop.put("prices/tea", "300");
  using first = await startService();
  await untilReported(0, first);
  using second = await startService();
  assert.deepEqual(await Promise.all([first.order("tea"), second.order("tea")]), [202, 202]);
  await untilReported(600, first);

  // A new price needs no restart, and a wrong one changes nothing.
  assert.equal(await second.order("cake"), 404);
  await shop.put("prices/tea", '"free"');
  await shop.put("prices/cake", "50");
  await until(async () => (await second.order("cake")) === 202);
  assert.equal(await second.order("tea"), 202);
  await untilReported(950, first);

  await cluster.leader?.kill();
  await until(async () => cluster.leader !== undefined && (await registered()).length === 2);
  assert.equal(await first.order("tea"), 202);
  await untilReported(1_250, first);

  assert.equal(await first.stop(), 0);
  assert.deepEqual(await registered(), [second.address]);
  assert.equal(await second.order("tea"), 202);
  await untilReported(1_550, second);

  assert.equal(await second.stop(), 0);
  for (const prefix of ["orders/", "reporter/", "web/"])
    assert.equal((await shop.kv.get(prefix, { prefix: true })).count, 0n);
});
