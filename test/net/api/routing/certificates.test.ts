/** Forwarded calls of users who are known by a certificate. If this fails, they lose their rights, or get those of a member or a standby. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { silentLogger } from "../../../../src/base/logger.js";
import { type ConnectOptions, connect } from "../../../../src/client/index.js";
import { flagTexts } from "../../../../src/embedded/flag-texts.js";
import {
  makeTemporaryDirectory,
  removeTemporaryDirectory,
} from "../../../../src/embedded/temporary-directory.js";
import { type ServerFlags, startServer, type TestServer } from "../../../../src/embedded/testing.js";
import { embedMember, type RunningServer } from "../../../../src/server/embed.js";
import { nodeClock } from "../../../../src/server/process/node-clock.js";
import { makeAuthority } from "../../../support/certificates.js";
import { freePorts } from "../../../support/ports.js";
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

function issue(name: string) {
  const { cert, key } = authority.issue(name, "subjectAltName=IP:127.0.0.1");
  const options: Omit<ConnectOptions, "endpoints"> = {
    tls: { caPem: authority.ca, certPem: cert, keyPem: key },
  };
  return { options, cert: written(`${name}.crt`, cert), key: written(`${name}.key`, key) };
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
const checking = { ...secure, clientCertAuth: true, trustedCaFile: ca };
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

test("a degraded member keeps the user", async () => {
  const peers = (await freePorts(2)).map((port) => `https://127.0.0.1:${port}`);
  const startMember = async (at: number): Promise<RunningServer> => {
    const flags = flagTexts({
      ...checking,
      ...{ name: `m${at}`, dataDir: join(directory, `m${at}`), bcryptCost: 4, unsafeNoFsync: true },
      ...{ listenPeerUrls: peers[at], initialAdvertisePeerUrls: peers[at] },
      initialCluster: peers.map((peer, index) => `m${index}=${peer}`).join(),
      ...{ peerCertFile: root.cert, peerKeyFile: root.key, peerTrustedCaFile: ca, peerClientCertAuth: true },
    });
    const deps: Parameters<typeof embedMember>[1] = {
      clock: nodeClock,
      logger: silentLogger,
      holdsProcess: true,
      alone: false,
      guardsHeap: false,
      reach: (dial) => dial,
      turned: () => {},
    };
    const server = await embedMember(flags, deps);
    onTestFinished(() => server.stop());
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
  takeOverHealth(sick)("lagging", [healthy]);
  const { kv } = client(alice.options);
  expect((await kv.put("a", "1")).header?.memberId).toBe(healthy.member.memberId);
  await expect(kv.put("b", "1")).rejects.toThrow("permission denied");
});
