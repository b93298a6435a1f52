/** DNS that is down must not keep a cluster down whose members stand where they stood. */
import { existsSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { silentLogger } from "../../../src/base/logger.js";
import { KnownAddresses } from "../../../src/server/network/known-addresses.js";
import { tempDirForEachTest } from "../../support/vitest/fixtures.js";

/** What DNS says; undefined: it fails. "silent": it never answers. */
let dns: readonly string[] | "silent" | undefined;
const directory = tempDirForEachTest("known-addresses");
beforeEach(() => {
  dns = ["10.0.0.2", "10.0.0.1"];
});

const answer = async (): Promise<readonly string[]> => {
  if (dns === "silent") return new Promise(() => {});
  if (dns === undefined) throw new Error("getaddrinfo EAI_AGAIN m2.test");
  return dns;
};
const start = (): KnownAddresses =>
  new KnownAddresses(
    { dataDir: directory.path },
    { log: silentLogger, system: { lookup: answer, reverse: answer } },
  );

const isSaved = (): boolean => existsSync(join(directory.path, "member", "addresses"));

test("a member that starts again while DNS is down finds the others where a connection last worked", async () => {
  mkdirSync(join(directory.path, "member"));
  const before = start();
  expect(await before.lookup("m2.test")).toEqual(dns);
  before.reached("m2.test", "10.0.0.1");
  await expect.poll(isSaved).toBe(true);
  const after = start();
  for (const failure of [undefined, "silent"] as const) {
    dns = failure;
    expect(await after.lookup("m2.test")).toEqual(["10.0.0.1", "10.0.0.2"]);
    // A wildcard certificate is checked by this name.
    expect(await after.reverse("10.0.0.1")).toEqual(["m2.test"]);
  }
  dns = ["10.0.0.9"];
  await expect.poll(() => start().lookup("m2.test")).toEqual(dns);
});

test("an address loses its name once DNS gives that another one", async () => {
  const system = { lookup: answer, reverse: () => Promise.reject(new Error("no such record")) };
  const addresses = new KnownAddresses({ dataDir: directory.path }, { log: silentLogger, system });
  await addresses.lookup("m2.test");
  addresses.reached("m2.test", "10.0.0.1");
  dns = ["10.0.0.9"];
  expect(await addresses.reverse("10.0.0.1")).toEqual([]);
});

test("an address that has not worked is not remembered", async () => {
  mkdirSync(join(directory.path, "member"));
  const addresses = start();
  await addresses.lookup("m2.test");
  dns = undefined;
  await expect(addresses.lookup("m2.test")).rejects.toThrow("EAI_AGAIN");
});

/** All pods of a cluster come back at new addresses, and the name server needs longer than an attempt to connect can wait. */
test("a late answer of DNS is tried before an address that worked once, and both stay in use", async () => {
  mkdirSync(join(directory.path, "member"));
  const before = start();
  await before.lookup("m2.test");
  before.reached("m2.test", "10.0.0.1");
  await expect.poll(isSaved).toBe(true);

  const moved = ["10.0.7.1"];
  let answerNow = (_addresses: readonly string[]): void => {};
  const late = (): Promise<readonly string[]> => new Promise((resolve) => (answerNow = resolve));
  const after = new KnownAddresses(
    { dataDir: directory.path },
    { log: silentLogger, system: { lookup: late, reverse: late } },
  );
  const old = ["10.0.0.1", "10.0.0.2"];
  expect(await after.lookup("m2.test")).toEqual(old);
  answerNow(moved);
  await new Promise((resolve) => setImmediate(resolve));
  expect(await after.lookup("m2.test")).toEqual([...moved, ...old]);

  // It was the old address that answered, so the new one has not proved itself.
  after.reached("m2.test", "10.0.0.1");
  dns = undefined;
  expect(await start().lookup("m2.test")).toEqual(old);
  after.reached("m2.test", "10.0.7.1");
  await expect.poll(() => start().lookup("m2.test")).toEqual(moved);
});

test("a new member writes them when it has a data directory", async () => {
  const addresses = start();
  await addresses.lookup("m2.test");
  addresses.reached("m2.test", "10.0.0.1");
  mkdirSync(join(directory.path, "member"));
  const reachedAgain = (): boolean => {
    addresses.reached("m2.test", "10.0.0.1");
    return isSaved();
  };
  await expect.poll(reachedAgain).toBe(true);
  dns = undefined;
  expect(await start().lookup("m2.test")).toEqual(["10.0.0.1", "10.0.0.2"]);
});
