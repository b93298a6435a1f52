/** An exception while one connection is set up or parsed closes that connection only. If this fails, one client can crash a member. */
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { afterEach, expect, test, vi } from "vitest";
import { type Logger, silentLogger } from "../../src/base/logger.js";
import { ServerSession } from "../../src/http2/server/server-session.js";
import { singleRequest } from "../../src/http2/tls/client-tls.js";
import { build, ext, keyPem, loopback, pem } from "../support/certificates/built-certificates.js";
import { deferred } from "../support/cleanup.js";
import { noDeadline, openChannel } from "../support/clients/open-channel.js";
import { echoHttp, startServer, staticTls, type TestServer } from "../support/network/grpc-server.js";

const own = build({ name: "server", extensions: [ext.names(loopback)] });
const pair = { cert: pem([own]), key: keyPem(own) };
const bug = new TypeError("a bug");
const throwBug = (): never => {
  throw bug;
};

let running: TestServer;
let logged: unknown[] = [];
const log: Logger = { ...silentLogger, error: (_caller, _text, fields) => logged.push(fields?.error) };

afterEach(async () => {
  vi.restoreAllMocks();
  await running.close();
  logged = [];
});

async function echo(isSecure: boolean): Promise<string> {
  const tls = isSecure ? { ca: pair.cert, ...pair } : undefined;
  const channel = await openChannel(`127.0.0.1:${running.port}`, { tls });
  await using _channel = deferred(() => channel.close());
  return String(await channel.unary("/test.Test/Echo", Buffer.from("hello"), noDeadline));
}

test.each([
  ["a TLS connection is accepted", "refreshed"],
  ["the client is identified", "subject"],
] as const)("while %s", async (_title, step) => {
  const refreshed = vi.fn(async () => undefined);
  const tls = {
    ...pair,
    ca: pair.cert,
    requestCert: true,
    ...staticTls,
    refreshed,
  };
  running = await startServer({ tls }, log);
  if (step === "refreshed") refreshed.mockImplementationOnce(throwBug);
  else vi.spyOn(X509Certificate.prototype, "subject", "get").mockImplementationOnce(throwBug);
  await expect(echo(true)).rejects.toThrow();
  expect(logged).toEqual([bug]);
  expect(await echo(true)).toBe("hello");
});

test("while HTTP/2 frames are parsed", async () => {
  running = await startServer({}, log);
  vi.spyOn(ServerSession.prototype, "request").mockImplementationOnce(throwBug);
  await expect(echo(false)).rejects.toThrow();
  expect(logged).toEqual([bug]);
  expect(await echo(false)).toBe("hello");
});

test("while an HTTP/1.1 request is dispatched", async () => {
  running = await startServer({ http: vi.fn(echoHttp).mockImplementationOnce(throwBug) }, log);
  const to = { host: "127.0.0.1", port: running.port };
  const get = () => once(singleRequest(to, undefined, { path: "/", timeout: 60_000 }).end(), "response");
  await expect(get()).rejects.toThrow();
  expect(logged).toEqual([bug]);
  expect((await get())[0].resume().statusCode).toBe(200);
});
