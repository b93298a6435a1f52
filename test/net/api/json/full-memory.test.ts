/** Long JSON requests at a member whose memory is full. If this fails, their conversion can exhaust its container. */
import "../../../support/vitest/own-modules.js";
import { once } from "node:events";
import { connect } from "node:net";
import { Readable } from "node:stream";
import { expect, onTestFinished, test, vi } from "vitest";
import { startServer } from "../../../../src/embedded/testing.js";
import { MemoryUse } from "../../../../src/memory/budget.js";
import { Pressure } from "../../../../src/memory/gauge.js";
import { messagesOf } from "../../../../src/net/api/json/messages.js";
import { readRequests } from "../../../../src/net/api/json/requests.js";
import { memoryOfProcess } from "../../../../src/server/process/process-memory.js";

const { budget } = memoryOfProcess();

test("a long body is refused although its connection held nothing before; short ones and deletes are served", async () => {
  await using server = await startServer();
  using full = vi.spyOn(budget, "pressure", "get").mockReturnValue(Pressure.Full);
  const post = async (path: string, keyBytes: number): Promise<number> => {
    const body = JSON.stringify({ key: btoa("k".repeat(keyBytes)) });
    const response = await fetch(`${server.endpoint}/v3/kv/${path}`, { method: "POST", body });
    await response.text();
    return response.status;
  };

  expect(await post("deleterange", 1_000_000)).toBe(200);
  expect(await post("put", 1_000)).toBe(200);
  expect(await post("put", 1_000_000)).toBe(503);
  full.mockRestore();
  expect((await server.client().kv.get("k", { prefix: true })).count).toBe(1n);
  expect(await post("put", 1_000_000)).toBe(200);
});

test.each([false, true])(
  "a long delete of a client that has closed its side is dropped only in tight memory: %s",
  async (isTight) => {
    const server = await startServer();
    onTestFinished(() => server.stop());
    vi.spyOn(budget, "isCongested", "get").mockReturnValue(true);
    vi.spyOn(budget, "pressure", "get").mockReturnValue(isTight ? Pressure.Tight : Pressure.None);
    onTestFinished(() => void vi.restoreAllMocks());
    const body = `{"key":"aw==","unknown":[${Array(300_000).fill("{}")}]}`;
    const { hostname, port } = new URL(server.endpoint);
    const socket = connect(Number(port), hostname).resume();
    await server.client().kv.put("k", "v");
    socket.end(
      `POST /v3/kv/deleterange HTTP/1.1\r\nHost: x\r\nContent-Length: ${body.length}\r\n\r\n${body}`,
    );
    await once(socket, "close");
    await expect.poll(() => budget.bytesByUse[MemoryUse.Requests]).toBe(0);
    expect((await server.client().kv.get("k")).count).toBe(isTight ? 1n : 0n);
  },
);

test("the conversion of a long list ends with a refusal that comes after its last byte", async () => {
  const text = `{"compare":[${Array(1_000_000).fill("{}")}]}`;
  const body = Readable.from([Buffer.from(text)], { objectMode: false });
  const request = Object.assign(body, { headers: {}, socket: {} });
  const hold = vi.fn<() => undefined>().mockReturnValueOnce(undefined);
  hold.mockImplementation(() => {
    throw new Error("refused");
  });
  const requests = readRequests(request, messagesOf("/etcdserverpb.KV/Txn").input, text.length, hold);
  await expect(requests.next()).rejects.toThrow("refused");
  expect(hold.mock.calls).toEqual([[text.length], [text.length]]);
});
