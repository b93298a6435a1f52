/** Which servers the client trusts, and what it says when TLS fails. */

import "../support/vitest/own-modules.js";
import { X509Certificate } from "node:crypto";
import { mkdirSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { createServer as createNetServer } from "node:net";
import { join } from "node:path";
import { ServerCredentials } from "@grpc/grpc-js";
import { afterAll, afterEach, beforeAll, describe, expect, test, vi } from "vitest";
import { newMessage } from "../../src/base/protobuf/new-message.js";
import type { ConnectOptions, QuorateClient } from "../../src/client/index.js";
import { PutResponse, RangeResponse } from "../../src/gen/etcdserver.js";
import { readSystemCas } from "../../src/tls/trusted-cas.js";
import { type Authority, type KeyPair, makeAuthority } from "../support/certificates/certificates.js";
import { listenOnLoopback } from "../support/network/ports.js";
import { tempPathForSuite } from "../support/vitest/fixtures.js";
import { type FakeServer, startFakeServer } from "./fake-server.js";

const folder = tempPathForSuite("client-tls");
const path = (name: string): string => join(folder, name);
const localhost = "subjectAltName=IP:127.0.0.1,DNS:localhost";
const variables = [
  "SSL_CERT_FILE",
  "SSL_CERT_DIR",
  "NODE_EXTRA_CA_CERTS",
  "GRPC_DEFAULT_SSL_ROOTS_FILE_PATH",
];

let authority: Authority;
let other: Authority;
let server: KeyPair;

beforeAll(() => {
  authority = makeAuthority();
  other = makeAuthority();
  server = authority.issue("server", localhost);
  mkdirSync(path("folder"));
  writeFileSync(path("ca.crt"), authority.ca);
  writeFileSync(path("folder/ca.crt"), authority.ca);
});
afterAll(() => {
  authority.close();
  other.close();
});

const opened: { stop(): void }[] = [];
afterEach(() => {
  for (const resource of opened.splice(0)) resource.stop();
  vi.unstubAllEnvs();
});

const answers = {
  range: () => newMessage(RangeResponse, { count: 1n }),
  put: () => newMessage(PutResponse),
};

async function serve(pair: KeyPair, options: { clientCa?: Buffer; port?: number } = {}): Promise<FakeServer> {
  const { clientCa, port } = options;
  const pairs = [{ cert_chain: pair.cert, private_key: pair.key }];
  const credentials = ServerCredentials.createSsl(clientCa ?? null, pairs, clientCa !== undefined);
  const running = await startFakeServer(answers, credentials, port);
  opened.push(running);
  return running;
}

/** A client of a new process: the authorities are read once in each process. */
async function open(endpoints: readonly string[], tls?: ConnectOptions["tls"]): Promise<QuorateClient> {
  vi.resetModules();
  const { connect } = await import("../../src/client/index.js");
  // The tests of failures that do not wait would exceed their time limit if they did.
  const client = connect({
    endpoints,
    tls,
    balance: "ordered",
    timeouts: { dialMs: 100_000, callMs: 100_000 },
  });
  opened.push({ stop: () => void client.close() });
  return client;
}

function trustOnly(environment: Readonly<Record<string, string>>): void {
  for (const name of variables) vi.stubEnv(name, environment[name] ?? "");
}

describe("without authorities of its own, the client trusts", () => {
  test.each([
    ["SSL_CERT_FILE", "ca.crt"],
    ["SSL_CERT_DIR", "folder"],
    ["NODE_EXTRA_CA_CERTS", "ca.crt"],
  ])("those in %s", async (name, place) => {
    trustOnly({ [name]: path(place) });
    const { endpoint } = await serve(server);
    expect((await (await open([`https://${endpoint}`])).kv.get("k")).count).toBe(1n);
  });

  test("the first file of the system that exists, all folders of the system, and the list of Node.js", () => {
    const [second, third] = [makeAuthority(), makeAuthority()];
    mkdirSync(path("more"));
    writeFileSync(path("second.crt"), second.ca);
    writeFileSync(path("more/third.crt"), third.ca);
    for (const made of [second, third]) made.close();
    const system = {
      files: [path("none.crt"), path("ca.crt"), path("second.crt")],
      folders: [path("none"), path("folder"), path("more")],
    };
    const [ours, seconds, thirds] = [authority, second, third].map(({ ca }) => ca.toString().trim());
    const found = readSystemCas({}, system);
    expect(found.slice(0, 2)).toEqual([ours, thirds]);
    expect(found.length).toBeGreaterThan(50);
    expect(found).not.toContain(seconds);
    // As in Go, each variable replaces one kind of place.
    const file = readSystemCas({ SSL_CERT_FILE: path("second.crt") }, system);
    expect(file).toEqual([seconds, ours, thirds]);
    const folders = readSystemCas({ SSL_CERT_DIR: `${path("none")}:${path("more")}` }, system);
    expect(folders).toEqual([ours, thirds]);
  });

  test("authorities that another one has certified, as in Go", async () => {
    const intermediate = authority.issue("intermediate", "basicConstraints=critical,CA:TRUE");
    const below = makeAuthority(intermediate);
    const { endpoint } = await serve(below.issue("server", localhost));
    below.close();
    const client = await open([`https://${endpoint}`], { caPem: intermediate.cert });
    expect((await client.kv.get("k")).count).toBe(1n);
  });

  test("no others if it has its own", async () => {
    trustOnly({ SSL_CERT_FILE: path("ca.crt") });
    const { endpoint } = await serve(server);
    const client = await open([`https://${endpoint}`], { caPem: other.ca });
    await expect(client.kv.get("k")).rejects.toMatchObject({ problem: "unknown-authority" });
  });
});

test("the authorities are read once for all endpoints with TLS, and not for others", async () => {
  const trustedCas = vi.fn(() => [new X509Certificate(authority.ca)]);
  vi.doMock("../../src/tls/trusted-cas.js", () => ({ trustedCas }));
  try {
    const { endpoint } = await serve(server);
    await open([endpoint, `http://${endpoint}`]);
    expect(trustedCas).not.toHaveBeenCalled();
    const client = await open([endpoint, `https://${endpoint}`, `https://${endpoint}/`], {});
    expect((await client.kv.get("k")).count).toBe(1n);
    expect(trustedCas).toHaveBeenCalledTimes(1);
  } finally {
    vi.doUnmock("../../src/tls/trusted-cas.js");
  }
});

describe("without waiting for the deadline, a call fails if", () => {
  const write = async (endpoint: string, tls: ConnectOptions["tls"]): Promise<unknown> =>
    (await open([`https://${endpoint}`], tls)).kv.put("k", "v").catch((error: unknown) => error);
  const refused = { code: 14, isFinal: true, mayHaveBeenApplied: false };

  test("the client does not accept the server's certificate", async () => {
    const named = authority.issue("server", "subjectAltName=DNS:etcd.example");
    const expired = authority.issue("server", localhost, -1);
    const tls = { caPem: authority.ca };
    const { endpoint } = await serve(server);
    expect(await write(endpoint, { caPem: other.ca })).toMatchObject({
      ...refused,
      problem: "unknown-authority",
      message: `cannot connect to https://${endpoint}: x509: certificate signed by unknown authority`,
    });
    expect(await write((await serve(named)).endpoint, tls)).toMatchObject({
      ...refused,
      problem: "wrong-name",
      message: expect.stringContaining("is valid for DNS:etcd.example, not 127.0.0.1"),
    });
    expect(await write((await serve(expired)).endpoint, tls)).toMatchObject({
      ...refused,
      problem: "expired",
    });
    expect(await write((await serve(named)).endpoint, { ...tls, serverName: "etcd.example" })).toEqual({
      header: undefined,
      prevKv: undefined,
    });
  });

  test("the server requires a certificate of the client", async () => {
    const { endpoint } = await serve(server, { clientCa: authority.ca });
    const failure = await write(endpoint, { caPem: authority.ca });
    expect(failure).toMatchObject({ ...refused, problem: "client-certificate" });
  });

  test("the endpoint is for TLS, and the server answers without it", async () => {
    const plain = createServer();
    const port = await listenOnLoopback(plain);
    opened.push({ stop: () => void plain.close() });
    const failure = await write(`127.0.0.1:${port}`, {});
    expect(failure).toMatchObject({ ...refused, problem: "plain-server" });
  });

  test("a watch would be the first to connect", async () => {
    const client = await open([`https://${(await serve(server)).endpoint}`], { caPem: other.ca });
    await expect(client.watch("k").ready()).rejects.toMatchObject({ problem: "unknown-authority" });
  });
});

describe("a call waits for a server that may come up, and names TLS at its deadline, if", () => {
  const late = { code: 4, isFinal: false, mayHaveBeenApplied: false };
  /** On a busy machine, a handshake can take more than a second. */
  const timeoutMs = 3_000;

  test("the endpoint is for plain TCP, and the server uses TLS", async () => {
    const client = await open([`http://${(await serve(server)).endpoint}`]);
    await expect(client.kv.put("k", "v", { timeoutMs })).rejects.toMatchObject({
      ...late,
      problem: "tls-server",
    });
  });

  test.each([
    ["ends connections during the handshake", Number.POSITIVE_INFINITY],
    ["ended the first one, and has not answered the next one yet", 1],
  ])("the server %s", async (_title, endsMax) => {
    let ends = 0;
    const closing = createNetServer((socket) => {
      socket.on("error", () => {});
      socket.once("data", () => ends++ < endsMax && socket.destroy());
    });
    const port = await listenOnLoopback(closing);
    opened.push({ stop: () => void closing.close() });
    const client = await open([`https://127.0.0.1:${port}`], {});
    await expect(client.kv.put("k", "v", { timeoutMs })).rejects.toMatchObject({
      ...late,
      problem: "plain-server",
    });
  });

  test("only one of two endpoints fails for good", async () => {
    const { endpoint } = await serve(server);
    const client = await open([`https://${endpoint}`, "http://127.0.0.1:1"], { caPem: other.ca });
    await expect(client.kv.put("k", "v", { timeoutMs })).rejects.toMatchObject({
      ...late,
      problem: "unknown-authority",
    });
  });
});

test.each(["http", "https"])("a %s server that has stopped is no failure of TLS", async (scheme) => {
  const running = scheme === "http" ? await startFakeServer(answers) : await serve(server);
  opened.push(running);
  const client = await open([`${scheme}://${running.endpoint}`], { caPem: authority.ca });
  await client.kv.get("k");
  running.stop();
  const failure = await client.kv.put("k", "v", { timeoutMs: 200 }).catch((error: unknown) => error);
  expect(failure).toMatchObject({ name: "QuorateClientError" });
  expect(failure).not.toHaveProperty("problem");
});

test("a client goes on after the server's certificate was renewed", async () => {
  const expired = await serve(authority.issue("server", localhost, -1));
  const client = await open([`https://${expired.endpoint}`], { caPem: authority.ca });
  await expect(client.kv.get("k")).rejects.toMatchObject({ problem: "expired" });
  expired.stop();
  await serve(server, { port: Number(expired.endpoint.split(":")[1]) });
  expect((await client.kv.get("k")).count).toBe(1n);
});

test("a client uses a renewed certificate and a new authority from its next connection on", async () => {
  const issue = (from: Authority): { certPem: Buffer; keyPem: Buffer } => {
    const { cert, key } = from.issue("alice", "extendedKeyUsage=clientAuth");
    return { certPem: cert, keyPem: key };
  };
  let settings = { caPem: authority.ca, ...issue(authority) };
  let running = await serve(server, { clientCa: authority.ca });
  const port = Number(running.endpoint.split(":")[1]);
  const client = await open([`https://${running.endpoint}`], () => settings);
  // A call that the stopping server cancels is not repeated.
  const serves = async (): Promise<void> => {
    await expect.poll(() => client.kv.get("k").catch(() => undefined)).toBeDefined();
  };
  await serves();

  // The new certificate is there, and its key is not yet.
  settings = { ...settings, certPem: issue(authority).certPem };
  running.stop();
  running = await serve(server, { clientCa: authority.ca, port });
  await serves();

  settings = { caPem: other.ca, ...issue(other) };
  running.stop();
  await serve(other.issue("server", localhost), { clientCa: other.ca, port });
  await serves();
});

test("a certificate or key that cannot be used is refused immediately", async () => {
  const { connect } = await import("../../src/client/index.js");
  const { cert } = server;
  const broken = Buffer.from("no certificate");
  for (const tls of [
    { caPem: broken },
    { certPem: broken, keyPem: broken },
    { certPem: cert, keyPem: broken },
  ]) {
    expect(() => connect({ endpoints: ["https://127.0.0.1:1"], tls })).toThrow("cannot use the TLS settings");
  }
});
