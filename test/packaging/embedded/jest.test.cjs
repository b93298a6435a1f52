/** Run by jest, with `require`. */
const { QuorateClientError } = require("quorate/client");
const { Mutex, openSession } = require("quorate/recipes");
const { startCluster, startServer } = require("quorate/testing");

test("a server and its reset", async () => {
  const server = await startServer();
  const client = server.client();
  await client.kv.put("a", "1");
  await expect(client.kv.get("a", { revision: 99 })).rejects.toBeInstanceOf(QuorateClientError);
  const lock = new Mutex(await openSession(client), "job").lock({ signal: AbortSignal.abort() });
  await expect(lock).rejects.toBeInstanceOf(QuorateClientError);
  await server.reset();
  expect((await client.kv.get("a")).kvs).toEqual([]);
  await server.stop();
});

test("a cluster with a virtual clock", async () => {
  const cluster = await startCluster({ clock: "virtual" });
  const client = cluster.client();
  const { ID: lease } = await client.leases.grant(10);
  await client.kv.put("a", "1", { lease });
  await cluster.advance({ seconds: 12 });
  expect((await client.kv.get("a")).kvs).toEqual([]);
  await cluster.stop();
});
