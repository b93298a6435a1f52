/** Run by node:test, as an ES module. The last server is forgotten: it must not keep the process alive. */
import assert from "node:assert/strict";
import test from "node:test";
import { Worker } from "node:worker_threads";
import { QuorateClientError } from "quorate/client";
import { startServer } from "quorate/testing";

test("a server in an ES module, and another in a worker thread", async () => {
  const server = await startServer();
  const client = server.client();
  await client.kv.put("a", "1");
  await assert.rejects(client.kv.get("a", { revision: 99 }), QuorateClientError);
  await server.stop();

  const program = `
    const { parentPort } = require("node:worker_threads");
    const { startServer } = require("quorate/testing");
    startServer().then(async (server) => {
      await server.client().kv.put("a", "1");
      await server.stop();
      parentPort.postMessage("done");
    });`;
  const worker = new Worker(program, { eval: true });
  const answer = await new Promise((resolve, reject) => worker.on("message", resolve).on("error", reject));
  assert.equal(answer, "done");
  await startServer();
});
