/** The root password and the revocation list in the directory. If this fails, root gets a password that anybody guesses, or the wrong host is locked out. */
import type { X509Certificate } from "node:crypto";
import { appendFileSync, cpSync, mkdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { hashSync } from "bcrypt";
import { beforeEach, expect, test } from "vitest";
import { HostSettings } from "../../../src/cli/setup/apply/host-settings.js";
import { readPlan } from "../../../src/cli/setup/directory.js";
import { Draft } from "../../../src/cli/setup/draft.js";
import { addFolders } from "../../../src/cli/setup/layout.js";
import { parseRevocationLists, verdictOn } from "../../../src/server/tls/revocation-list.js";
import { at, certificate, directory, hosts, read, refuses, succeeds, useNewDirectory } from "./offline.js";

beforeEach(useNewDirectory);

const pairsIn = (folder: string) => ["server", "peer"].map((pair) => certificate(`${folder}/${pair}.crt`));

/** As the member in that folder decides it. */
function areRevoked(certificates: readonly X509Certificate[]): readonly boolean[] {
  const revoked = parseRevocationLists(Buffer.from(read("hosts/fd00::2/revoked.crl")));
  return certificates.map((one) => verdictOn(revoked, one, { isIssuer: false }) === "revoked");
}

/** What `apply` does when the members of all leaving hosts are removed, if it is interrupted before it moves their folders. */
async function noteDepartures(): Promise<void> {
  const draft = new Draft(directory);
  addFolders(draft, { ...readPlan(draft), leaving: [] }, "none");
  await draft.commit();
}

/** What `apply` objects to on a host with this /etc/default/quorate, and these installed settings. */
function faultsWith(own: string, installed = read("hosts/fd00::2/settings.env")): readonly string[] {
  const draft = new Draft(directory);
  const report = `text default ${btoa(own)}\ntext settings.env ${btoa(installed)}`;
  return new HostSettings(report, draft, readPlan(draft).hosts[0]!).faults;
}

test("a root password that a member would refuse is refused, and so is the hash that 0.7.0 has made of an empty one", async () => {
  await succeeds("cluster", "10.0.0.1");
  for (const [content, reason] of [
    ["\n", "root-password: the file is empty. Write root's password there"],
    ["# a note\nsecret\n", "more than one line"],
    ["# kept in the vault\n", "looks like a comment"],
    ["root:abJnggxhB/yWI\n", "only bcrypt is supported"],
    ["x".repeat(73), "longer than 72 bytes"],
  ] as const) {
    writeFileSync(at("root-password"), content);
    await refuses(["renew"], reason);
  }
  rmSync(at("root-password"));
  await succeeds("renew");
  writeFileSync(at("root-password.hash"), hashSync("", 4));
  await refuses(["renew"], "the hash of the empty password");
});

test.each([[hosts], [["--compose"]]])(
  "%j loses the JSON flag of 0.7.0, and keeps the operator's",
  async (args) => {
    await succeeds("cluster", ...args);
    const settings = `hosts/${args === hosts ? "10.0.0.1" : "m1"}/settings.env`;
    const today = read(settings);
    for (const path of [settings, "members.env"]) appendFileSync(at(path), "ETCD_JSON_CERT_AUTH=true\n");
    expect(await succeeds("renew")).toContain("settings have changed");
    expect([read(settings), read("members.env")]).toEqual([
      today,
      expect.stringContaining("JSON_CERT_AUTH=true"),
    ]);
  },
);

test("all certificates of a host are revoked once it has left, also without the CA's key, and its address gets new ones", async () => {
  await succeeds("cluster", ...hosts);
  const old = pairsIn("hosts/10.0.0.1");
  await succeeds("renew", "--force");
  old.push(...pairsIn("hosts/10.0.0.1"));
  await succeeds("remove-host", "m1");
  expect(areRevoked(old)).toEqual([false, false, false, false]);

  const settings = read("hosts/fd00::2/settings.env");
  renameSync(at("peer-ca.key"), at("elsewhere"));
  await noteDepartures();
  renameSync(at("elsewhere"), at("peer-ca.key"));
  expect(areRevoked([...old, ...pairsIn("hosts/fd00::2")])).toEqual([true, true, true, true, false, false]);
  expect(read("hosts/fd00::2/settings.env"), "a new setting would need a restart").toBe(settings);

  await succeeds("restore", "--from=/backups", "m1=10.0.0.1", "b", "m3");
  rmSync(at("revoked.crl"));
  rmSync(at("host-serials"), { recursive: true });
  await succeeds("renew");
  expect(areRevoked([old[0]!, ...pairsIn("hosts/10.0.0.1")])).toEqual([true, false, false]);
});

test("apply refuses an operator's own list for peers once it would admit a former host", async () => {
  const own = "ETCD_PEER_CRL_FILE=/etc/pki/own.crl";
  await succeeds("cluster", ...hosts);
  await succeeds("remove-host", "m1");
  expect(faultsWith(own)).toEqual([]);
  await noteDepartures();
  expect(faultsWith(own)).toEqual([expect.stringContaining("Append your own list")]);
  expect(faultsWith("ETCD_NAME=b")).toEqual([]);
});

test("apply does not overwrite a list that the operator has put on a host of 0.7.0", async () => {
  await succeeds("cluster", ...hosts);
  const [own, old] = ["ETCD_CLIENT_CRL_FILE=/etc/quorate/revoked.crl", "ETCD_NAME=m1"];
  expect(faultsWith(own, old)).toEqual([expect.stringContaining("would overwrite your list")]);
  expect([faultsWith(own), faultsWith(own.replace("revoked", "own"), old)]).toEqual([[], []]);
  appendFileSync(at("hosts/10.0.0.1/members.env"), own);
  expect(faultsWith("ETCD_NAME=m1", old)).toHaveLength(1);
});

test("a host that leaves during a rotation loses its certificates of the old CAs", async () => {
  await succeeds("cluster", ...hosts);
  await succeeds("rotate");
  await succeeds("remove-host", "m1");
  await noteDepartures();
  expect(areRevoked(pairsIn("hosts/10.0.0.1"))).toEqual([true, true]);
});

test("a host that 0.7.0 has replaced is revoked, and a copy of a member's folder revokes nobody", async () => {
  await succeeds("cluster", ...hosts);
  mkdirSync(at("replaced"));
  renameSync(at("hosts/10.0.0.1"), at("replaced/10.0.0.1-1790000000000"));
  writeFileSync(at("setup.json"), read("setup.json").replace('"m1=10.0.0.1",', ""));
  cpSync(at("hosts/fd00::2"), at("replaced/fd00::2.bak-1790000000000"), { recursive: true });
  await succeeds("renew", "--force");
  rmSync(at("host-serials"), { recursive: true });
  await succeeds("renew");
  const found = ["10.0.0.1", "fd00::2.bak"].flatMap((name) => pairsIn(`replaced/${name}-1790000000000`));
  expect(areRevoked(found)).toEqual([true, true, false, false]);
});
