/** How long a member waits for another one. On a busy machine, members that give up too early begin again for ever. */
import "../../support/vitest/own-modules.js";
import { connect, createServer, type Server } from "node:net";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { silentLogger } from "../../../src/base/logger.js";
import { pause } from "../../../src/base/timers.js";
import { exchange } from "../../../src/net/etcd-peer/exchange.js";
import type { ServerConfig } from "../../../src/server/flags/server-config.js";
import type { KnownAddresses } from "../../../src/server/network/known-addresses.js";
import { peerDialers } from "../../../src/server/network/peer-connector.js";
import { memoryOfProcess } from "../../../src/server/process/process-memory.js";
import { startServer } from "../../support/network/grpc-server.js";
import { freePorts } from "../../support/network/ports.js";
import { forEachTest } from "../../support/vitest/fixtures.js";
import { configOf } from "../flags/loaded.js";

/** A machine must take the connection within a second and the election timeout. */
const args = ["--heartbeat-interval=10", "--election-timeout=50"];
const addresses = { lookup: async () => [], reached: () => {} } as unknown as KnownAddresses;

let relay: Server;
let url: string;
/** The system takes the connection, and the first answer of the program comes so much later. */
let answerMs: number;
const server = forEachTest(startServer, "close");
beforeEach(async () => {
  relay = createServer((near) => {
    const far = connect(server.port, "127.0.0.1");
    for (const socket of [near, far]) socket.on("error", () => {});
    near.pipe(far);
    void pause(answerMs).then(() => far.pipe(near));
  });
  const [port] = await freePorts(1);
  await new Promise<void>((resolve) => relay.listen(port, "127.0.0.1", resolve));
  url = `http://127.0.0.1:${port}`;
});
afterEach(() => {
  relay.close();
});

test("a member whose program needs longer than an election timeout to answer is reached", async () => {
  const config = await configOf(args);
  const host = { memory: memoryOfProcess(), holdsProcess: true, reach: <Connect>(by: Connect) => by };
  const { connect: reach } = peerDialers(config, host, { logger: silentLogger, addresses });
  answerMs = 1_500;
  const channel = await reach(url);
  expect(channel.closed).toBe(false);
  channel.close();
  await expect(reach(url, 100)).rejects.toThrow("no connection within 100 ms");
});

/** Only a loopback address can be bound on every machine, and the gate skips those. */
vi.mock("../../../src/server/network/local-address.js", () => ({
  memberLocalAddress: ({ features }: ServerConfig) => (features.SetMemberLocalAddr ? "127.0.0.2" : undefined),
}));

test.runIf(process.platform === "linux")(
  "with SetMemberLocalAddr, both protocols connect from that address (Linux has 127.0.0.2)",
  async () => {
    const config = await configOf(["--feature-gates=SetMemberLocalAddr=true"]);
    const host = { memory: memoryOfProcess(), holdsProcess: true, reach: <Connect>(by: Connect) => by };
    const dialers = peerDialers(config, host, { logger: silentLogger, addresses });
    const sources: unknown[] = [];
    relay.on("connection", ({ remoteAddress }) => sources.push(remoteAddress));
    answerMs = 0;
    (await dialers.connect(url)).close();
    const head = { method: "GET", path: "/", headers: {} } as const;
    await exchange(dialers.openRequest, url, { ...head, body: new Uint8Array(), timeoutMs: 60_000 });
    expect(sources).toEqual(["127.0.0.2", "127.0.0.2"]);
  },
);
