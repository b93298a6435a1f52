/**
 * Members and clients reach Go's verdict on a certificate, on every kind of connection. If this fails, a cluster cannot move here from
 * etcd, or somebody gets in whom no CA knows.
 */
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { Socket } from "node:net";
import { join } from "node:path";
import tls from "node:tls";
import { afterEach, describe, expect, test, vi } from "vitest";
import { type Logger, silentLogger } from "../../../src/base/logger.js";
import { connectOptions, prepareTls } from "../../../src/client/connection/tls-settings.js";
import { isValidForHost } from "../../../src/http2/tls/certificate-name.js";
import { type ClientTls, singleRequest } from "../../../src/http2/tls/client-tls.js";
import { noTls } from "../../../src/server/flags/no-tls.js";
import type { TlsConfig } from "../../../src/server/flags/server-config.js";
import { checkAllowed } from "../../../src/server/tls/certificate-rules.js";
import { namesInHostsFile } from "../../../src/server/tls/hosts-file.js";
import { dialTls, listenTls } from "../../../src/server/tls/tls.js";
import { chainFault } from "../../../src/tls/certificate-chain.js";
import { chainError } from "../../../src/tls/tls-error.js";
import {
  type Built,
  build,
  dnsName,
  ext,
  keyPem,
  loopback,
  pem,
  x509,
} from "../../support/certificates/built-certificates.js";
import { certificateFor, chainCases, hostCases } from "../../support/certificates/certificate-cases.js";
import { policy } from "../../support/certificates/tls-policy.js";
import { noDeadline, openChannel } from "../../support/clients/open-channel.js";
import { startServer, type TestServer } from "../../support/network/grpc-server.js";
import { listenOnLoopback } from "../../support/network/ports.js";
import { tempPathForSuite } from "../../support/vitest/fixtures.js";

/** Everything that a patch of Node's TLS could replace. The first value is taken before any connection. */
function tlsGlobals(): readonly unknown[] {
  const socket = new tls.TLSSocket(new Socket());
  const handle: object = Reflect.get(socket, "_handle");
  socket.destroy();
  const shared = [
    tls,
    tls.TLSSocket.prototype,
    tls.Server.prototype,
    Socket.prototype,
    Object.getPrototypeOf(handle),
  ];
  return shared.map((object) => Object.getOwnPropertyDescriptors(object));
}
const globalsBefore = tlsGlobals();

const folder = tempPathForSuite("certificate-verdicts");
const root = build({ name: "usual root", extensions: [ext.ca()] });
const usual = [build({ name: "usual", issuer: root, extensions: [ext.names(loopback)] })];

let running: TestServer | undefined;
let warnings: unknown[] = [];
const log: Logger = {
  ...silentLogger,
  warn: (_caller, text, fields) => warnings.push(fields?.error ?? text),
};

afterEach(async () => {
  await running?.close();
  running = undefined;
  warnings = [];
});

function write(name: string, content: Buffer | string): string {
  writeFileSync(join(folder, name), content);
  return join(folder, name);
}

function configOf(side: string, sent: readonly Built[], trusted: readonly Built[]): TlsConfig {
  const certFile = write(`${side}.crt`, pem(sent));
  const keyFile = write(`${side}.key`, keyPem(sent[0]!));
  return {
    ...noTls,
    certFile,
    keyFile,
    trustedCaFile: write(`${side}-ca.crt`, pem(trusted)),
    clientCertAuth: true,
  };
}

async function listen(sent: readonly Built[], trusted: readonly Built[]): Promise<void> {
  const address = { url: "https://127.0.0.1:1", endpoint: "peer", alsoPlain: false } as const;
  const resolver = { reverse: async () => [], lookup: async () => [] };
  const options = listenTls(configOf("server", sent, trusted), policy, address, {
    log: silentLogger,
    resolver,
  });
  running = await startServer({ tls: options, endpoint: "peer" }, log);
}

const asMember = (
  sent: readonly Built[],
  trusted: readonly Built[],
  host = "127.0.0.1",
): Promise<ClientTls> => dialTls(configOf("client", sent, trusted), policy, log)(host);

const asClient = (trusted: readonly Built[], host = "127.0.0.1"): ClientTls =>
  connectOptions(prepareTls({ caPem: pem(trusted), certPem: pem(usual), keyPem: keyPem(usual[0]!) }), host);

/** Resolves to "served", or to the client's error. */
async function call(tls: ClientTls): Promise<string> {
  try {
    const channel = await openChannel(`127.0.0.1:${running!.port}`, { tls });
    const answer = await channel.unary("/test.Test/Echo", Buffer.from("served"), noDeadline);
    channel.close();
    return String(answer);
  } catch (error) {
    return (error as Error).message;
  }
}

describe.each(chainCases)("$title", ({ sent, trusted, fault }) => {
  const refusal = fault && chainError(fault).message;

  test("the second verifier has Go's verdict", () => {
    expect(chainFault(sent.map(x509), trusted.map(x509), "client")).toBe(fault);
  });

  // Node.js does not load a certificate of its own with a SHA-1 signature.
  if (fault === "INSECURE_SIGNATURE") return;

  test("a member has it for a client, and logs the reason", async () => {
    await listen(usual, trusted);
    expect((await call(await asMember(sent, [root]))) === "served").toBe(refusal === undefined);
    await expect.poll(() => warnings).toEqual(refusal === undefined ? [] : [refusal]);
  });

  test("members and clients have it for a server", async () => {
    await listen(sent, [root]);
    expect(await call(await asMember(usual, trusted))).toBe(refusal ?? "served");
    expect(await call(asClient(trusted))).toBe(refusal ?? "served");
  });
});

test.each(hostCases)("a certificate for %s is valid for %s: %s", (name, host, isValid) => {
  const certificate = x509(certificateFor(name));
  expect(isValidForHost(certificate, host, "etcd")).toBe(isValid);
  const check = () => checkAllowed(certificate, { allowedCommonNames: [], allowedHostnames: [host] });
  if (isValid) expect(check).not.toThrow();
  else expect(check).toThrow("client certificate authentication failed");
});

test("a wildcard above one label is valid for a server, without a warning", async () => {
  await listen([build({ name: "m", issuer: root, extensions: [ext.names(dnsName("*.etcd"))] })], [root]);
  expect(await call(await asMember(usual, [root], "etcd-0.etcd"))).toBe("served");
  expect(await call(asClient([root], "etcd-0.etcd"))).toBe("served");
  expect(warnings).toEqual([]);
  expect(await call(asClient([root], "a.b.etcd"))).toBe(
    "x509: certificate is valid for DNS:*.etcd, not a.b.etcd",
  );
});

test.each([
  ["only in the common name", "a.shop.test", [ext.names(loopback)]],
  ["behind a partial wildcard", "etcd-0.shop.test", [ext.names(dnsName("etcd-*.shop.test"))]],
])("a host that is %s keeps working, with one warning", async (_title, host, extensions) => {
  using emitted = vi.spyOn(process, "emitWarning").mockReturnValue();
  await listen([build({ name: "a.shop.test", issuer: root, extensions })], [root]);
  for (const tls of [await asMember(usual, [root], host), asClient([root], host)])
    expect([await call(tls), await call(tls)]).toEqual(["served", "served"]);
  const warning = expect.stringContaining(`etcd would refuse the certificate of ${host}`);
  expect(warnings).toEqual([warning]);
  expect(emitted.mock.calls).toEqual([[warning, { code: "QUORATE_CERTIFICATE" }]]);
  expect(await call(asClient([root], "other.shop.test"))).toMatch(/^x509: certificate is valid for/);
});

test("a server that is refused receives no byte of the request", async () => {
  const stranger = build({ name: "stranger", extensions: [ext.names(loopback)] });
  let received = "";
  const server = tls.createServer({ cert: pem([stranger]), key: keyPem(stranger) }, (socket) =>
    socket
      .on("error", () => {})
      .on("data", (bytes) => {
        received += bytes;
        socket.end("HTTP/1.1 204 No Content\r\n\r\n");
      }),
  );
  const port = await listenOnLoopback(server);
  const to = { host: "127.0.0.1", port };
  const get = (path: string, trusted: Built) =>
    once(singleRequest(to, asClient([trusted]), { path, timeout: 60_000 }).end(), "response");
  await expect(get("/secret", root)).rejects.toThrow("unknown authority");
  (await get("/public", stranger))[0].resume();
  await once(server.close(), "close");
  expect(received).toContain("/public");
  expect(received).not.toContain("/secret");
});

test("connecting changes no global object, also when the second verifier decides", async () => {
  const odd = [build({ name: "m", issuer: root, extensions: [ext.names(loopback), ext.onlyEncipherment] })];
  await listen(odd, [root]);
  expect([await call(asClient([root])), await call(await asMember(odd, [root]))]).toEqual([
    "served",
    "served",
  ]);
  expect(tlsGlobals()).toEqual(globalsBefore);
});

test("a reverse lookup finds every name of an address in the hosts file, also the first", async () => {
  const path = write(
    "hosts",
    "10.0.0.1\ta.db.test a # b\r\n#10.0.0.1 c\n10.0.0.10 d\nFD00:0::1 e\n10.0.0.1 f\n",
  );
  expect(await namesInHostsFile("10.0.0.1", path)).toEqual(["a.db.test", "a", "f"]);
  expect(await namesInHostsFile("fd00::1", path)).toEqual(["e"]);
  expect(await namesInHostsFile("10.0.0.1", join(folder, "missing"))).toEqual([]);
});
