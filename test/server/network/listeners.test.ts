/**
 * Unix sockets, and ports that are listed with http and https. If these fail, a killed member cannot start again, or its
 * peers cannot connect to it.
 */
import { renameSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { silentLogger as log } from "../../../src/base/logger.js";
import { exchange } from "../../../src/net/etcd-peer/exchange.js";
import type { ConnectPeer } from "../../../src/net/peer/lane.js";
import { loadConfig } from "../../../src/server/flags/load-config.js";
import type { ServerConfig } from "../../../src/server/flags/server-config.js";
import { KnownAddresses } from "../../../src/server/network/known-addresses.js";
import { Listeners } from "../../../src/server/network/listeners.js";
import { peerDialers } from "../../../src/server/network/peer-connector.js";
import { memoryOfProcess } from "../../../src/server/process/process-memory.js";
import { systemResolver } from "../../../src/server/tls/address-check.js";
import { withAutoTls } from "../../../src/server/tls/auto-tls.js";
import { writeTlsFiles } from "../../support/certificates/certificates.js";
import { defaultOptions } from "../../support/network/grpc-server.js";
import { freePorts } from "../../support/network/ports.js";
import { tempDirForEachTest } from "../../support/vitest/fixtures.js";

let listeners: Listeners;
const directory = tempDirForEachTest("unix");
afterEach(() => listeners.close({ graceMs: 0 }));

async function open(url: string, ...tlsFlags: readonly string[]): Promise<ServerConfig> {
  const flags = ["--name=m1", `--listen-peer-urls=${url}`, `--initial-advertise-peer-urls=${url}`];
  const args = [...flags, `--data-dir=${directory.path}`, ...tlsFlags];
  const loaded = await loadConfig({ args, environment: {}, defaultHost: undefined, extensions: [] });
  if (loaded.kind !== "run") throw new Error(JSON.stringify(loaded));
  const config = withAutoTls(loaded.config, log);
  listeners = new Listeners(config.tlsPolicy, {
    log,
    holdsProcess: true,
    resolver: systemResolver,
    memory: memoryOfProcess(),
  });
  await listeners.open(config.listenPeerUrls, config.peerTls, { ...defaultOptions, endpoint: "peer" });
  return config;
}

async function expectEcho(config: ServerConfig, url = config.listenPeerUrls[0]!.text): Promise<void> {
  const addresses = new KnownAddresses(config, { log });
  const host = { memory: memoryOfProcess(), holdsProcess: true, reach: (connect: ConnectPeer) => connect };
  const { openRequest } = peerDialers(config, host, { logger: log, addresses });
  const request = { method: "POST", path: "/echo", headers: {}, body: Buffer.from("hello") } as const;
  const { body } = await exchange(openRequest, url, { ...request, timeoutMs: 5_000 });
  expect(JSON.parse(body.toString())).toMatchObject({ url: "/echo", bytes: 5 });
}

test("members connect over unix sockets, with and without TLS", async () => {
  await expectEcho(await open(`unix://${directory.path}/m1:1`));
  await listeners.close({ graceMs: 0 });
  await expectEcho(await open(`unixs://${directory.path}/m1:1`, "--peer-auto-tls"));
});

test("one port accepts connections with and without TLS if both URLs are listed", async () => {
  const [port] = await freePorts(1);
  const urls = [`http://127.0.0.1:${port}`, `https://127.0.0.1:${port}`];
  const config = await open(urls.join(), "--peer-auto-tls");
  for (const url of urls) await expectEcho(config, url);
});

test("a member's certificate is valid for each spelling of its address", async () => {
  const { ca, server } = await writeTlsFiles(directory.path);
  const [port] = await freePorts(1);
  const files = [`--peer-cert-file=${server.cert}`, `--peer-key-file=${server.key}`];
  const config = await open(`https://127.0.0.1:${port}`, ...files, `--peer-trusted-ca-file=${ca}`);
  await expectEcho(config, `https://[::ffff:127.0.0.1]:${port}`);
});

test("the certificate for a unix socket must be valid for the file name of the socket", async () => {
  const { ca, server } = await writeTlsFiles(directory.path);
  const files = [`--peer-cert-file=${server.cert}`, `--peer-key-file=${server.key}`];
  const flags = [...files, `--peer-trusted-ca-file=${ca}`, "--peer-client-cert-auth"];
  await expectEcho(await open(`unixs://${directory.path}/localhost:1`, ...flags));
  await listeners.close({ graceMs: 0 });
  const wrong = await open(`unixs://${directory.path}/m1:1`, ...flags);
  await expect(expectEcho(wrong)).rejects.toThrow("x509: certificate is valid for");
});

test("the socket of a killed process is replaced, but other files are not", async () => {
  const path = join(directory.path, "m1");
  const killed = createServer();
  await new Promise<void>((resolve) => killed.listen(`${path}.first`, resolve));
  // The server removes only the original name when it closes, so the renamed socket stays.
  renameSync(`${path}.first`, path);
  await new Promise((resolve) => killed.close(resolve));
  await open(`unix://${path}`);
  await listeners.close({ graceMs: 0 });
  writeFileSync(path, "something of value");
  await expect(open(`unix://${path}`)).rejects.toThrow("EADDRINUSE");
});
