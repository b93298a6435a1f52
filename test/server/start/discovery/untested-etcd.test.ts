/** A new release of etcd can write entries that this one does not know. Its members would then hold other data than ours. */
import { createServer, type Server } from "node:http";
import { afterEach, beforeEach, expect, test } from "vitest";
import { silentLogger } from "../../../../src/base/logger.js";
import { emptyDisk } from "../../../../src/core/start/disk.js";
import { Bootstrap } from "../../../../src/server/start/discovery/bootstrap.js";
import { connectTo } from "../../../net/peer/link-member.js";
import { openRequest } from "../../../support/clients/open-request.js";
import { listenOnLoopback } from "../../../support/network/ports.js";
import { configOf } from "../../flags/loaded.js";

const ownUrl = "http://127.0.0.1:1";
let server: Server;
let url: string;

beforeEach(async () => {
  server = createServer((request, response) => {
    response.setHeader("X-Etcd-Cluster-ID", "c1");
    const members = `[{"id":1,"peerURLs":["${url}"],"name":"m1"},{"id":2,"peerURLs":["${ownUrl}"]}]`;
    response.end(request.url === "/members" ? members : '{"etcdserver":"3.8.0","etcdcluster":"3.7.0"}');
  });
  const port = await listenOnLoopback(server);
  url = `http://127.0.0.1:${port}`;
});
afterEach(() => server.close());

async function join(...flags: readonly string[]): Promise<unknown> {
  const addresses = [
    "--name=q",
    `--initial-advertise-peer-urls=${ownUrl}`,
    `--initial-cluster=m1=${url},q=${ownUrl}`,
  ];
  const config = await configOf([...addresses, "--initial-cluster-state=existing", ...flags]);
  const deps = {
    connect: connectTo(),
    openRequest,
    certificateAt: () => undefined,
    ownCertificate: async () => undefined,
    certificateSource: async () => [],
    stopSignal: new AbortController().signal,
    logger: silentLogger,
  };
  return new Bootstrap(config, deps).hear(emptyDisk, undefined, () => false);
}

test("a cluster of an etcd release that nobody tried is joined only with --allow-untested-etcd", async () => {
  await expect(join()).rejects.toThrow(
    "runs etcd 3.8.0, which was not tested with this release; --allow-untested-etcd",
  );
  expect(await join("--allow-untested-etcd")).toMatchObject({
    answers: [{ directory: { clusterId: 0xc1n }, match: { id: 2n } }],
  });
});
