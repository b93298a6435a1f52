/** If these fail, a client whose load balancer has chosen a backend that is gone waits for its connect timeout. */
import "../../support/vitest/own-modules.js";
import type { NetConnectOpts, Socket } from "node:net";
import { beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import { connect } from "../../../src/client/index.js";
import { RangeResponse } from "../../../src/gen/etcdserver.js";
import { startFakeServer } from "../fake-server.js";

/** A socket gets no answer until the test lets it through. */
const dialed = vi.hoisted(() => [] as { socket: Socket; letThrough(): void }[]);
vi.mock("node:net", async (original) => {
  const net = await original<typeof import("node:net")>();
  const connect = (options: NetConnectOpts): Socket => {
    const socket = new net.Socket(options);
    dialed.push({ socket, letThrough: () => socket.connect(options) });
    return socket;
  };
  return { ...net, connect };
});
beforeEach(() => {
  dialed.length = 0;
});

const stillOpen = () => dialed.flatMap(({ socket }, index) => (socket.destroyed ? [] : index));

test.each([
  ["the first two backends are gone", 2],
  ["the link is slow", 0],
])("a call succeeds, and one socket stays, if %s", async (_, answering) => {
  using server = await startFakeServer({ range: () => newMessage(RangeResponse, { count: 1n }) });
  await using client = connect({ endpoints: [server.endpoint] });
  const read = client.kv.get("key", { timeoutMs: 60_000 });
  await expect.poll(stillOpen, { timeout: 9_000 }).toEqual(expect.arrayContaining([0, 1, 2]));
  dialed[1]!.socket.destroy(new Error("one socket too many"));
  dialed[answering]!.letThrough();
  expect((await read).count).toBe(1n);
  expect(stillOpen()).toEqual([answering]);
});

test("the intervals double from 0.25 s, until the client is closed", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const client = connect({ endpoints: ["127.0.0.1:1"] });
  const failure = client.kv.get("key").catch((error) => error);
  await vi.advanceTimersByTimeAsync(1_800);
  expect(stillOpen()).toEqual([0, 1, 2, 3]);
  await client.close();
  expect(await failure).toMatchObject({ message: "the client is closed" });
  expect(stillOpen()).toEqual([]);
  await vi.advanceTimersByTimeAsync(60_000);
  expect(dialed).toHaveLength(4);
});
