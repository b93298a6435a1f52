/**
 * A client whose certificate is refused learns why, and the log names the certificate. If these fail, an expired certificate looks
 * like a network fault, or a refused client is served.
 */
import { writeFileSync } from "node:fs";
import { connect as connectTcp } from "node:net";
import { join } from "node:path";
import { Duplex } from "node:stream";
import { type ConnectionOptions, connect as connectTls, type TLSSocket } from "node:tls";
import { afterEach, describe, expect, test } from "vitest";
import { type LogFields, type Logger, silentLogger } from "../../src/base/logger.js";
import { connect } from "../../src/client/index.js";
import type { TlsListenOptions } from "../../src/http2/server/server-contract.js";
import { noTls } from "../../src/server/flags/no-tls.js";
import { listenTls } from "../../src/server/tls/tls.js";
import {
  type Built,
  build,
  dnsName,
  ext,
  keyPem,
  loopback,
  type Plan,
  pem,
  x509,
} from "../support/certificates/built-certificates.js";
import { makeAuthority } from "../support/certificates/certificates.js";
import { policy } from "../support/certificates/tls-policy.js";
import { startServer, type TestServer, unary } from "../support/network/grpc-server.js";
import { tempPathForSuite } from "../support/vitest/fixtures.js";

const folder = tempPathForSuite("tls-alert");

function write(name: string, content: Buffer): string {
  writeFileSync(join(folder, name), content);
  return join(folder, name);
}

const pairOf = (built: Built) => ({ cert: pem([built]), key: keyPem(built) });
const ca = build({ name: "ca", extensions: [ext.ca()] });
const issue = (plan: Partial<Plan>): Built =>
  build({ name: "shop", issuer: ca, serial: "0a", extensions: [ext.names(loopback)], ...plan });
const good = issue({});
const expired = issue({ isExpired: true });
const early = issue({ days: [1, 2] });
const revoked = issue({ serial: "0b" });
const authority = makeAuthority(pairOf(ca));
const list = authority.revoke([pairOf(revoked)]);
authority.close();

const servers: TestServer[] = [];
let refusals: (LogFields | undefined)[] = [];
let served = 0;
afterEach(async () => {
  await Promise.all(servers.splice(0).map((server) => server.close()));
  [refusals, served] = [[], 0];
});

async function listen(endpoint: "client" | "peer", change: Partial<TlsListenOptions> = {}) {
  const log: Logger = { ...silentLogger, warn: (_caller, _text, fields) => refusals.push(fields) };
  const config = {
    ...noTls,
    certFile: write("server.crt", pem([good])),
    keyFile: write("server.key", keyPem(good)),
    trustedCaFile: write("ca.crt", pem([ca])),
    crlFile: write("crl", list),
    allowedCommonNames: ["shop"],
  };
  const resolver = { reverse: async () => [], lookup: async () => [] };
  const tls = listenTls(
    config,
    policy,
    { url: "", endpoint, alsoPlain: false },
    { log: silentLogger, resolver },
  );
  const put = { ...unary("Put", () => Buffer.alloc(0)), path: "/etcdserverpb.KV/Put" };
  const server = await startServer(
    {
      endpoint,
      tls: { ...tls, ...change },
      methods: [put],
      http: (_, response) => response.end(`${++served}`),
    },
    log,
  );
  servers.push(server);
  return server;
}

function dial({ port }: TestServer, shown: Built, options: ConnectionOptions = {}): TLSSocket {
  return connectTls({ host: "127.0.0.1", port, rejectUnauthorized: false, ...pairOf(shown), ...options });
}

/** Sends a request at once. Resolves to "served", to the alert, or to "closed". */
function outcome(socket: TLSSocket): Promise<string> {
  socket.write("GET / HTTP/1.1\r\nHost: x\r\n\r\n");
  return new Promise<string>((resolve) => {
    socket.on("data", () => resolve("served")).on("close", () => resolve("closed"));
    socket.on("error", ({ code = "", message }: NodeJS.ErrnoException) =>
      resolve(
        /alert ([a-z ]+)/.exec(message)?.[1] ?? (/^E(CONNRESET|PIPE)$/.test(code) ? "closed" : message),
      ),
    );
  }).finally(() => socket.destroy());
}

describe.each(["TLSv1.2", "TLSv1.3"] as const)("with %s", (maxVersion) => {
  test.each([
    ["has expired", expired, "certificate expired"],
    ["is not valid yet", early, "certificate expired"],
    ["has an unknown CA", issue({ issuer: build({ name: "other", extensions: [ext.ca()] }) }), "unknown ca"],
    ["is revoked", revoked, "certificate revoked"],
    ["has a name that is not allowed", issue({ name: "other" }), "access denied"],
    ["is only for servers", issue({ extensions: [ext.uses("2b06010505070301")] }), "bad certificate"],
  ])("a client or peer whose certificate %s gets an alert, and no handler", async (_, shown, alert) => {
    for (const endpoint of ["client", "peer"] as const) {
      const server = await listen(endpoint);
      expect(await outcome(dial(server, shown, { maxVersion }))).toBe(alert);
      expect(await outcome(dial(server, good, { maxVersion }))).toBe("served");
    }
    expect([served, refusals.length]).toEqual([2, 2]);
  });

  test("a peer at another address than its certificate's gets an alert", async () => {
    const elsewhere = issue({ extensions: [ext.names(dnsName("db.example"))] });
    expect(await outcome(dial(await listen("peer"), elsewhere, { maxVersion }))).toBe("bad certificate");
  });

  test("a fault of the server is not blamed on the certificate", async () => {
    const server = await listen("client", { admit: () => Promise.reject(new Error("crl: no such file")) });
    expect(await outcome(dial(server, good, { maxVersion }))).toBe("internal error");
  });

  test("a certificate that is too large for an alert is still judged, and its name is cut in the log", async () => {
    const server = await listen("client", { admit: async () => {} });
    const name = "x".repeat(12_000);
    expect(await outcome(dial(server, issue({ name, isExpired: true }), { maxVersion }))).toBe("closed");
    expect(String(refusals[0]?.["cert-subject"])).toMatch(/^CN=x{1021}$/);
    expect(await outcome(dial(server, issue({ name }), { maxVersion }))).toBe("served");
  });
});

test.each(["TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256"])(
  "the alert can be read with %s",
  async (ciphers) => {
    const socket = dial(await listen("client"), expired, { ciphers, minVersion: "TLSv1.3" });
    expect(await outcome(socket)).toBe("certificate expired");
  },
);

test("the log names the certificate and its dates", async () => {
  await outcome(dial(await listen("client"), expired, { servername: "db.example" }));
  expect(refusals).toEqual([
    {
      "remote-addr": expect.stringMatching(/^127\.0\.0\.1:\d+$/),
      "server-name": "db.example",
      "cert-subject": "CN=shop",
      "cert-issuer": "CN=ca",
      "cert-serial": "0a",
      "cert-not-before": "2020-01-01T00:00:00.000Z",
      "cert-not-after": "2021-01-01T00:00:00.000Z",
      error: "x509: certificate has expired or is not yet valid",
    },
  ]);
});

test("a refused client that ignores the alert and keeps sending is not read, and loses its connection", async () => {
  let isJudged = false;
  const { promise: bytesRead, resolve: closed } = Promise.withResolvers<number>();
  const admit = async (socket: TLSSocket): Promise<void> => {
    isJudged = true;
    socket.on("close", () => closed(socket.bytesRead));
    throw new Error("tls: refused");
  };
  const server = await listen("client", { admit });
  const tcp = connectTcp({ host: "127.0.0.1", port: server.port, allowHalfOpen: true }).on("error", () => {});
  const deaf = new Duplex({ read() {}, write: (chunk, _, done) => void tcp.write(chunk, () => done()) });
  tcp.on("data", (chunk) => isJudged || deaf.push(chunk));
  const socket = dial(server, good, { socket: deaf, minVersion: "TLSv1.3" });
  socket.write(Buffer.alloc(32 * 2 ** 20));
  expect(await bytesRead).toBeLessThan(2 ** 20);
  socket.destroy();
  tcp.destroy();
});

describe("our client", () => {
  async function put(shown: Built, ...endpoints: readonly TestServer[]): Promise<unknown> {
    const client = connect({
      endpoints: endpoints.map(({ port }) => `https://127.0.0.1:${port}`),
      tls: { caPem: pem([ca]), certPem: pem([shown]), keyPem: keyPem(shown) },
    });
    return client.kv.put("k", "v", { timeoutMs: 60_000 }).finally(() => client.close());
  }

  test.each([
    [
      expired,
      "expired); this client's own certificate is valid from 2020-01-01T00:00:00.000Z to 2021-01-01T",
    ],
    [early, `this client's own certificate is valid from ${new Date(x509(early).validFrom).toJSON()}`],
    [revoked, "certificate revoked)"],
  ])("says what is wrong with its own certificate: case %#", async (shown, text) => {
    await expect(put(shown, await listen("client"))).rejects.toMatchObject({
      problem: "client-certificate",
      message: expect.stringContaining(text),
    });
  });

  test("writes at its next endpoint", async () => {
    // The client chooses where it begins.
    let refusing: number | undefined;
    const admit = async ({ localPort }: TLSSocket): Promise<void> => {
      refusing ??= localPort;
      if (localPort === refusing) throw new Error("tls: refused");
    };
    await put(good, await listen("client", { admit }), await listen("client", { admit }));
    expect(refusals).not.toEqual([]);
  });
});
