/**
 * HTTP requests with a client certificate, as programs and browsers send them. If this fails, JSON clients are locked out, or a website
 * acts with the certificate of its visitor. test/interop/production has a real browser.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { request } from "node:https";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { utf8Bytes } from "../../../../src/base/bytes.js";
import { newMessage } from "../../../../src/base/protobuf/new-message.js";
import {
  makeTemporaryDirectory,
  removeTemporaryDirectory,
} from "../../../../src/embedded/temporary-directory.js";
import { type ServerFlags, startServer, type TestServer } from "../../../../src/embedded/testing.js";
import { RangeRequest } from "../../../../src/gen/etcdserver.js";
import { makeAuthority } from "../../../support/certificates/certificates.js";
import { postJson } from "../../../support/clients/http-post.js";
import { openChannel } from "../../../support/clients/open-channel.js";
import { responseTo } from "../../../support/clients/response-to.js";
import { TestWebSocket } from "../../../support/clients/web-socket.js";

type Headers = Readonly<Record<string, string>>;

const directory = makeTemporaryDirectory();
const authority = makeAuthority();
const ca = String(authority.ca);
const [own, root, nameless] = ["server", "root", "/O=nameless"].map((name) => {
  const { cert, key } = authority.issue(name, "subjectAltName=IP:127.0.0.1,DNS:balancer.example");
  return { ca, cert: String(cert), key: String(key) };
});
authority.close();

const [named, otherMember, plainMember] = [
  "https://app.example",
  "https://m2.example:2379",
  "http://m3.example",
];
const foreign = "https://evil.example";
const [served, noUser, refused] = ["served", "etcdserver: user name is empty", "other websites need --cors"];

function written(name: string, pem: string): string {
  writeFileSync(join(directory, name), pem);
  return join(directory, name);
}

function start(flags: ServerFlags): Promise<TestServer> {
  return startServer({
    ...{ listenClientUrls: "https://127.0.0.1:0", bcryptCost: 4, clientCertAuth: true, jsonCertAuth: true },
    advertiseClientUrls: `https://127.0.0.1:0,${otherMember},${plainMember}:80`,
    ...{ certFile: written("crt", own!.cert), keyFile: written("key", own!.key) },
    trustedCaFile: written("ca", ca),
    ...flags,
  });
}

/** It has users, and `named` in --cors. */
let server: TestServer;
/** It has users, and has issued the tokens. */
let byDefault: TestServer;
/** It has users, and lacks --json-cert-auth. */
let withoutFlag: TestServer;
/** It has no users. */
let open: TestServer;
let guestToken: string;
let rootToken: string;

beforeAll(async () => {
  server = await start({ cors: named });
  byDefault = await start({});
  open = await start({});
  withoutFlag = await start({ jsonCertAuth: undefined, auditLog: join(directory, "audit.log") });
  const tls = { caPem: authority.ca, certPem: utf8Bytes(root!.cert), keyPem: utf8Bytes(root!.key) };
  for (const { auth } of [server, byDefault, withoutFlag].map((one) => one.client({ tls }))) {
    for (const name of ["root", "guest"]) await auth.userAdd(name, { password: "pw" });
    await auth.userGrantRole("root", "root");
    await auth.enable();
  }
  const logIn = async (name: string): Promise<string> => {
    const url = `${byDefault.endpoint}/v3/auth/authenticate`;
    return ((await postJson(url, { name, password: "pw" }, { pem: root })).body as { token: string }).token;
  };
  [guestToken, rootToken] = [await logIn("guest"), await logIn("root")];
});
afterAll(async () => {
  await Promise.all([server?.stop(), byDefault?.stop(), open?.stop(), withoutFlag?.stop()]);
  removeTemporaryDirectory(directory);
});

async function send(method: string, url: string, headers: Headers, pem = root) {
  const options = { method, headers, agent: false, ...pem, checkServerIdentity: () => undefined };
  const answer = await responseTo(
    request(url, options).end(method === "POST" ? '{"key":"YQ=="}' : undefined),
  );
  return { status: answer.statusCode!, headers: answer.headers, text: await text(answer) };
}

async function put(headers: Headers, { endpoint } = byDefault, pem = root): Promise<string> {
  const { status, text } = await send("POST", `${endpoint}/v3/kv/put`, headers, pem);
  if (status === 200) return served;
  return text.includes(refused) ? refused : (JSON.parse(text) as { message: string }).message;
}

const browser = { "user-agent": "Mozilla/5.0", "accept-language": "en" };

async function putBySocket(
  own: Headers,
  { endpoint } = byDefault,
  sender: Headers = browser,
): Promise<string> {
  const headers = { ...sender, ...own };
  const url = `${endpoint}/v3/kv/put`;
  const pem = { ...root!, checkServerIdentity: () => undefined };
  const socket = await TestWebSocket.open(url, { headers, pem }).catch((error: Error) => error);
  if (socket instanceof Error) return socket.message === "HTTP status 403" ? refused : socket.message;
  socket.send('{"key":"YQ=="}');
  for await (const { text } of socket.messages())
    return (JSON.parse(text) as { message?: string }).message ?? served;
  return "closed";
}

test.each<[string, Headers, string]>([
  ["a program", {}, served],
  ["Node's fetch", { "sec-fetch-mode": "cors" }, served],
  ["the page of another member", { origin: otherMember, "sec-fetch-site": "same-site" }, served],
  [
    "a page at a name in the certificate",
    { origin: "https://balancer.example", host: "balancer.example" },
    served,
  ],
  ["a site that --cors names", { origin: named }, noUser],
  ["a member's page without TLS", { origin: plainMember }, noUser],
  ["a site whose name was rebound", { origin: foreign, host: "evil.example" }, noUser],
  [
    "a page of a proxy that has replaced the host",
    { origin: foreign, "sec-fetch-site": "same-origin" },
    noUser,
  ],
  ["a page beside that proxy", { origin: foreign, "sec-fetch-site": "same-site" }, refused],
  ["another site", { origin: foreign }, refused],
  ["another port", { origin: "https://127.0.0.1:1" }, refused],
  ["a sandbox, or a redirect", { origin: "null" }, refused],
  [
    "another site, without its origin",
    { "sec-fetch-site": "cross-site", "sec-fetch-dest": "document" },
    refused,
  ],
])("root's certificate from %s", async (_title, headers, outcome) => {
  expect([await put(headers, server), await putBySocket(headers, server)]).toEqual([outcome, outcome]);
});

test("a token takes precedence, also an invalid one, and a certificate without a name needs one", async () => {
  expect(await put({ authorization: guestToken })).toBe("etcdserver: permission denied");
  expect(await put({ authorization: "invalid" })).toBe("etcdserver: invalid auth token");
  expect(await put({}, byDefault, nameless)).toBe(noUser);
  expect(await put({ authorization: rootToken }, byDefault, nameless)).toBe(served);
});

test("without the flag, the name gives no rights, the refusal names the flag, and a token works", async () => {
  const refusal = /^etcdserver: user name is empty: .* only if the member has --json-cert-auth/;
  expect(await put({}, withoutFlag)).toMatch(refusal);
  expect(await putBySocket({}, withoutFlag)).toMatch(refusal);
  expect(await put({}, withoutFlag, nameless)).toBe(noUser);
  // Patroni logs in with its password only after exactly this text.
  const { text } = await send("POST", `${withoutFlag.endpoint}/v3/kv/put`, {});
  expect(JSON.parse(text)).toMatchObject({ code: 3, error: noUser });
  const url = `${withoutFlag.endpoint}/v3/auth/authenticate`;
  const { body } = await postJson(url, { name: "root", password: "pw" }, { pem: root });
  const { token } = body as { token: string };
  expect(await put({ authorization: token }, withoutFlag)).toBe(served);
  expect(await putBySocket({ "sec-websocket-protocol": `Bearer, ${token}` }, withoutFlag)).toBe(served);
  // The audit log still shows through which certificate the call came.
  const audited = () => readFileSync(join(directory, "audit.log"), "utf8");
  await expect.poll(audited).toMatch(/"user":"root","certificate":"root","from":"[^"]+","way":"json"/);
});

test.each(["standby/status", "auth/status"])(
  "an ignored name does not bar %s, which anyone may call",
  async (path) => {
    const { text } = await send("POST", `${withoutFlag.endpoint}/v3/${path}`, {});
    expect(JSON.parse(text)).toHaveProperty("header.cluster_id");
  },
);

test.each(["Forwarded", "Via", "X-Real-IP", "X-Forwarded-For", "X-Forwarded-Proto"])(
  "a request with a proxy's header %s gets no name, and can log in by a token",
  async (header) => {
    const refusal = `${noUser}: the header ${header.toLowerCase()} shows a proxy`;
    expect(await put({ [header]: "any" })).toContain(refusal);
    expect(await putBySocket({ [header]: "any" })).toContain(refusal);
    expect(await put({ [header]: "any", authorization: rootToken })).toBe(served);
    expect(await put({ [header]: "any" }, open)).toBe(served);
  },
);

test("a foreign origin needs a valid token of its own, which no cookie is", async () => {
  const origin = foreign;
  expect([await put({ origin }), await putBySocket({ origin })]).toEqual([refused, refused]);
  expect(await put({ origin, authorization: rootToken })).toBe(served);
  expect(await put({ origin, authorization: "invalid" })).toBe(refused);
  expect(await putBySocket({ origin, "sec-websocket-protocol": `Bearer, ${rootToken}` })).toBe(served);
  expect(await putBySocket({ origin, cookie: `token=${rootToken}` })).toBe(refused);
  // A WebSocket ignores this header, and must not fall back to the certificate.
  expect(await putBySocket({ origin, authorization: guestToken })).toBe(noUser);
  expect(await putBySocket({ "sec-fetch-site": "cross-site", authorization: guestToken })).toBe(noUser);
});

test("a token admits no foreign origin where --cors lacks *", async () => {
  const url = `${server.endpoint}/v3/auth/authenticate`;
  const { body } = await postJson(url, { name: "root", password: "pw" }, { pem: root });
  const authorization = (body as { token: string }).token;
  expect(await put({ origin: named, authorization }, server)).toBe(served);
  expect(await put({ origin: foreign, authorization }, server)).toBe(refused);
});

test("without users the certificate is all that a client needs, so another site is refused too", async () => {
  expect(await put({ origin: open.endpoint }, open)).toBe(served);
  expect(await put({ origin: foreign }, open)).toBe(refused);
  expect(await put({ origin: foreign, authorization: "any" }, open)).toBe(refused);
});

test("a WebSocket library may make up an origin, and gets no name for it", async () => {
  const madeUp = { origin: "http://localhost/" };
  expect(await putBySocket(madeUp, open, {})).toBe(served);
  expect(await putBySocket(madeUp, byDefault, {})).toBe(noUser);
  expect(await putBySocket(madeUp, server, {})).toBe(refused);
  for (const sign of Object.entries({ ...browser, "sec-fetch-site": "cross-site" }))
    expect(await putBySocket(madeUp, open, Object.fromEntries([sign]))).toBe(refused);
});

test("another site reads no page, and can only link to those without an effect", async () => {
  const status = async (path: string, headers: Headers) =>
    (await send("GET", byDefault.endpoint + path, headers)).status;
  const from = (site: string, destination: string) => ({
    "sec-fetch-site": site,
    "sec-fetch-dest": destination,
  });
  expect(await status("/metrics", { origin: foreign })).toBe(403);
  expect(await status("/version", from("same-site", "script"))).toBe(403);
  expect(await status("/version", from("cross-site", "document"))).toBe(200);
  expect(await status("/debug/vars", from("none", "document"))).toBe(200);
  for (const path of ["/debug/vars", "/%64ebug/vars"])
    expect(await status(path, from("cross-site", "document"))).toBe(403);
});

test("a member without a dashboard lets that of another member read its answers", async () => {
  const preflight = (origin: string) => send("OPTIONS", `${open.endpoint}/v3/kv/put`, { origin });
  expect((await preflight(otherMember)).headers).toMatchObject({
    "access-control-allow-origin": otherMember,
    "access-control-allow-credentials": "true",
  });
  expect((await preflight(foreign)).status).toBe(403);
});

test("a page that may call does not get the name by gRPC either, but a library or a proxy keeps its own", async () => {
  const channel = await openChannel(new URL(server.endpoint).host, { tls: root });
  onTestFinished(() => channel.close());
  const range = RangeRequest.encode(newMessage(RangeRequest, { key: utf8Bytes("a") })).finish();
  const read = (metadata: Headers) =>
    channel.unary("/etcdserverpb.KV/Range", range, { timeoutMs: undefined, metadata });
  await read({});
  await expect(read({ origin: named, ...browser })).rejects.toThrow(noUser);
  const marks = { "user-agent": "grpc-go/1.80.0", "x-grpc-web": "1" };
  const { headers } = await send("OPTIONS", server.endpoint, { origin: named });
  for (const [name, value] of Object.entries(marks)) {
    await read({ origin: named, [name]: value });
    expect(headers).toHaveProperty("access-control-allow-headers", expect.not.stringMatching(`${name}|\\*`));
  }
});

test("a page whose name was rebound cannot pass for a proxy of gRPC-Web", async () => {
  const range = RangeRequest.encode(newMessage(RangeRequest, { key: utf8Bytes("a") })).finish();
  const read = async (servername: string, metadata: Headers) => {
    // The browser's user has dismissed the warning about the server's certificate.
    const tls = { ...root!, servername, rejectUnauthorized: false };
    const channel = await openChannel(new URL(server.endpoint).host, { tls });
    onTestFinished(() => channel.close());
    return channel.unary("/etcdserverpb.KV/Range", range, { timeoutMs: undefined, metadata });
  };
  const marked = { origin: foreign, "x-grpc-web": "1" };
  await expect(read("evil.example", marked)).rejects.toThrow(noUser);
  await read("balancer.example", marked);
  await read("evil.example", {});
});
