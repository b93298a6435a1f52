import { afterEach, beforeEach, expect, test } from "vitest";
import { silentLogger } from "../../../../src/base/logger.js";
import { ClusterLink } from "../../../../src/net/api/routing/cluster-link.js";
import { nodeClock } from "../../../../src/server/process/node-clock.js";
import { openChannel } from "../../../support/clients/open-channel.js";
import { startServer, type TestServer } from "../../../support/network/grpc-server.js";

let servers: readonly TestServer[];
let link: ClusterLink;

beforeEach(async () => {
  servers = [await startServer(), await startServer()];
  link = new ClusterLink(
    [endpoint(0)],
    { first: 0, reconnectPauseMs: 200 },
    { connect: openChannel, log: silentLogger, clock: nodeClock },
  );
});
afterEach(async () => {
  link.close();
  for (const server of servers) await server.close();
});

function endpoint(index: number): string {
  return `127.0.0.1:${servers[index]!.port}`;
}

test("a connection to a member that was removed closes when its calls have ended", async () => {
  const channel = await link.connected(5_000);
  const seen: string[] = [];
  const call = channel.openStream(
    "/test.Test/EchoStream",
    {},
    {
      onMessage: (bytes) => seen.push(Buffer.from(bytes).toString()),
      onDrain: () => {},
      onEnd: ({ code }) => seen.push(`code ${code}`),
    },
  );
  call.write(Buffer.from("before"));
  await expect.poll(() => seen).toEqual(["before"]);
  link.setEndpoints([endpoint(1)]);
  expect(await link.connected(5_000)).not.toBe(channel);
  call.write(Buffer.from("after"));
  await expect.poll(() => seen).toEqual(["before", "after"]);
  expect(servers[0]!.server.connectionCount).toBe(1);
  call.end();
  await expect.poll(() => seen).toEqual(["before", "after", "code 0"]);
  await expect.poll(() => servers[0]!.server.connectionCount).toBe(0);
  expect(servers[1]!.server.connectionCount).toBe(1);
});

test("a member that is removed while the proxy connects to it gets no connection", async () => {
  const connecting = link.connected(5_000);
  link.setEndpoints([endpoint(1)]);
  await connecting;
  await expect.poll(() => servers.map(({ server }) => server.connectionCount)).toEqual([0, 1]);
});
