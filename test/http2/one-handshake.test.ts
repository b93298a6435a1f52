/** A connection has one full TLS handshake, and keeps the identity that was verified in it. */
import { once } from "node:events";
import { type AddressInfo, connect as connectNet } from "node:net";
import { type ConnectionOptions, connect, createServer, type TLSSocket } from "node:tls";
import { afterAll, expect, test } from "vitest";
import type { HttpHandler } from "../../src/http2/server/server-contract.js";
import { clientTls, secureSocket } from "../../src/http2/tls/client-tls.js";
import { connectionIdentity } from "../../src/http2/tls/connection-identity.js";
import { clientContext } from "../../src/http2/tls/tls-context.js";
import { makeCertificates } from "../support/certificates/certificates.js";
import { startServer, staticTls, type TestServer } from "../support/network/grpc-server.js";
import { forAllTests } from "../support/vitest/fixtures.js";

const { ca, server: serverPair, client } = makeCertificates();
const host = "127.0.0.1";
const http: HttpHandler = (request, response) =>
  response.end(`name=${connectionIdentity(request.socket).commonName}`);

const verifying = forAllTests(() =>
  startServer({ http, tls: { ...serverPair, ca, requestCert: true, ...staticTls } }),
);
const open = forAllTests(() =>
  startServer({ http, tls: { ...serverPair, ca, requestCert: false, ...staticTls } }),
);
afterAll(() => Promise.all([verifying.close(), open.close()]));

async function dial({ port }: TestServer, options: ConnectionOptions): Promise<TLSSocket> {
  const socket = connect({ host, port, ca, ...client, ...options });
  await once(socket, "secureConnect");
  return socket;
}

/** Resolves to "accepted", or to the code of the error. */
function renegotiate(socket: TLSSocket): Promise<unknown> {
  return new Promise((resolve) => {
    socket.resume().on("error", (error: NodeJS.ErrnoException) => resolve(error.code));
    socket.renegotiate({}, () => resolve("accepted"));
  }).finally(() => socket.destroy());
}

async function nameAt(socket: TLSSocket): Promise<string | undefined> {
  socket.write("GET / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n");
  return /name=(\w+)/.exec((await socket.toArray()).join(""))?.[1];
}

test.each([[[]], [["http/1.1"]], [["h2"]]])(
  "a listener refuses to renegotiate (ALPN %j)",
  async (ALPNProtocols) => {
    for (const server of [verifying, open]) {
      const socket = await dial(server, { maxVersion: "TLSv1.2", ALPNProtocols });
      // The SETTINGS frame must not arrive during the second handshake.
      if (socket.alpnProtocol === "h2") await once(socket, "data");
      expect(await renegotiate(socket)).toBe("ERR_SSL_NO_RENEGOTIATION");
    }
  },
);

test("an outgoing connection refuses to renegotiate", async () => {
  const server = createServer({ ...serverPair, maxVersion: "TLSv1.2" }).listen(0, host);
  await once(server, "listening");
  const accepted = once(server, "secureConnection");
  const tls = clientTls({ context: clientContext({}, undefined), trusted: undefined, warn() {} }, host);
  const plain = connectNet((server.address() as AddressInfo).port, host);
  const socket = await secureSocket(plain, tls, new AbortController().signal);
  socket.resume().on("error", () => {});
  const finished = socket.getFinished()!;
  const [serverSide] = await accepted;
  const outcome = await new Promise((resolve) => {
    serverSide.resume().on("error", (error: NodeJS.ErrnoException) => resolve(error.code));
    // Node.js emits the event for a refused request too. Only a handshake has a new Finished message.
    socket.on("secure", () => finished.equals(socket.getFinished()!) || resolve("accepted"));
    serverSide.renegotiate({}, () => {});
  });
  socket.destroy();
  serverSide.destroy();
  server.close();
  expect(outcome).toBe("ERR_SSL_NO_RENEGOTIATION");
});

test.each(["TLSv1.2", "TLSv1.3"] as const)("a session of %s is not resumed", async (maxVersion) => {
  const first = connect({ host, port: verifying.port, ca, ...client, maxVersion });
  const issued = once(first, "session");
  expect(await nameAt(first)).toBe("alice");
  const [session] = await issued;
  const second = await dial(verifying, { maxVersion, session });
  expect(second.isSessionReused()).toBe(false);
  expect(await nameAt(second)).toBe("alice");
});

test("a listener that verifies no certificate knows no name", async () => {
  expect(await nameAt(await dial(open, {}))).toBe("undefined");
});
