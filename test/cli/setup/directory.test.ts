/** What `quorate setup` does to its directory, without a cluster. If this fails, an operator can lose a key, or gets files that do not work. */
import { generateKeyPairSync, X509Certificate } from "node:crypto";
import {
  appendFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { identityToRecipient } from "age-encryption";
import { beforeEach, expect, test } from "vitest";
import { parse } from "yaml";
import { serviceOf } from "../../../src/cli/setup/app-grants.js";
import { Draft } from "../../../src/cli/setup/draft.js";
import { writeCertificate } from "../../../src/tls/write-certificate.js";
import { freePorts } from "../../support/network/ports.js";
import { contentsOf, daysAgo } from "./files.js";
import {
  at,
  bucket,
  certificate,
  changedSince,
  credentials,
  directory,
  hosts,
  parent,
  read,
  refuses,
  setup,
  succeeds,
  useNewDirectory,
} from "./offline.js";

beforeEach(useNewDirectory);

test("a host gets its own keys and no other, only certificates are public, and a second run changes nothing", async () => {
  const text = await succeeds("cluster", ...hosts, bucket);
  expect(text).toContain(`tar -cC ${at("hosts/fd00::2")} . | ssh root@fd00::2 'cd `);
  expect(text).toMatch(/safe place[\s\S]*backup-key\.txt/);
  const files = contentsOf(directory);
  const withKeys = Object.keys(files).filter((path) => /PRIVATE KEY|AGE-SECRET/.test(files[path]!));
  expect(withKeys.filter((path) => path.startsWith("hosts/10.0.0.1/"))).toEqual([
    "hosts/10.0.0.1/peer.key",
    "hosts/10.0.0.1/server.key",
  ]);
  expect(new Set(withKeys.map((path) => files[path])).size).toBe(withKeys.length);
  const open = Object.keys(files).filter(
    (path) => !path.endsWith(".crt") && (statSync(at(path)).mode & 0o777) !== 0o600,
  );
  expect([open, statSync(directory).mode & 0o777]).toEqual([[], 0o700]);
  expect(`${await identityToRecipient(read("backup-key.txt").split("\n")[1]!)}\n`).toBe(
    read("hosts/10.0.0.1/backup-recipients.txt"),
  );
  expect(read("hosts/10.0.0.1/bucket.env")).toContain("AWS_SECRET_ACCESS_KEY='se$cret'\n");
  expect(read("hosts/db3.example.com/settings.env")).toMatch(
    /CLUSTER=m1=https:\/\/10.0.0.1:2380,b=https:\/\/\[fd00::2\]:2380,m3=https:\/\/db3.example.com:2380\n[\s\S]*LISTEN_CLIENT_URLS=https:\/\/0.0.0.0:2379\n/,
  );

  expect(await succeeds("cluster", ...hosts, bucket)).toContain("Nothing has changed");
  const other = await setup(["cluster", ...hosts, bucket], {
    ...credentials,
    AWS_SECRET_ACCESS_KEY: "new",
    AWS_PROFILE: "p",
  });
  expect(other.text).toMatch(/keeps its credentials[\s\S]*do not get AWS_PROFILE/);
  expect(changedSince(files)).toEqual([]);
  await refuses(["cluster", ...hosts], "other arguments: m1=10.0.0.1 b=fd00::2 m3=db3.example.com --bucket");
  await refuses(["cluster", "10.0.0.1", "10.0.0.2", "10.0.0.3", bucket], "other arguments");
});

test.each([[hosts], [["--compose"]]])(
  "a bucket that is added to %j gives the same files as one from the start",
  async (args) => {
    const settings = () => {
      const files = Object.entries(contentsOf(directory));
      return Object.fromEntries(
        files.map(([path, text]) => [path, /\.(?:env|yaml|json)$/.test(path) && text]),
      );
    };
    await succeeds("cluster", ...args, bucket);
    const wanted = settings();
    rmSync(directory, { recursive: true });
    await succeeds("cluster", ...args);
    await succeeds("cluster", ...args, bucket);
    expect(settings()).toEqual(wanted);
  },
);

test("no prefix brings the DNS records of another", () => {
  expect(["shop/", "Shop/", "pay.shop/"].map(serviceOf)).toEqual(["shop", undefined, undefined]);
});

test.each([
  [[], "name the hosts"],
  ...[
    "10.0.0.256",
    "10.0.1",
    "0x7f.1",
    "https://a",
    "a b",
    "$(id)",
    "a;b",
    "a:b",
    "[a]",
    "fe80::1%eth0",
    "a,b",
    "..",
    "m1=",
    "a\n",
  ].map((address): [string[], string] => [[address], "invalid address"]),
  [["0.0.0.0"], "name the address"],
  [["::"], "name the address"],
  [["a_b"], "Java and Python refuse"],
  [["a:65534"], "the port must be"],
  ...["a'b", "a: b", "#a", "../a", "", "a".repeat(49)].map((name): [string[], string] => [
    [`${name}=10.0.0.1`],
    "invalid member name",
  ]),
  [["m2=10.0.0.1", "10.0.0.2"], "two members have the name m2"],
  [["fd00::1", "[fd00:0::1]:2381"], "two members have the address"],
  [["--compose", "10.0.0.1"], "no address"],
  [["--compose", "setup"], "reserved"],
  [["a", "--bucket=backups"], "expected s3://bucket/prefix"],
  [["a", "--bucket=s3://b/$(id)"], "invalid bucket URL"],
] as [string[], string][])("setup cluster %j is refused, and writes nothing", (args, reason) =>
  refuses(["cluster", ...args], reason),
);

test("credentials that members could not use are refused", async () => {
  const args = ["cluster", ...hosts, bucket];
  await refuses(args, "needs AWS_ACCESS_KEY_ID", {});
  await refuses(args, "do not expire", { ...credentials, AWS_SESSION_TOKEN: "t" });
  await refuses(args, "AWS_REGION contains a quote", { ...credentials, AWS_REGION: "a'\nB=c" });
});

test("a directory that is missing, foreign or damaged is named, and an empty one is used", async () => {
  for (const args of [["renew"], ["app", "a"], ["add-host", "a"], ["replace-host", "a", "b"]])
    await refuses(args, "setup.json does not exist");
  writeFileSync(directory, "");
  await refuses(["cluster", ...hosts], "not a directory");
  rmSync(directory);
  mkdirSync(directory);
  writeFileSync(at("ca.key"), "mine");
  await refuses(["cluster", ...hosts], "is not empty");
  rmSync(at("ca.key"));
  const { ino } = statSync(directory);
  await succeeds("cluster", ...hosts);
  expect([statSync(directory).ino, readdirSync(directory).filter((name) => name.startsWith("."))]).toEqual([
    ino,
    [],
  ]);
  writeFileSync(at("setup.json"), read("setup.json").replace("10.0.0.1", "../x"));
  await refuses(["renew"], "setup.json is damaged");
});

test("a write that fails leaves no folder, and the next run removes what a killed one has left", async () => {
  const draft = new Draft(directory);
  draft.set("ca.key", "secret");
  draft.set(`hosts/a/${"n".repeat(300)}`, "too long a name");
  await expect(draft.commit()).rejects.toThrow("ENAMETOOLONG");
  expect(readdirSync(parent)).toEqual([]);
  mkdirSync(join(parent, ".unfinished-cluster~abcdef"));
  await succeeds("cluster", ...hosts);
  expect(readdirSync(parent)).toEqual(["cluster"]);
});

test("a renewal replaces only certificates, keeps names, keys and edits, and a second one changes nothing", async () => {
  await daysAgo(340, () => succeeds("cluster", ...hosts));
  appendFileSync(at("hosts/10.0.0.1/settings.env"), "ETCD_LOG_LEVEL=warn\n");
  rmSync(at("hosts/10.0.0.1/server.key"));
  mkdirSync(at("apps/copy"), { recursive: true });
  cpSync(at("hosts/10.0.0.1/server.crt"), at("apps/copy/client.crt"));
  const before = contentsOf(directory);
  await succeeds("renew");
  const leaves = Object.keys(before).filter((path) => /(?:server|peer|root|client)\.crt$/.test(path));
  const records = Object.keys(before).filter((path) => /history$|^host-serials/.test(path));
  expect(changedSince(before).filter((path) => path in before)).toEqual(
    [...leaves, ...records, "admin/root.p12"].sort(),
  );
  for (const path of leaves) {
    const [old, renewed] = [new X509Certificate(before[path]!), certificate(path)];
    expect([renewed.subject, renewed.publicKey.equals(old.publicKey)]).toEqual([old.subject, true]);
    expect(Date.parse(renewed.validTo) - Date.now()).toBeGreaterThan(364 * 24 * 3_600_000);
  }
  const renewed = contentsOf(directory);
  expect(await succeeds("renew")).toContain("less than a day old");
  expect(changedSince(renewed)).toEqual([]);
  await succeeds("renew", "--force");
  expect(changedSince(renewed)).toContain("admin/root.crt");
});

test("a renewal signs no name that the CA has not signed before", async () => {
  await succeeds("cluster", ...hosts);
  mkdirSync(at("apps/shop"), { recursive: true });
  const { privateKey, publicKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const named = (value: string) => ({ attribute: "commonName", value }) as const;
  const content = { subject: named("root"), publicKey, notBefore: new Date(0), notAfter: new Date(0) };
  const madeUp = writeCertificate(
    { ...content, isCa: false, usages: ["digitalSignature"], purposes: [], hosts: [] },
    { name: named(certificate("ca.crt").subject.replace("CN=", "")), privateKey, hash: "sha256" },
  );
  for (const pem of [madeUp.toString(), read("hosts/10.0.0.1/peer.crt")]) {
    writeFileSync(at("apps/shop/client.crt"), pem);
    await refuses(["renew", "--force"], `${at("apps/shop/client.crt")} is not from ${at("ca.crt")}`);
  }
});

test("no link in an application's folder leads a renewal to another file", async () => {
  await succeeds("cluster", ...hosts);
  mkdirSync(at("apps/shop"), { recursive: true });
  cpSync(at("admin/root.crt"), at("apps/shop/client.crt"));
  const key = read("ca.key");
  symlinkSync(at("ca.key"), at("apps/shop/ca.crt.part"));
  await succeeds("renew");
  expect([read("ca.key"), read("apps/shop/ca.crt")]).toEqual([key, read("ca.crt")]);
  rmSync(at("apps/shop/client.env"));
  symlinkSync(at("admin.env"), at("apps/shop/client.env"));
  await refuses(["renew"], "client.env: ELOOP");
});

test("certificates from a clock that was ahead are renewed", async () => {
  await daysAgo(-30, () => succeeds("cluster", ...hosts));
  await succeeds("renew");
  for (const path of ["admin/root.crt", "hosts/10.0.0.1/peer-ca.crt"])
    expect(Date.parse(certificate(path).validFrom)).toBeLessThan(Date.now());
});

test("a CA near its end is extended in all folders, also after an interruption, and its old certificate still verifies", async () => {
  await daysAgo(3_000, () => succeeds("cluster", ...hosts));
  const old = certificate("ca.crt");
  expect(await succeeds("renew")).toContain(`  ${at("ca.crt")}\n`);
  expect(Date.parse(certificate("ca.crt").validTo)).toBeGreaterThan(Date.parse(old.validTo));
  const server = certificate("hosts/10.0.0.1/server.crt");
  expect([server.checkIssued(old), server.verify(old.publicKey)]).toEqual([true, true]);
  writeFileSync(at("hosts/10.0.0.1/ca.crt"), old.toString());
  await succeeds("renew");
  expect(read("hosts/10.0.0.1/ca.crt")).toBe(read("ca.crt"));
});

test("a lost or wrong key of a CA is never replaced, and a lost folder is written again", async () => {
  await succeeds("cluster", ...hosts);
  rmSync(at("hosts/10.0.0.1"), { recursive: true });
  await succeeds("cluster", ...hosts);
  expect(certificate("hosts/10.0.0.1/peer.crt").checkIssued(certificate("peer-ca.crt"))).toBe(true);
  cpSync(at("ca.key"), at("peer-ca.key"));
  await refuses(["renew", "--force"], "peer-ca.key does not belong to");
  rmSync(at("peer-ca.key"));
  await refuses(["renew", "--force"], "peer-ca.key is missing");
  expect(await succeeds("cluster", ...hosts)).toContain("Nothing has changed");
});

test("the commands that call the cluster check their arguments first, and write nothing if it does not answer", async () => {
  const host = `127.0.0.1:${(await freePorts(1))[0]}`;
  await succeeds("cluster", host);
  await refuses(["app", "root"], "cannot be called root");
  await refuses(["app", "../a"], "invalid application name");
  for (const flag of ["prefix", "read", "registers", "resolves"])
    await refuses(["app", "a", `--${flag}=`], `an empty --${flag}`);
  await refuses(["app", "a", "--registers=web/"], "end with a slash");
  await refuses(["replace-host", "m2", "127.0.0.2"], "m2 is no host of the cluster");
  await refuses(["replace-host", "m1", host], "only needs the folder");
  await refuses(["replace-host", "m1", "127.0.0.2"], "add two hosts first");
  await refuses(["add-host", "m1=127.0.0.2"], "two members have the name m1");
  for (const args of [
    ["app", "a"],
    ["add-host", "127.0.0.2"],
  ])
    await refuses([...args, "--command-timeout=20ms"], "Error: ");
});

test("a Compose project has each file that it names, readable for the user of its service, and keeps the operator's edits", async () => {
  await succeeds("cluster", "--compose", "no", "m2", "m3", bucket);
  const { services } = parse(read("compose.yaml"), { version: "1.1" });
  expect(Object.keys(services)).toEqual(["no", "m2", "m3", "quorate", "setup"]);
  appendFileSync(at("compose.yaml"), "# mine\n");
  await succeeds("renew", "--force");
  expect(read("compose.yaml")).toContain("# mine");
  for (const { env_file = [], volumes, user } of Object.values<{
    env_file?: string[];
    volumes: string[];
    user: string;
  }>(services)) {
    expect(env_file.filter((path) => !existsSync(at(path)))).toEqual([]);
    const folder = volumes.at(-1)!.split(":")[0]!;
    const inside = folder === "." ? ["ca.key"] : readdirSync(at(folder));
    for (const name of [".", ...inside]) expect(user).toMatch(`${statSync(at(join(folder, name))).uid}:`);
  }
  await refuses(["add-host", "m4"], "only one host");
});
