/** If this fails, a directory as people save, type or clone it gives the hosts other files than a clean one, or loses its history. */
import { appendFileSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, expect, test } from "vitest";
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
  ["members.env", "ETCD_LOG_LEVEL=warn # quiet", "members.env: line 2 has a comment"],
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
