/** A member that accepts connections and says nothing does not hold the clients of the proxy for long. */
import { createServer } from "node:net";
import { expect, test } from "vitest";
import { startQuorate } from "../../cli/one-quorate.js";
import { httpGet } from "../../support/clients/http-get.js";
import { listenOnLoopback } from "../../support/network/ports.js";
import { ask, startProxy } from "./start-proxy.js";

test("after a call that got no answer, the next one goes to another member", async () => {
  const silent = createServer(() => {});
  const port = await listenOnLoopback(silent);
  const member = await startQuorate();
  const proxy = await startProxy([`--endpoints=127.0.0.1:${port},${member.endpoint}`]);
  const put = (timeout: string): Promise<string> =>
    ask([`--endpoints=${proxy.endpoint}`, `--command-timeout=${timeout}`], ["put", "a", "1"]);
  try {
    // The proxy begins with any of the two.
    const first = await put("1s").catch((error: Error) => error.message);
    expect(first).toMatch(/OK|deadline exceeded/);
    expect(await put("60s")).toBe("OK\n");
    const health = await httpGet(`http://${proxy.endpoint}/health`);
    expect([health.status, health.body]).toEqual([200, '{"health":"true","reason":""}']);
    await member.stop();
    expect((await httpGet(`http://${proxy.endpoint}/health`)).status).toBe(503);
  } finally {
    silent.close();
    await proxy.process.kill();
    await member.stop();
  }
});
