/** FleetLock in the directory. If this fails, a later command locks the machines out, or leaves a leaked secret valid. */
import { appendFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { readPlan } from "../../../src/cli/setup/directory.js";
import { Draft } from "../../../src/cli/setup/draft.js";
import { addFolders } from "../../../src/cli/setup/layout.js";
import { folderOf } from "../../../src/cli/setup/plan.js";
import { recoverFrom } from "../../../src/cli/setup/recover.js";
import { contentsOf } from "./files.js";
import {
  at,
  changedSince,
  directory,
  hosts,
  parent,
  read,
  refuses,
  succeeds,
  useNewDirectory,
} from "./offline.js";

beforeEach(useNewDirectory);

const toml = "zincati/55-fleet-lock.toml";
const secretsFile = "hosts/10.0.0.1/fleetlock-secrets.txt";
const secretsOf = (draft: Draft) => String(draft.read(secretsFile).bytes).trim().split("\n");
const secrets = () => secretsOf(new Draft(directory));

test("it opens once, prints no secret, and closes without a trace in the settings", async () => {
  await succeeds("cluster", ...hosts);
  const closed = read("hosts/10.0.0.1/settings.env");
  await refuses(["fleetlock", "--new-secret"], "is not open");
  const steps = await succeeds("fleetlock");
  expect(steps).toContain("Open its port 2382");
  expect(steps).not.toContain(secrets()[0]);
  expect(read(toml)).toContain(`base_url = "https://10.0.0.1:2382/${secrets()[0]}/"`);
  expect(read("hosts/db3.example.com/settings.env")).toContain("FLEETLOCK_URLS=https://0.0.0.0:2382\n");
  const open = contentsOf(directory);
  for (const args of [["fleetlock"], ["cluster", ...hosts], ["cluster", ...hosts, "--fleetlock"]])
    await succeeds(...args);
  expect(changedSince(open)).toEqual([]);

  rmSync(at("fleetlock-secrets.txt"));
  await succeeds("cluster", ...hosts);
  expect(read("hosts/10.0.0.1/settings.env")).toBe(closed);
});

test("it refuses a setting that would override its own, and a port that another member has", async () => {
  await refuses(["cluster", "10.0.0.1:2379", "10.0.0.1:2382", "--fleetlock"], "needs the port 2382");
  await succeeds("cluster", ...hosts);
  appendFileSync(at("members.env"), "ETCD_LISTEN_FLEETLOCK_URLS=http://0.0.0.0:3333\n");
  await refuses(["fleetlock"], "Remove that line");
});

test("with Compose, it says which port to publish", async () => {
  expect(await succeeds("cluster", "--compose", "--fleetlock")).toContain("Publish port 2382 of m1");
  expect(await succeeds("fleetlock", "--new-secret")).toContain("--force-recreate m3");
});

test("a restore onto other hosts keeps the secret", async () => {
  await succeeds("cluster", ...hosts, "--backup-dir=/mnt/backups", "--fleetlock");
  const [secret] = secrets();
  await succeeds("restore", "10.0.1.1");
  expect(read("hosts/10.0.1.1/fleetlock-secrets.txt")).toBe(`${secret}\n`);
  expect(read(toml)).toContain(`https://10.0.1.1:2382/${secret}/`);
});

test("a rotation replaces the secret with the CA", async () => {
  await succeeds("cluster", ...hosts, "--fleetlock");
  const [old] = secrets();
  for (let run = 0; run < 2; run++) expect(await succeeds("rotate")).toContain("zincati/");
  const [newest] = secrets();
  expect(secrets()).toEqual([expect.not.stringContaining(old!), old]);
  expect(read(toml)).toContain(newest);
  expect(read("zincati/ca.crt")).toBe(read("ca.crt") + read("rotations/1/ca.crt"));
  const draft = new Draft(directory);
  const plan = readPlan(draft);
  addFolders(draft, { ...plan, rotation: { ...plan.rotation!, phase: "only new" } }, "none");
  expect(secretsOf(draft)).toEqual([newest]);
});

test("a recovered directory keeps the machines' secret, and does not open FleetLock again", async () => {
  const recovered = (): Draft => {
    const all = readPlan(new Draft(directory)).hosts.map((host) => ({
      host,
      files: new Map(Object.entries(contentsOf(at(folderOf(host))))),
    }));
    const draft = new Draft(join(parent, "new"));
    recoverFrom(draft, all, []);
    return draft;
  };
  await succeeds("cluster", ...hosts, "--fleetlock");
  expect(secretsOf(recovered())).toEqual([expect.any(String), ...secrets()]);
  rmSync(at("fleetlock-secrets.txt"));
  await succeeds("cluster", ...hosts);
  expect(recovered().has(secretsFile)).toBe(false);
});
