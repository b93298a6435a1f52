/** If these fail, anybody can read or take over a cluster that was installed with a password, or its operator is locked out. */
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { silentLogger } from "../../../src/base/logger.js";
import { connect } from "../../../src/client/index.js";
import { QuorateServer, type ServerOptions } from "../../../src/embedded/server.js";
import { readRootSecret } from "../../../src/extensions/root-password/password-file.js";
import { passwordHasher } from "../../../src/server/password-hasher.js";
import { postJson } from "../../support/clients/http-post.js";
import { freePorts } from "../../support/network/ports.js";
import { tempDirForEachTest } from "../../support/vitest/fixtures.js";

const hash = await passwordHasher.hash("secret", 4);
let urls: readonly string[];
let warnings: string[];
const servers: QuorateServer[] = [];

const directory = tempDirForEachTest("root-password");
beforeEach(async () => {
  urls = (await freePorts(4)).map((port) => `http://127.0.0.1:${port}`);
  warnings = [];
});
afterEach(() => Promise.all(servers.splice(0).map((server) => server.stop())));

function saved(content: string | Buffer): string {
  const path = join(directory.path, "password");
  writeFileSync(path, content);
  return path;
}

function start(at: 0 | 1, flags: Partial<ServerOptions> = {}): Promise<QuorateServer> {
  const server = new QuorateServer({
    name: `m${at}`,
    dataDir: join(directory.path, `m${at}`),
    listenClientUrls: urls[at],
    listenPeerUrls: urls[at + 2],
    bcryptCost: 4,
    logger: { ...silentLogger, warn: (_caller, message) => warnings.push(message) },
    ...flags,
  });
  servers.push(server);
  return server.start();
}

const bothMembers = () => `m0=${urls[2]},m1=${urls[3]}`;
const statusOf = async (path: string) => (await fetch(urls[0] + path)).status;

/** The answer as text. */
async function post(path: string, request: object, { at = 0, token = "" } = {}): Promise<string> {
  const options = token === "" ? {} : { headers: { Authorization: token } };
  return JSON.stringify((await postJson(`${urls[at]}/v3/${path}`, request, options)).body);
}

async function logIn(password: string, at = 0): Promise<string> {
  return JSON.parse(await post("auth/authenticate", { name: "root", password }, { at })).token ?? "";
}

describe("the file", () => {
  test.each([
    ["no line end", " sécret "],
    ["a Unix line end", " sécret \n"],
    ["a byte-order mark and a blank line", "\ufeff sécret \r\n\r\n"],
    ["UTF-16", Buffer.from("\ufeff sécret \r\n", "utf16le")],
  ])("may have %s", (_name, content) => {
    expect(readRootSecret(saved(content))).toEqual({ password: " sécret " });
  });

  test.each(["", ":", "root:", "admin:", " ", "\ufeff\troot: "])("may have a hash after %j", (user) => {
    expect(readRootSecret(saved(`${user}${hash} \r\n \r\n`))).toEqual({ hash });
  });

  test.each([
    ["is empty", " \n"],
    ["more than one line", "one\ntwo\n"],
    ["longer than 72 bytes", "é".repeat(37)],
    ["not text", Buffer.from("sécret", "latin1")],
    ["not text", Buffer.from("secret", "utf16le")],
    ["not text", Buffer.from("\ufeffsecr\ud800t", "utf16le")],
    ["only bcrypt", `$6$salt$${"a".repeat(86)}`],
    ["malformed", hash.slice(0, -1)],
  ])("is refused with %j", (reason, content) => {
    expect(() => readRootSecret(saved(content))).toThrow(reason);
  });

  test.each([
    "root:rqXexS6ZhobKA",
    `admin:$apr1$salt$${"a".repeat(22)}`,
    ` $5$rounds=5000$salt$${"a".repeat(43)}`,
    `$argon2id$v=19$m=16,t=2,p=1$c2FsdA$${"a".repeat(22)}`,
    "{SHA}5en6G6MezRroT3XKqkdPOmY/BfQ=",
    `"${hash}"`,
  ])("is a mistake with hash %#, which the error does not show", (line) => {
    const { mistake } = readRootSecret(saved(line));
    expect(mistake?.message).toContain("htpasswd -nBC");
    expect(mistake?.message).not.toContain(line.slice(-10));
  });

  test.each(["# kept in the vault", "#", " #\tnote"])("is a mistake with the comment %j", (line) => {
    expect(readRootSecret(saved(`${line}\n`)).mistake?.message).toContain("looks like a comment");
  });

  test.each(["#secret", "a # b", "root", "rqXexS6ZhobKA", "a:b", "$ecret$1$", "$6$dollars", "{ABC}d"])(
    "may have the password %s",
    (password) => {
      expect(readRootSecret(saved(password))).toEqual({ password });
    },
  );

  test("must exist", async () => {
    const rootPasswordFile = join(directory.path, "missing");
    await expect(start(0, { rootPasswordFile })).rejects.toThrow("missing: no such file");
  });
});

test("a new cluster serves no client until authentication is on", async () => {
  const flags = { rootPasswordFile: saved("secret\n"), initialCluster: bothMembers() };
  const first = start(0, flags);
  await expect.poll(() => statusOf("/livez")).toBe(200);
  const read = { key: "aw==", serializable: true };
  const waiting = [
    post("auth/user/add", { name: "root", password: "other" }),
    post("maintenance/snapshot", {}),
    post("kv/put", { key: "aw==" }),
  ];
  // It cannot tell a new cluster from one that is rebuilding it.
  expect(await post("kv/range", read)).toContain("has not caught up with the users");
  const readiness = await fetch(`${urls[0]}/readyz/takes_writes`);
  expect([readiness.status, await readiness.text()]).toEqual([
    503,
    expect.stringContaining("does not know yet"),
  ]);
  expect(await post("maintenance/status", {})).toContain("no leader");

  await Promise.all([first, start(1, flags)]);
  for (const answer of await Promise.all(waiting))
    expect(answer).toMatch(/not caught up|not enabled yet|user name is empty|timed out/);
  expect(await post("kv/range", read)).toContain("user name is empty");
  const token = await logIn("secret");
  expect(await post("kv/range", read, { token })).toContain("header");
  expect(await post("auth/disable", {}, { token })).toContain("without --root-password-file");
  await expect.poll(() => statusOf("/readyz")).toBe(200);
  expect(warnings.join()).not.toContain("root keeps");
});

test("a member that joins says nothing false about authentication, and serves logins before its promotion", async () => {
  const rootPasswordFile = saved("secret");
  await start(0, { rootPasswordFile });
  await using admin = connect({ endpoints: [urls[0]!], auth: { user: "root", password: "secret" } });
  await admin.cluster.memberAdd([urls[3]!], { autoPromote: true });
  let hasStarted = false;
  const flags = { rootPasswordFile, initialCluster: bothMembers(), initialClusterState: "existing" } as const;
  const joining = start(1, flags).finally(() => {
    hasStarted = true;
  });
  const login = { name: "root", password: "secret" };
  const answers: string[] = [];
  do answers.push(await post("auth/authenticate", login, { at: 1 }).catch(() => "its port is closed"));
  while (!hasStarted || (await admin.cluster.memberList()).members.some(({ isLearner }) => isLearner));
  await joining;
  expect(answers.filter((answer) => /not enabled|learner/.test(answer))).toEqual([]);
  expect(await logIn("secret", 1)).not.toBe("");
  expect(warnings).not.toContain("failed to enable authentication; retrying");
});

test("a hash in the file is not itself the password", async () => {
  await start(0, { rootPasswordFile: saved(hash) });
  expect(await logIn("secret")).not.toBe("");
  expect(await logIn(hash)).toBe("");
});

test("another kind of hash creates no root, but a cluster that has its root still starts", async () => {
  const line = "root:{SHA}5en6G6MezRroT3XKqkdPOmY/BfQ=";
  const refused = expect(start(0, { rootPasswordFile: saved(line) })).rejects.toThrow();
  expect(String(await once(servers[0]!, "error"))).toContain("only bcrypt is supported");
  await refused;
  await (await start(0, { rootPasswordFile: saved("secret") })).stop();
  warnings = [];
  await start(0, { rootPasswordFile: saved(line) });
  expect(await logIn("secret")).not.toBe("");
  expect(warnings).toContain("--root-password-file cannot create root");
});

test("an existing root keeps its password, with a warning", async () => {
  const before = await start(0);
  await post("auth/user/add", { name: "root", password: "older" });
  await before.stop();
  await start(0, { rootPasswordFile: saved("secret") });
  expect(await logIn("older")).not.toBe("");
  expect(await logIn("secret")).toBe("");
  expect(warnings.join()).toContain("root keeps its password");
});

test("authentication comes back after a member without the flag has disabled it", async () => {
  const initialCluster = bothMembers();
  await Promise.all([
    start(0, { initialCluster, rootPasswordFile: saved("secret") }),
    start(1, { initialCluster }),
  ]);
  expect(await post("auth/disable", {}, { at: 1, token: await logIn("secret") })).toContain("header");
  await expect.poll(() => logIn("secret", 1)).not.toBe("");
});

test("a standby adds no user of its own, and serves once its primary has authentication", async () => {
  const primary = await start(1);
  const rootPasswordFile = saved("secret");
  const standby = start(0, { rootPasswordFile, standbyOf: urls[1], standbyUser: "root:secret" });
  const read = () => post("kv/range", { key: "aw==", serializable: true });
  await expect.poll(read).toContain("enable it at the primary");
  // After etcd's error for that, a client would continue without its login.
  expect(await post("auth/authenticate", { name: "root", password: "secret" })).toContain('"code":14');
  await primary.stop();
  await Promise.all([standby, start(1, { rootPasswordFile })]);
  expect(await read()).toContain("user name is empty");
});

test("once authentication is on, root's `member force` gets as far as without the flag", async () => {
  await start(0, { rootPasswordFile: saved("secret") });
  await using root = connect({ endpoints: [urls[0]!], auth: { user: "root", password: "secret" } });
  await expect(root.cluster.memberForce("1")).rejects.toThrow("runs without");
});
