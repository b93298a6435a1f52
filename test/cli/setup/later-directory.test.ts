/** What the commands for the later days do to the directory. If this fails, one of them loses a key, or trusts what it must not. */
import { spawnSync } from "node:child_process";
import { cpSync, existsSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { identityToRecipient } from "age-encryption";
import { beforeEach, expect, test } from "vitest";
import { readPlan } from "../../../src/cli/setup/directory.js";
import { Draft } from "../../../src/cli/setup/draft.js";
import { addFolders } from "../../../src/cli/setup/layout.js";
import { folderOf } from "../../../src/cli/setup/plan.js";
import { recoverFrom } from "../../../src/cli/setup/recover.js";
import { beginRotation } from "../../../src/cli/setup/rotation.js";
import { readKeyPair } from "../../../src/tls/pem.js";
import { contentsOf, daysAgo } from "./files.js";
import {
  at,
  bucket,
  certificate,
  changedSince,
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

const planned = () => JSON.parse(read("setup.json"));

test("a directory for backups is encrypted too, and needs no credentials", async () => {
  await refuses(["cluster", ...hosts, "--backup-dir=backups"], "absolute path");
  await refuses(["cluster", ...hosts, "--backup-dir=/mnt/a b"], "invalid directory");
  await refuses(["cluster", ...hosts, "--bucket=/mnt/backups"], "expected s3://");
  await refuses(["cluster", ...hosts, bucket, "--backup-dir=/mnt"], "exclude each other");
  expect((await setup(["cluster", ...hosts, "--backup-dir=/mnt/backups"], {})).exitCode).toBe(0);
  expect(read("hosts/10.0.0.1/settings.env")).toMatch(/DIR=\/mnt\/backups\nETCD_BACKUP_RECIPIENTS_FILE=/);
  expect(existsSync(at("bucket.env"))).toBe(false);
});

test("a removed host leaves all lists, and keeps its folder until it has left", async () => {
  await succeeds("cluster", ...hosts);
  const key = read("hosts/10.0.0.1/peer.key");
  await refuses(["remove-host", "m1", "b", "m3"], "needs a host");
  await refuses(["remove-host", "m4"], "no host of the cluster");
  await succeeds("remove-host", "m1");
  expect(read("admin.env") + read("hosts/fd00::2/settings.env")).not.toContain("10.0.0.1");
  expect(planned().leaving).toEqual(["m1=10.0.0.1"]);
  expect(read("hosts/10.0.0.1/peer.key")).toBe(key);
});

test("a restore onto other hosts keeps the CAs and the backup key, and can be cancelled", async () => {
  await succeeds("cluster", ...hosts, bucket);
  const [before, plan] = [contentsOf(directory), planned()];
  await refuses(["cluster", "10.0.1.1", bucket], '"quorate setup restore"');
  await refuses(["restore", "--from=--wal-dir=/"], "--from takes");
  await refuses(["restore", "--cancel"], "no restore is under way");
  await succeeds("restore", "10.0.1.1", "10.0.1.2", "10.0.1.3", "--to-revision=7");
  expect(changedSince(before).filter((path) => !path.includes("/"))).toEqual([
    "admin.env",
    "history",
    "setup.json",
  ]);
  expect(certificate("hosts/10.0.1.1/server.crt").checkIssued(certificate("ca.crt"))).toBe(true);
  expect(planned().restore).toMatchObject({
    source: expect.arrayContaining(["--to-revision=7"]),
    isAssumed: true,
  });
  await succeeds("restore", "--from=/backups");
  expect(planned().restore.isAssumed).toBeUndefined();
  await succeeds("restore", "--cancel");
  expect([planned().hosts, planned().generations]).toEqual([plan.hosts, undefined]);
  expect(changedSince(before).filter((path) => path in before && !path.endsWith("history"))).toEqual([
    "setup.json",
  ]);
  await refuses(["restore", "x=10.0.0.1"], "keeps its name, m1");
});

test("a restore reads the backups where the members' settings now save them, and names that location", async () => {
  await succeeds("cluster", ...hosts, bucket);
  const edit = (host: string): void => {
    const settings = `hosts/${host}/settings.env`;
    writeFileSync(at(settings), read(settings).replace("s3://backups/quorate", "s3://second"));
  };
  edit("10.0.0.1");
  await refuses(["restore"], "differ in ETCD_BACKUP_DIR");
  for (const host of ["fd00::2", "db3.example.com"]) edit(host);
  expect(await succeeds("restore", "10.0.1.1")).toContain("in s3://second will be restored");
  // The settings of the new host have the plan's location.
  expect(await succeeds("restore", "--to-revision=2")).toContain("in s3://second will be restored");
  for (const host of ["10.0.0.1", "fd00::2", "db3.example.com"])
    writeFileSync(at(`hosts/${host}/bucket.env`), "ETCD_BACKUP_DIR=s3://other\n");
  expect(await succeeds("restore")).toContain("in s3://other will be restored");
  writeFileSync(at("members.env"), " ETCD_BACKUP_DIR = '/mnt/third' \r\n");
  await succeeds("restore");
  expect(planned().restore.source[0]).toBe("/mnt/third");
  writeFileSync(at("members.env"), "ETCD_BACKUP_DIR=\n");
  await refuses(["restore"], "saves no backups");
});

test("install refuses the folder of a restore on the member from before it, whose data would pass for restored ones", async () => {
  await succeeds("cluster", ...hosts, bucket);
  const [folder, installed] = [at("hosts/10.0.0.1"), join(parent, "installed")];
  cpSync(folder, installed, { recursive: true });
  // Only its checks, as if root ran them on a host with the package.
  const checks = read("hosts/10.0.0.1/install").split("\nmkdir ")[0]!.replaceAll("/etc/quorate", installed);
  const install = () =>
    spawnSync(
      "sh",
      ["-c", `id() { echo 0; }; getent() { :; }; quorate() { :; }\n${checks}`, join(folder, "install")],
      {
        encoding: "utf8",
      },
    );
  await succeeds("restore");
  expect(install()).toMatchObject({ status: 1, stderr: expect.stringContaining("a restore lies between") });
  // As on a host of 0.6.0.
  rmSync(join(installed, "history"));
  expect(install()).toMatchObject({ status: 1, stderr: expect.stringContaining("a restore lies between") });
  await succeeds("restore", "--cancel");
  expect(install()).toMatchObject({ status: 0, stderr: "" });
  await succeeds("restore");
  rmSync(installed, { recursive: true });
  expect(install()).toMatchObject({ status: 0, stderr: "" });
  cpSync(folder, installed, { recursive: true });
  await succeeds("renew", "--force");
  expect(install()).toMatchObject({ status: 0, stderr: "" });
});

test("during a rotation, admin.env trusts both CAs, also that of 0.6.0", async () => {
  await succeeds("cluster", "10.0.0.1");
  const [oldCa, current] = [read("ca.crt"), read("admin.env")];
  writeFileSync(at("admin.env"), current.replace("/admin/ca.crt", "/ca.crt"));
  await succeeds("rotate");
  expect(read("admin.env")).toBe(current);
  expect(read(/CACERT=".*?\}\/(.*)"/.exec(current)![1]!)).toBe(read("ca.crt") + oldCa);
});

test("a rotation keeps the old keys, and any command completes one that was interrupted after any file", async () => {
  await succeeds("cluster", "10.0.0.1", bucket);
  const before = contentsOf(directory);
  const whole = new Draft(directory);
  addFolders(whole, beginRotation(whole, readPlan(whole), { lacksApps: false }), "none");
  const { changed } = whole;
  for (let count = changed.indexOf("setup.json") + 1; count <= changed.length; count++) {
    rmSync(directory, { recursive: true });
    const written = changed.slice(0, count).map((path) => [path, whole.read(path).bytes] as const);
    for (const [path, content] of [...Object.entries(before), ...written]) {
      mkdirSync(dirname(at(path)), { recursive: true });
      writeFileSync(at(path), content, "latin1");
    }
    const draft = new Draft(directory);
    addFolders(draft, readPlan(draft), "none");
    const text = (path: string): string => draft.read(path).bytes.toString();
    for (const pair of ["ca", "peer-ca", "admin/root"]) {
      expect(text(`${pair}.key`), `after ${changed[count - 1]}`).not.toBe(before[`${pair}.key`]);
      readKeyPair(draft.read(`${pair}.crt`), draft.read(`${pair}.key`));
    }
    expect(text("hosts/10.0.0.1/peer-ca.crt")).toBe(text("peer-ca.crt") + before["peer-ca.crt"]);
    expect(text("hosts/10.0.0.1/peer.crt")).toBe(before["hosts/10.0.0.1/peer.crt"]);
    expect([text("rotations/1/ca.key"), text("backup-key.txt")]).toEqual([
      before["ca.key"],
      expect.stringContaining(before["backup-key.txt"]!),
    ]);
    expect(`${await identityToRecipient(text("backup-key.txt").split("\n")[1]!)}\n`).toBe(
      text("hosts/10.0.0.1/backup-recipients.txt"),
    );
    expect(text("backup-recipients.txt")).not.toBe(before["backup-recipients.txt"]);
  }
});

test("a rotation gives no application the user whose certificate it has put into its folder", async () => {
  await succeeds("cluster", ...hosts);
  mkdirSync(at("apps/shop"), { recursive: true });
  cpSync(at("admin/root.crt"), at("apps/shop/client.crt"));
  await refuses(["rotate"], "is not that of shop");
});

test("a lost directory comes back from the hosts' public files, and nothing of theirs reaches the admin's shell", async () => {
  await succeeds("cluster", ...hosts, bucket);
  const fetched = readPlan(new Draft(directory)).hosts.map((host) => ({
    host,
    files: new Map(Object.entries(contentsOf(at(folderOf(host)))).filter(([name]) => !name.endsWith(".key"))),
  }));
  const recovered = (all: typeof fetched, named = fetched.map(({ host }) => host.address)) => {
    const draft = new Draft(join(parent, "new"));
    return { draft, plan: recoverFrom(draft, all, named) };
  };
  const withFile = (name: string, content: string, count = fetched.length) =>
    fetched.map((one, at) => (at < count ? { ...one, files: new Map(one.files).set(name, content) } : one));
  for (const line of ["touch owned", "PATH=/tmp", "AWS_REGION='a';id;''"])
    expect(() => recovered(withFile("bucket.env", `${line}\n`))).toThrow("is no plain one");
  const quoted = recovered(withFile("bucket.env", 'HTTPS_PROXY="$(id)"\n')).draft.read("bucket.env");
  expect(String(quoted.bytes)).toBe("HTTPS_PROXY='$(id)'\n");
  expect(() => recovered(withFile("history", `${"a".repeat(64)}\n`.repeat(9), 1))).toThrow("have diverged");
  expect(() => recovered(withFile("revoked.crl", "garbage"))).toThrow("malformed crl");
  expect(() => recovered(fetched.slice(0, 2), ["10.0.0.1", "fd00::2"])).toThrow(
    "also list m3=db3.example.com",
  );
  const { draft, plan } = recovered(fetched.slice(0, 2));
  expect(plan.hosts).toEqual(fetched.map(({ host }) => host));
  expect(
    ["bucket.env", "history", "hosts/10.0.0.1/peer.crt"].map((path) => String(draft.read(path).bytes)),
  ).toEqual(["bucket.env", "history", "hosts/10.0.0.1/peer.crt"].map(read));
  fetched[0]!.files.set("ca.crt", read("ca.crt") + read("peer-ca.crt"));
  expect(String(recovered(fetched).draft.read("hosts/fd00::2/ca.crt").bytes)).not.toContain(
    read("peer-ca.crt"),
  );
  fetched[0]!.files.set("members.env", "NODE_OPTIONS=--import=x\n");
  expect(() => recovered(fetched)).toThrow("differ in /etc/quorate/members.env");
});

test("a change that is taken back is a new version, so a copy that has only seen the change is stale", async () => {
  await succeeds("cluster", ...hosts);
  const usual = read("members.env");
  for (const text of ["ETCD_LOG_LEVEL=debug\n", usual]) {
    writeFileSync(at("members.env"), text);
    await succeeds("cluster", ...hosts);
  }
  expect(new Set(read("history").trim().split("\n")).size).toBe(4);
});

test("a rotation replaces expired certificates of members at once, and a revocation without the CA's key changes nothing", async () => {
  await daysAgo(400, () => succeeds("cluster", ...hosts));
  await succeeds("rotate");
  expect(certificate("hosts/10.0.0.1/peer.crt").checkIssued(certificate("peer-ca.crt"))).toBe(true);
  mkdirSync(at("apps/shop"), { recursive: true });
  rmSync(at("ca.key"));
  await refuses(["revoke", "shop"], "quorate user delete shop");
});
