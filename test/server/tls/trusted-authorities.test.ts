/**
 * As in etcd, each certificate in a CA file is trusted, also one that is not a root. If this fails, a cluster
 * that has only the certificate of an intermediate CA cannot use TLS, or an expired one locks everybody out.
 */
import "../../support/vitest/own-modules.js";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { connect } from "node:tls";
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { type Logger, silentLogger } from "../../../src/base/logger.js";
import { TlsSettings } from "../../../src/client/connection/tls-settings.js";
import { sharedClient } from "../../../src/extensions/backups/storage/s3/s3-request.js";
import { noTls } from "../../../src/server/flags/no-tls.js";
import type { TlsConfig } from "../../../src/server/flags/server-config.js";
import { dialTls, listenTls } from "../../../src/server/tls/tls.js";
import { type KeyPair, makeAuthority } from "../../support/certificates/certificates.js";
import { policy } from "../../support/certificates/tls-policy.js";
import { noDeadline, openChannel } from "../../support/clients/open-channel.js";
import { startServer, type TestServer } from "../../support/network/grpc-server.js";
import { tempPathForSuite } from "../../support/vitest/fixtures.js";

const folder = tempPathForSuite("trusted-authorities");
const path = (name: string): string => join(folder, name);
const localhost = "subjectAltName=IP:127.0.0.1,DNS:localhost";
const isAuthority = "basicConstraints=critical,CA:TRUE";
const dayMs = 86_400_000;

const pairs: Record<string, KeyPair> = {};
let running: TestServer | undefined;
let refusals: Record<string, unknown>[] = [];
const log: Logger = {
  ...silentLogger,
  warn: (_caller, text, fields) => text.startsWith("rejected") && refusals.push({ ...fields }),
};

beforeAll(() => {
  const root = makeAuthority();
  const other = makeAuthority();
  const expired = root.issue("intermediate", isAuthority, -1);
  const renewed = root.issue("intermediate", isAuthority, 2, expired.key);
  const below = makeAuthority(renewed);
  const member = below.issue("member", localhost);
  const revoked = below.issue("revoked", localhost);
  const chain = (...certificates: readonly KeyPair[]): Buffer =>
    Buffer.concat(certificates.map(({ cert }) => cert));
  Object.assign(pairs, {
    member,
    revoked,
    "member and authority": { cert: chain(member, renewed), key: member.key },
    "member and expired authority": { cert: chain(member, expired), key: member.key },
    "one of the root": root.issue("direct", localhost),
    "one of another authority": other.issue("stranger", localhost),
  });
  const files = {
    intermediate: renewed.cert,
    "expired intermediate": expired.cert,
    "root and expired intermediate": Buffer.concat([root.ca, expired.cert]),
    "root and intermediate": Buffer.concat([root.ca, renewed.cert]),
    "member.crt": member.cert,
    "member.key": member.key,
    "revoked by intermediate": below.revoke([revoked]),
    "revoked intermediate": root.revoke([renewed]),
  };
  for (const [name, content] of Object.entries(files)) writeFileSync(path(name), content);
  for (const authority of [root, other, below]) authority.close();
});
beforeEach(async () => {
  await running?.close();
  running = undefined;
  refusals = [];
});
afterAll(() => running?.close());

function tlsConfig(trusted: string, revocations = ""): TlsConfig {
  return {
    ...noTls,
    certFile: path("member.crt"),
    keyFile: path("member.key"),
    trustedCaFile: path(trusted),
    crlFile: revocations && path(revocations),
    clientCertAuth: true,
  };
}

async function listen(tls: TlsConfig, endpoint: "client" | "peer"): Promise<void> {
  const address = { url: "https://127.0.0.1:1", endpoint, alsoPlain: false };
  const resolver = { reverse: async () => [], lookup: async () => [] };
  running = await startServer({ tls: listenTls(tls, policy, address, { log, resolver }), endpoint }, log);
}

/** Resolves to true if the server answers a client that shows `pair`. */
function isServed(pair: KeyPair): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host: "127.0.0.1", port: running!.port, rejectUnauthorized: false, ...pair });
    socket.on("secureConnect", () => socket.write("GET / HTTP/1.1\r\nHost: x\r\n\r\n"));
    socket.on("error", () => {});
    socket.on("data", () => {
      resolve(true);
      socket.destroy();
    });
    socket.on("close", () => resolve(false));
  });
}

const unknown = "x509: certificate signed by unknown authority";
const expired = "x509: certificate has expired or is not yet valid";

describe.each(["client", "peer"] as const)("for a %s", (endpoint) => {
  test.each([
    ["intermediate", "member", undefined],
    ["intermediate", "member and authority", undefined],
    ["intermediate", "member and expired authority", undefined],
    ["intermediate", "one of the root", unknown],
    ["intermediate", "one of another authority", unknown],
    ["expired intermediate", "member", expired],
    ["expired intermediate", "member and expired authority", expired],
    ["root and expired intermediate", "member and authority", undefined],
    ["root and expired intermediate", "member", unknown],
    ["root and intermediate", "member", undefined],
  ] as const)("a file with the %s, and a certificate of %s: %s", async (trusted, shown, refusal) => {
    await listen(tlsConfig(trusted), endpoint);
    expect(await isServed(pairs[shown]!)).toBe(refusal === undefined);
    const address = expect.stringMatching(/^127\.0\.0\.1:[1-9]\d*$/);
    await expect
      .poll(() => refusals)
      .toMatchObject(
        refusal === undefined ? [] : [{ "remote-addr": address, "server-name": "", error: refusal }],
      );
  });

  test.each(["revoked by intermediate", "revoked intermediate"])(
    "with a revocation list, what is %s is refused, also if only the intermediate authority is trusted",
    async (list) => {
      await listen(tlsConfig("intermediate", list), endpoint);
      expect(await isServed(pairs.revoked!)).toBe(false);
      expect(await isServed(pairs["member and authority"]!)).toBe(list === "revoked by intermediate");
      expect(refusals[0]).toMatchObject({
        "ip-addresses": ["127.0.0.1"],
        "dns-names": ["localhost"],
        error: expect.stringMatching(/^transport: certificate serial \w+ revoked$/),
      });
    },
  );
});

test("when a CA in the file expires, the list is made again without it", async () => {
  const dial = dialTls(tlsConfig("root and intermediate"), policy, silentLogger);
  const before = (await dial("127.0.0.1")).secureContext;
  expect((await dial("127.0.0.1")).secureContext).toBe(before);
  vi.useFakeTimers({ now: Date.now() + 3 * dayMs, toFake: ["Date"] });
  try {
    expect((await dial("127.0.0.1")).secureContext).not.toBe(before);
  } finally {
    vi.useRealTimers();
  }
});

test("what was loaded while the clock was ahead trusts its CAs again once the clock is right", async () => {
  const tls = tlsConfig("root and intermediate");
  vi.stubEnv("AWS_CA_BUNDLE", tls.trustedCaFile);
  vi.useFakeTimers({ now: Date.now() + 3_650 * dayMs, toFake: ["Date"] });
  onTestFinished(() => void vi.useRealTimers().unstubAllEnvs());
  await listen(tls, "peer");
  const dial = dialTls(tls, policy, silentLogger);
  const client = new TlsSettings({ caPem: readFileSync(tls.trustedCaFile) });
  const bucketClient = await sharedClient();
  expect(await sharedClient()).toBe(bucketClient);
  vi.useRealTimers();

  (await openChannel(`127.0.0.1:${running!.port}`, { tls: await dial("127.0.0.1") })).close();
  expect(client.get().trusted).toHaveLength(2);
  expect(await sharedClient()).not.toBe(bucketClient);
});

test("members that know only the intermediate CA accept each other", async () => {
  const tls = tlsConfig("intermediate");
  await listen(tls, "peer");
  const channel = await openChannel(`127.0.0.1:${running!.port}`, {
    tls: await dialTls(tls, policy, silentLogger)("127.0.0.1"),
  });
  await channel.unary("/test.Test/Echo", Buffer.from("hello"), noDeadline);
  channel.close();
});
