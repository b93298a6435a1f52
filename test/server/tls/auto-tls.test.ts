/**
 * `--auto-tls` and `--peer-auto-tls`. If these fail, a member has a new certificate after each restart, or members reject
 * each other's connections.
 */
import { createPrivateKey, X509Certificate } from "node:crypto";
import { mkdirSync, readFileSync, rmdirSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { type Logger, silentLogger } from "../../../src/base/logger.js";
import { type LoadedConfig, loadConfig } from "../../../src/server/flags/load-config.js";
import type { ServerConfig, TlsConfig } from "../../../src/server/flags/server-config.js";
import { systemResolver } from "../../../src/server/tls/address-check.js";
import { withAutoTls } from "../../../src/server/tls/auto-tls.js";
import { dialTls, listenTls } from "../../../src/server/tls/tls.js";
import { noDeadline, openChannel } from "../../support/clients/open-channel.js";
import { startServer } from "../../support/network/grpc-server.js";
import { tempDirForEachTest } from "../../support/vitest/fixtures.js";

let lines: string[];
const note = (_caller: string, text: string): void => void lines.push(text);
const log: Logger = { ...silentLogger, info: note, warn: note };
const directory = tempDirForEachTest("auto-tls");
beforeEach(() => {
  lines = [];
});

type Loaded = Extract<LoadedConfig, { readonly kind: "run" }>;

async function load(name: string, ...flags: readonly string[]): Promise<Loaded> {
  const args = [`--name=${name}`, `--data-dir=${join(directory.path, name)}`, ...flags];
  const loaded = await loadConfig({ args, environment: {}, defaultHost: undefined, extensions: [] });
  if (loaded.kind !== "run") throw new Error(JSON.stringify(loaded));
  return loaded;
}

async function start(name: string, ...flags: readonly string[]): Promise<ServerConfig> {
  return withAutoTls((await load(name, ...flags)).config, log);
}

const certificateOf = (tls: TlsConfig): X509Certificate => new X509Certificate(readFileSync(tls.certFile));

test("certificates have etcd's file names, the hosts of the listen URLs, and the validity in the flag", async () => {
  const { clientTls, peerTls } = await start(
    "m1",
    "--auto-tls",
    "--peer-auto-tls",
    "--self-signed-cert-validity=3",
    "--listen-client-urls=https://127.0.0.1:2379,https://localhost:2379",
    "--advertise-client-urls=https://127.0.0.1:2379",
    "--listen-client-http-urls=https://127.0.0.2:2381",
    "--listen-peer-urls=https://[::1]:2380",
  );
  const fixtures = join(directory.path, "m1", "fixtures");
  expect([clientTls.certFile, clientTls.keyFile]).toEqual([
    join(fixtures, "client", "cert.pem"),
    join(fixtures, "client", "key.pem"),
  ]);
  expect([peerTls.certFile, peerTls.keyFile]).toEqual([
    join(fixtures, "peer", "cert.pem"),
    join(fixtures, "peer", "key.pem"),
  ]);
  expect(statSync(peerTls.keyFile).mode & 0o777).toBe(0o600);
  const client = certificateOf(clientTls);
  expect(client.subjectAltName).toBe("IP Address:127.0.0.1, DNS:localhost, IP Address:127.0.0.2");
  expect(certificateOf(peerTls).subjectAltName).toBe("IP Address:0:0:0:0:0:0:0:1");
  expect(Date.parse(client.validTo) - Date.parse(client.validFrom)).toBe(3 * 365 * 86_400_000);
});

test("a crash between the two files leaves no certificate with the key of another one", async () => {
  const { clientTls } = await start("m1", "--auto-tls");
  rmSync(clientTls.keyFile);
  // The new certificate cannot be written.
  mkdirSync(`${clientTls.certFile}.part`);
  await expect(start("m1", "--auto-tls")).rejects.toThrow("EISDIR");
  rmdirSync(`${clientTls.certFile}.part`);
  await start("m1", "--auto-tls");
  const privateKey = createPrivateKey(readFileSync(clientTls.keyFile));
  expect(certificateOf(clientTls).checkPrivateKey(privateKey)).toBe(true);
});

test("the next start reuses certificate and key; if one of them is missing, both are created again", async () => {
  const { clientTls } = await start("m1", "--auto-tls");
  const first = certificateOf(clientTls);
  expect(lines).toEqual(["automatically generate certificates", "created cert file", "created key file"]);
  lines = [];
  expect((await start("m1", "--auto-tls")).clientTls).toEqual(clientTls);
  expect(certificateOf(clientTls).fingerprint).toBe(first.fingerprint);
  expect(lines).toEqual([]);
  rmSync(clientTls.keyFile);
  await start("m1", "--auto-tls");
  expect(certificateOf(clientTls).fingerprint).not.toBe(first.fingerprint);
});

test("certificates in the flags take precedence, with a warning", async () => {
  const given = ["--cert-file=a.crt", "--key-file=a.key", "--peer-cert-file=b.crt", "--peer-key-file=b.key"];
  const { config, notices } = await load("m1", "--auto-tls", "--peer-auto-tls", ...given);
  expect(notices.map(({ message }) => message)).toEqual([
    "ignoring peer auto TLS since certs given",
    "ignoring client auto TLS since certs given",
    "scheme is HTTP while key and cert files are present; ignoring key and cert files",
    "scheme is http or unix while key and cert files are present; ignoring key and cert files",
  ]);
  expect(withAutoTls(config, log)).toEqual(config);
  expect(
    (await dialTls({ ...config.peerTls, certFile: "", keyFile: "" }, config.tlsPolicy, log)("m2"))
      .rejectUnauthorized,
  ).toBe(true);
});

test("a validity of 0 years is an error if certificates must be created", async () => {
  await expect(start("m1", "--peer-auto-tls", "--self-signed-cert-validity=0")).rejects.toThrow(
    "failed to get peer self-signed certs: selfSignedCertValidity is invalid,it should be greater than 0",
  );
  await start("m1", "--self-signed-cert-validity=0");
});

test("members with self-signed certificates accept each other, even if other flags restrict certificates", async () => {
  const flags = ["--peer-auto-tls", "--peer-client-cert-auth", "--peer-cert-allowed-cn=m1"];
  const [m1, m2] = [await start("m1", ...flags), await start("m2", ...flags)];
  expect(lines).toContain(
    "peer auto TLS accepts every certificate; ignoring the flags that restrict certificates",
  );
  const address = { url: "https://127.0.0.1:1", endpoint: "peer", alsoPlain: false } as const;
  const tls = listenTls(m1.peerTls, m1.tlsPolicy, address, { log, resolver: systemResolver });
  await using running = await startServer({ tls, endpoint: "peer" }, log);
  const channel = await openChannel(`127.0.0.1:${running.port}`, {
    tls: await dialTls(m2.peerTls, m2.tlsPolicy, log)("127.0.0.1"),
  });
  const hello = Buffer.from("hello");
  const answer = await channel.unary("/test.Test/Echo", hello, noDeadline);
  expect(Buffer.from(answer)).toEqual(hello);
  channel.close();
});
