/** If this fails, a directory as people save, type or clone it gives the hosts other files than a clean one, or loses its history. */
import { appendFileSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { readVariables } from "../../support/processes/setup-cluster.js";
import { contentsOf } from "./files.js";
import { at, bucket, directory, hosts, read, refuses, succeeds, useNewDirectory } from "./offline.js";

beforeEach(useNewDirectory);
beforeEach(() => succeeds("cluster", ...hosts, bucket).then(() => undefined));

test.for([
  Buffer.from("export ETCD_LOG_LEVEL=warn\n"),
  Buffer.from("\ufeffETCD_LOG_LEVEL=warn\r\n"),
  Buffer.from("\ufeffETCD_LOG_LEVEL=warn\r\n", "utf16le"),
])("members.env reaches the hosts as systemd reads it: %#", async (bytes) => {
  writeFileSync(at("members.env"), bytes);
  await succeeds("renew");
  expect(read("hosts/10.0.0.1/members.env")).toBe("ETCD_LOG_LEVEL=warn\n");
});

test.for([
  ["members.env", "ETCD_LOG_LEVEL=warn # quiet", "members.env: line 6 has a comment"],
  ["hosts/10.0.0.1/settings.env", "--log-level=warn", "is no NAME=VALUE"],
  ["bucket.env", "AWS_SECRET_ACCESS_KEY=new$(id)", "bucket.env: line 3 means something else to a shell"],
  ["history", "<<<<<<< HEAD", "history is damaged"],
])("%s with %j is refused, and nothing changes", async ([path, line, reason]) => {
  appendFileSync(at(path!), `${line}\n`);
  await refuses(["renew", "--force"], reason!);
});

test("an emptied history is not taken for a new one", async () => {
  writeFileSync(at("history"), "");
  await refuses(["renew", "--force"], "history is damaged");
});

test("a clone with Windows line ends is the same version, and keeps its history", async () => {
  const [history, install] = [read("history"), read("hosts/10.0.0.1/install")];
  for (const entry of readdirSync(directory, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name);
    if (entry.isFile() && !path.endsWith(".p12"))
      writeFileSync(path, readFileSync(path, "utf8").replaceAll("\n", "\r\n"));
  }
  await succeeds("renew");
  expect([read("history"), read("hosts/10.0.0.1/install")]).toEqual([history, install]);
  await succeeds("renew", "--force");
  expect(read("history").startsWith(history)).toBe(true);
});

test.for([
  ["10.0.0.1", "/var/lib/quorate"],
  ["--compose", "/var/lib/etcd"],
] as const)(
  "a new cluster gets a bounded audit log, and an existing one does not: %s",
  async ([where, folder]) => {
    rmSync(directory, { recursive: true });
    await succeeds("cluster", where);
    const settings = readVariables(at("members.env"));
    expect(settings.ETCD_AUDIT_LOG).toBe(`${folder}/audit.log`);
    const files = Number(settings.ETCD_AUDIT_LOG_KEEP) + 1;
    expect(files * Number(settings.ETCD_AUDIT_LOG_FILE_BYTES)).toBe(250 * 2 ** 20);
    rmSync(at("members.env"));
    await succeeds("cluster", where);
    await succeeds("renew");
    expect(Object.values(contentsOf(directory)).join()).not.toContain("AUDIT");
  },
);

test("admin.env names the key of the backups, also one that an earlier release has written", async () => {
  rmSync(directory, { recursive: true });
  await succeeds("cluster", "10.0.0.1", "--backup-dir=/mnt/backups");
  const line = /^export QUORATE_BACKUP_KEY_FILE=".*\/backup-key.txt"\n/m;
  const current = read("admin.env");
  expect(current).toMatch(line);
  writeFileSync(at("admin.env"), current.replace(line, ""));
  await succeeds("renew");
  expect(read("admin.env")).toBe(current);
});
