import { once } from "node:events";
import { createServer } from "node:net";
import { afterEach, expect, test } from "vitest";
import { QuorateServer, type ServerOptions, startServer } from "../../src/embedded/server.js";
import { freePorts, listenOnLoopback } from "../support/network/ports.js";
import { makeTempDir, type TempDir } from "../support/temp-dir.js";

const anyPort = "http://127.0.0.1:0";
const directories: TempDir[] = [];
afterEach(async () => {
  for (const directory of directories.splice(0)) await directory.remove();
});

async function dataDir(): Promise<string> {
  const directory = await makeTempDir("embedded");
  directories.push(directory);
  return directory.path;
}

const settled = (work: Promise<unknown>): Promise<string> =>
  work.then(
    () => "started",
    () => "refused",
  );

/** The URLs of a started server, as its members list has them. */
async function urlsOf(flags: Partial<ServerOptions>): Promise<readonly (readonly string[])[]> {
  await using server = await startServer({ dataDir: await dataDir(), ...flags });
  await using client = server.client();
  const [member] = (await client.cluster.memberList()).members;
  return [member!.clientURLs, server.endpoints, member!.peerURLs];
}

test("a server advertises the URLs that it listens on, if these name an address", async () => {
  const [clientPort, peerPort] = await freePorts(2);
  const listenClientUrls = `http://127.0.0.1:${clientPort}`;
  const listenPeerUrls = `http://127.0.0.1:${peerPort}`;
  expect(await urlsOf({ listenClientUrls, listenPeerUrls })).toEqual([
    [listenClientUrls],
    [listenClientUrls],
    [listenPeerUrls],
  ]);
  const [advertised, endpoints] = await urlsOf({ listenClientUrls: anyPort, listenPeerUrls: anyPort });
  expect(advertised).toEqual(endpoints);
  const all = { listenClientUrls: "http://0.0.0.0:0", listenPeerUrls: anyPort };
  await expect(urlsOf(all)).rejects.toThrow("--advertise-client-urls is required");
});

test("a server that is stopped during its start does not go on", async () => {
  const server = new QuorateServer({
    dataDir: await dataDir(),
    listenPeerUrls: anyPort,
    listenClientUrls: anyPort,
    advertiseClientUrls: anyPort,
  });
  const start = settled(server.start());
  await server.stop();
  expect(await start).toBe("refused");
  await expect(fetch(`${server.endpoints[0]}/version`)).rejects.toThrow("fetch failed");
});

test("a server that cannot start leaves nothing open, so the next attempt succeeds", async () => {
  const other = createServer();
  const port = await listenOnLoopback(other);
  const [peerPort] = await freePorts(1);
  const flags = {
    dataDir: await dataDir(),
    listenPeerUrls: `http://127.0.0.1:${peerPort}`,
    listenClientUrls: `http://127.0.0.1:${port}`,
  };
  await expect(startServer(flags)).rejects.toThrow("EADDRINUSE");
  other.close();
  await once(other, "close");
  await using server = await startServer(flags);
  expect(server.endpoints).toEqual([flags.listenClientUrls]);
});

test("a server that waits for the others of its cluster can be stopped, and tells its clients", async () => {
  const own = "http://127.0.0.1:2380";
  const server = new QuorateServer({
    name: "a",
    dataDir: await dataDir(),
    listenPeerUrls: anyPort,
    initialAdvertisePeerUrls: own,
    initialCluster: `a=${own},b=http://127.0.0.1:1`,
    listenClientUrls: anyPort,
    advertiseClientUrls: anyPort,
  });
  const start = settled(server.start());
  await expect.poll(() => server.endpoints.length).toBe(1);
  const ask = async (path: string, options?: RequestInit): Promise<string> =>
    (await fetch(`${server.endpoints[0]}${path}`, options)).text();
  // The first request in JSON loads the code for it.
  await ask("/v3/maintenance/status", { method: "POST", body: "{}" });
  // Takes the open connection, so it has arrived when the next question is answered.
  const answer = ask("/v3/lease/timetolive", { method: "POST", body: '{"ID":"7"}' });
  await ask("/version");
  await server.stop();
  expect(await start).toBe("refused");
  expect(await answer).toContain("etcdserver: server stopped");
});
