/** Forwarded calls of users who are known by a certificate. If this fails, they lose their rights, or get those of a member or a standby. */
import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { utf8Bytes } from "../../../../src/base/bytes.js";
import { silentLogger } from "../../../../src/base/logger.js";
import { newMessage } from "../../../../src/base/protobuf/new-message.js";
import { type ConnectOptions, connect } from "../../../../src/client/index.js";
import { flagTexts } from "../../../../src/embedded/flag-texts.js";
import {
  makeTemporaryDirectory,
  removeTemporaryDirectory,
} from "../../../../src/embedded/temporary-directory.js";
import { type ServerFlags, startServer, type TestServer } from "../../../../src/embedded/testing.js";
import { RangeRequest } from "../../../../src/gen/etcdserver.js";
import type { CallMetadata } from "../../../../src/http2/client/client.js";
import { noConnection } from "../../../../src/http2/rpc.js";
import { forwardedPath } from "../../../../src/net/api/routing/forwarded.js";
import { introductionMetadata } from "../../../../src/net/peer/metadata.js";
import { embedMember, type RunningServer } from "../../../../src/server/embed.js";
import { nodeClock } from "../../../../src/server/process/node-clock.js";
import { makeAuthority } from "../../../support/certificates/certificates.js";
import { postJson } from "../../../support/clients/http-post.js";
import { openChannel } from "../../../support/clients/open-channel.js";
import { freePorts } from "../../../support/network/ports.js";
import { takeOverHealth } from "./degrade.js";

const directory = makeTemporaryDirectory();
const authority = makeAuthority();
afterAll(() => {
  authority.close();
  removeTemporaryDirectory(directory);
});

function written(name: string, pem: Buffer): string {
  writeFileSync(join(directory, name), pem);
  return join(directory, name);
}

function issue(name: string, file = name) {
  const { cert, key } = authority.issue(name, "subjectAltName=IP:127.0.0.1");
  const options: Omit<ConnectOptions, "endpoints"> = {
    tls: { caPem: authority.ca, certPem: cert, keyPem: key },
  };
  return { options, cert: written(`${file}.crt`, cert), key: written(`${file}.key`, key) };
}

const ca = written("ca.crt", authority.ca);
// The members have the name of the most powerful user, as many do.
const [root, alice, link] = [issue("root"), issue("alice"), issue("link")];
const secure = {
  listenClientUrls: "https://127.0.0.1:0",
  advertiseClientUrls: "https://127.0.0.1:0",
  certFile: root.cert,
  keyFile: root.key,
};
const checking = { ...secure, clientCertAuth: true, jsonCertAuth: true, trustedCaFile: ca };
const standbyOf = ({ endpoint }: TestServer, { cert, key } = root): ServerFlags => ({
  standbyOf: [endpoint],
  standbyForward: true,
  standbyTrustedCaFile: ca,
  standbyCertFile: cert,
  standbyKeyFile: key,
});

async function start(flags: ServerFlags): Promise<TestServer> {
  const server = await startServer({ bcryptCost: 4, ...flags });
  onTestFinished(() => server.stop());
  return server;
}

/** Alice may write the key "a". */
async function addUsers(server: Pick<TestServer, "client">): Promise<void> {
  const { auth } = server.client(root.options);
  for (const name of ["root", "alice"]) await auth.userAdd(name, { password: "pw" });
  await auth.userGrantRole("root", "root");
  await auth.roleAdd("a");
  await auth.roleGrantPermission("a", "readwrite", "a");
  await auth.userGrantRole("alice", "a");
  await auth.enable();
}

async function follows(standby: TestServer, options = root.options): Promise<void> {
  const client = standby.client(options);
  await expect.poll(async () => (await client.standby.status()).timeMs > 0n).toBe(true);
}

const putsIn = (log: string): unknown[] =>
  readFileSync(log, "utf8")
    .split("\n")
    .filter((line) => line.includes("KV/Put"))
    .map((line) => JSON.parse(line));

test("a standby keeps the user, and only the primary audits the call", async () => {
  const [primaryLog, standbyLog] = [join(directory, "primary.log"), join(directory, "standby.log")];
  const primary = await start({ ...checking, auditLog: primaryLog });
  await addUsers(primary);
  const standby = await start({ ...checking, ...standbyOf(primary), auditLog: standbyLog });
  await follows(standby);
  const { kv } = standby.client(alice.options);
  await kv.put("a", "1");
  await expect(kv.put("b", "1")).rejects.toThrow("permission denied");
  const line = { user: "alice", certificate: "alice" };
  await expect
    .poll(() => putsIn(primaryLog))
    .toMatchObject([line, { ...line, error: "etcdserver: permission denied" }]);
  await standby.stop();
  expect(putsIn(standbyLog)).toEqual([]);
});

test("a standby whose certificate is not that of an administrator cannot speak for users, and says so", async () => {
  const primary = await start(checking);
  await addUsers(primary);
  const standby = await start({ ...checking, ...standbyOf(primary, link), standbyUser: "root:pw" });
  await follows(standby);
  await expect(standby.client(alice.options).kv.put("a", "1")).rejects.toThrow(
    "--standby-cert-file names a user with the role root",
  );
  // It is no denial: a client that knows the primary continues there.
  await using both = connect({ ...alice.options, endpoints: [standby.endpoint, primary.endpoint] });
  for (const value of ["1", "2"]) await both.kv.put("a", value);
  const refusal = await standby
    .client(alice.options)
    .kv.put("a", "1")
    .catch((error: Error) => error.message);
  expect(refusal).toContain(primary.endpoint);
  await standby.client({ ...alice.options, auth: { user: "alice", password: "pw" } }).kv.put("a", "1");
});

test("a client without a certificate does not get the rights of the standby's", async () => {
  const primary = await start(checking);
  const standby = await start(standbyOf(primary));
  await follows(standby, {});
  await expect(standby.client().kv.put("a", "1")).rejects.toThrow("the call is not forwarded");
  await addUsers(primary);
  await expect
    .poll(() =>
      standby
        .client()
        .kv.put("a", "1")
        .catch((error: Error) => error.message),
    )
    .toContain("user name is empty");
});

test("nor does a JSON client at a plaintext URL of a standby that checks certificates", async () => {
  const primary = await start(checking);
  const [plain, secured] = (await freePorts(2)).map(
    (port, at) => `${at ? "https" : "http"}://127.0.0.1:${port}`,
  );
  const urls = { listenClientUrls: `${plain},${secured}`, advertiseClientUrls: plain };
  await follows(await start({ ...checking, ...urls, ...standbyOf(primary) }), {});
  const refused = await postJson(`${plain}/v3/kv/put`, { key: "YQ==" });
  expect(JSON.stringify(refused.body)).toContain("the call is not forwarded");
  const tls = {
    ca: String(authority.ca),
    cert: readFileSync(alice.cert, "utf8"),
    key: readFileSync(alice.key, "utf8"),
  };
  expect((await postJson(`${secured}/v3/kv/put`, { key: "YQ==" }, { pem: tls })).status).toBe(200);
});

const peerTlsOf = ({ cert, key }: typeof root): ServerFlags => ({
  ...{ peerCertFile: cert, peerKeyFile: key },
  ...{ peerTrustedCaFile: ca, peerClientCertAuth: true },
});

/** Two members with users. The first is degraded. */
async function startPair(scheme: "http" | "https", ...ownFlags: readonly [ServerFlags, ServerFlags]) {
  const peers = (await freePorts(2)).map((port) => `${scheme}://127.0.0.1:${port}`);
  const startMember = async (at: number): Promise<RunningServer> => {
    const flags = flagTexts({
      ...checking,
      ...{ name: `m${at}`, dataDir: mkdtempSync(join(directory, "m")), bcryptCost: 4, unsafeNoFsync: true },
      ...{ listenPeerUrls: peers[at], initialAdvertisePeerUrls: peers[at] },
      initialCluster: peers.map((peer, index) => `m${index}=${peer}`).join(),
      ...ownFlags[at],
    });
    const deps: Parameters<typeof embedMember>[1] = {
      clock: nodeClock,
      logger: silentLogger,
      holdsProcess: true,
      alone: false,
      guardsMemory: false,
      reach: (dial) => dial,
      turned: () => {},
    };
    const server = await embedMember(flags, deps);
    onTestFinished(() => server.abort());
    await server.ready;
    return server;
  };
  const [sick, healthy] = await Promise.all([startMember(0), startMember(1)]);
  const client = (options = {}) => {
    const connected = connect({ ...options, endpoints: sick.clientUrls });
    onTestFinished(() => connected.close());
    return connected;
  };
  await addUsers({ client });
  const setHealth = takeOverHealth(sick);
  setHealth("lagging", [healthy]);
  /** Alice has her rights and no others. Resolves with the member that has served her. */
  const servesAlice = async (): Promise<"sick" | "healthy"> => {
    const { kv } = client(alice.options);
    const { header } = await kv.put("a", "1");
    await expect(kv.put("b", "1")).rejects.toThrow("permission denied");
    return header?.memberId === sick.member.memberId ? "sick" : "healthy";
  };
  /** Sends a read to the peer port of the healthy member, in the name of the other one. */
  const forwardAs = async (caller: typeof root | undefined, claim: CallMetadata, from = sick) => {
    const tls = caller && {
      ca: authority.ca,
      cert: readFileSync(caller.cert),
      key: readFileSync(caller.key),
    };
    const channel = await openChannel(new URL(peers[1]!).host, { tls });
    onTestFinished(() => channel.close());
    const { clusterId, memberId: to } = healthy.member;
    const introduction = {
      clusterId,
      from: from.member.memberId,
      to,
      urls: [],
      lineage: from.member.parts.peers.lineage,
    };
    const metadata = { ...introductionMetadata(introduction), ...claim };
    const request = RangeRequest.encode(newMessage(RangeRequest, { key: utf8Bytes("b") })).finish();
    return channel.unary(forwardedPath("/etcdserverpb.KV/Range"), request, {
      timeoutMs: undefined,
      metadata,
    });
  };
  return { sick, healthy, client, setHealth, servesAlice, forwardAs };
}

const asRoot = { "x-client-name": "root" };
const noProof = "unless it calls over mutual TLS";

test("a degraded member keeps the user, and a user with the same CA and address cannot pass for a member", async () => {
  const { healthy, servesAlice, forwardAs } = await startPair("https", peerTlsOf(root), peerTlsOf(root));
  expect(await servesAlice()).toBe("healthy");
  await forwardAs(root, asRoot);
  await expect(forwardAs(alice, asRoot)).rejects.toThrow(noProof);
  await expect(forwardAs(alice, asRoot, healthy)).rejects.toThrow(noProof);
});

test("a member's proof is its key, also a new one, and not its name or the key of another member", async () => {
  const [own, namesake] = [issue("m0"), issue("m0", "namesake")];
  const { healthy, setHealth, servesAlice, forwardAs } = await startPair(
    "https",
    peerTlsOf(own),
    peerTlsOf(link),
  );
  expect(await servesAlice()).toBe("healthy");
  await expect(forwardAs(namesake, asRoot)).rejects.toThrow(noProof);
  await expect(forwardAs(link, asRoot)).rejects.toThrow(noProof);

  issue("m0");
  // The member looks at its new key, while the connection with the old one is open.
  await expect(forwardAs(namesake, asRoot)).rejects.toThrow(noProof);
  expect(await servesAlice()).toBe("healthy");
  issue("m0");
  setHealth(undefined);
  setHealth("lagging", [healthy]);
  expect(await servesAlice()).toBe("healthy");
});

test("a member that calls with --peer-client-cert-file forwards too, and that key proves no other member", async () => {
  const calling = { ...peerTlsOf(root), peerClientCertFile: link.cert, peerClientKeyFile: link.key };
  const { healthy, servesAlice, forwardAs } = await startPair("https", calling, peerTlsOf(root));
  expect(await servesAlice()).toBe("healthy");
  await expect(forwardAs(alice, asRoot)).rejects.toThrow(noProof);
  await expect(forwardAs(link, asRoot, healthy)).rejects.toThrow(noProof);
});

test("over plaintext no name counts and nothing is served without a certificate, and the member serves its user itself", async () => {
  const { client, servesAlice, forwardAs } = await startPair("http", {}, {});
  expect(await servesAlice()).toBe("sick");
  await expect(forwardAs(undefined, asRoot)).rejects.toThrow(noProof);
  await client(root.options).auth.disable();
  await expect(forwardAs(undefined, {})).rejects.toThrow(noProof);
});

test.each<[string, ServerFlags, ServerFlags]>([
  ["--peer-auto-tls verifies nobody", { peerAutoTls: true }, { peerAutoTls: true }],
  [
    "the other member knows no user by a certificate",
    peerTlsOf(root),
    { ...peerTlsOf(root), clientCertAuth: false },
  ],
])("a degraded member serves its user itself if %s", async (_title, ...flags) => {
  const { servesAlice } = await startPair("https", ...flags);
  expect(await servesAlice()).toBe("sick");
});

test("a member that is cut off and has no proof redirects, because it could serve nothing", async () => {
  const { sick, healthy, setHealth } = await startPair("http", {}, {});
  setHealth("cutOff", [healthy]);
  const tls = { ca: authority.ca, cert: readFileSync(alice.cert), key: readFileSync(alice.key) };
  const channel = await openChannel(new URL(sick.clientUrls[0]!).host, { tls });
  onTestFinished(() => channel.close());
  const request = RangeRequest.encode(newMessage(RangeRequest, { key: utf8Bytes("a") })).finish();
  const asGo = { timeoutMs: 60_000, metadata: { "client-api-version": "3.7" } };
  await expect(channel.unary("/etcdserverpb.KV/Range", request, asGo)).rejects.toThrow(noConnection.message);
});
