/** If these fail, an import deletes or overwrites what it must not, or stops halfway without saying so. */
import { describe, expect, test } from "vitest";
import { startProxy } from "../../client/breaking-proxy.js";
import { run } from "../../support/fakes/fake-host.js";
import { exportOf, linesOf, numbered, Site, servers } from "./site.js";

const replacing = ["--prefix=app/", "--delete"];
const inParts = "do not fit into one transaction";

test.each([
  [["--delete"], "--delete works only below a prefix"],
  [["--delete", "--prefix="], "--delete works only below a prefix"],
  [["--delete", "--prefix=a/", "--dest-prefix="], "--delete works only below a prefix"],
  [["--delete", "--prefix=a/new/", "--dest-prefix=a/"], "would delete the keys of --prefix too"],
  [["--dest-prefix=b/"], "--dest-prefix needs --prefix"],
  [["a", "b"], "needs one file"],
  [["--read-as="], "--read-as must be one of text, base64"],
])("%j is refused before it connects", async (words, message) => {
  const outcome = await run(["import", "--endpoints=127.0.0.1:1", ...words], { program: "quorate" });
  expect(outcome).toMatchObject({ exitCode: 128, error: expect.stringContaining(message) });
});

describe.each(servers)("at a member of %s", (_name, start) => {
  const site = new Site(start);

  test("a dry run lists the changes, the import makes them in one revision, and a second one writes nothing", async () => {
    await site.fill({ "app/equal": "1", "app/old": "1", "app/surplus\x1b": "1", app: "outside" });
    const pairs = { "app/old": "2", "app/new": "", "app/equal": "1" };
    const file = exportOf("app/", pairs);
    const before = await site.revision();
    const totals = "1 created, 1 changed, 1 deleted, 1 equal\n";
    expect(await site.import(file, ...replacing, "--dry-run")).toEqual({
      exitCode: 0,
      out: `create app/new\nchange app/old\ndelete app/surplus\\x1b\nDry run, nothing was written: ${totals}`,
      error: "",
    });
    expect(await site.revision()).toBe(before);
    expect(await site.import(file, ...replacing)).toEqual({ exitCode: 0, out: totals, error: "" });
    expect(await site.stored()).toEqual({ ...pairs, app: "outside" });
    expect((await site.import(file, ...replacing)).out).toBe("0 created, 0 changed, 0 deleted, 3 equal\n");
    expect(await site.revision()).toBe(before + 1n);
  });

  test.each(["app/0000", "app/0029"])(
    "an import into a range that has only %s changes that key",
    async (key) => {
      await site.fill({ [key]: "old" });
      const pairs = Object.fromEntries(Object.entries(numbered(30)).reverse());
      expect((await site.import(linesOf(pairs))).out).toBe("29 created, 1 changed, 0 deleted, 0 equal\n");
    },
  );

  const whole = exportOf("app/", { "app/a": "1" });
  test.each([
    ["an empty pipe", "", ["--assume-complete"], "The input is empty"],
    ["an export without keys", exportOf("app/", {}), [], "the input has no keys"],
    ["a cut export", whole.replace(/.*\n$/, ""), ["--assume-complete"], "is cut off"],
    ["a file that may be cut", linesOf({ "app/a": "1" }), [], "add --assume-complete"],
    ["an export of less", exportOf("app/a", { "app/a": "1" }), [], 'an export of "app/a"'],
    ["another prefix", linesOf({ "b/a": "1" }), ["--assume-complete"], "no key of the input"],
    [
      "a changed export",
      exportOf("app/", numbered(300)).replace("0299", "0399"),
      ["--assume-complete"],
      "its checksum",
    ],
    [
      "a late unknown field",
      `${linesOf(numbered(300))}{"key":"app/z","value":"","ttl":5}`,
      ["--assume-complete"],
      "Line 301: ",
    ],
    ["a late error", `${linesOf(numbered(300))}{`, ["--assume-complete"], "Line 301: "],
    ["two values", linesOf(numbered(300)) + linesOf({ "app/0299": "" }), ["--assume-complete"], "Line 301: "],
  ])("%s writes and deletes nothing", async (_what, file, flags, message) => {
    await site.fill({ "app/b": "1" });
    const outcome = await site.import(file, ...replacing, ...flags);
    expect(outcome).toEqual({ exitCode: 3, out: "", error: expect.stringContaining(message) });
    expect(await site.stored()).toEqual({ "app/b": "1" });
  });

  test("a table, or an export without keys, deletes only if asked to", async () => {
    await site.fill({ "app/b": "1" });
    await site.import("key,value\r\napp/a,1");
    expect(await site.stored()).toEqual({ "app/a": "1", "app/b": "1" });
    await site.import("key,value\r\napp/a,1", ...replacing, "--assume-complete");
    expect(await site.stored()).toEqual({ "app/a": "1" });
    await site.import(exportOf("", {}), ...replacing, "--assume-complete");
    expect(await site.stored()).toEqual({});
  });

  test("keys move to a prefix inside their own, and only that one loses keys", async () => {
    await site.fill({ "app/x": "stays", "app/copy/x": "goes" });
    const file = exportOf("", { "app/a": "1", "app/copy/a": "2", other: "3" });
    const { out } = await site.import(file, ...replacing, "--dest-prefix=app/copy/");
    expect(out).toContain("do not begin with --prefix: 1");
    expect(await site.stored()).toEqual({ "app/x": "stays", "app/copy/a": "1", "app/copy/copy/a": "2" });
    const stripped = await site.import(file, "--prefix=other", "--dest-prefix=");
    expect(stripped.error).toContain("Line 4: without its prefix, the key is empty");
  });

  test("keys with a lease are left alone, and if asked for, lose no lease that lives", async () => {
    const { client } = site;
    const [{ ID: live }, { ID: ended }] = [await client.leases.grant(600), await client.leases.grant(600)];
    await client.kv.put("app/deleted", "1", { lease: live });
    await client.kv.put("app/ended", "1", { lease: ended });
    await site.fill({ "app/taken": "old" });
    const { out: file } = await site.quorate(["export", "app/"]);
    await client.leases.revoke(ended);
    await client.kv.delete("app/deleted");
    for (const key of ["app/taken", "app/registered"]) await client.kv.put(key, "new", { lease: live });
    const { out } = await site.import(file, ...replacing);
    expect(out).toMatch(/^0 created, 0 changed, 0 deleted.*\n.*had a lease.*: 2\n.*have a lease.*: 2\n$/);
    expect((await site.import(file, ...replacing, "--with-leased")).out).toContain("never expire: 1");
    const { kvs } = await client.kv.get("app/", { prefix: true });
    expect(kvs.map(({ key, value, lease }) => [`${key}=${value}`, lease])).toEqual([
      ["app/deleted=1", live],
      ["app/ended=1", 0n],
      ["app/registered=new", live],
      ["app/taken=old", live],
    ]);
  });

  test.each([
    { more: 0, isCompacted: false },
    { more: 300, isCompacted: false },
    { more: 0, isCompacted: true },
  ])("what others write meanwhile stays, and is reported: %j", async ({ more, isCompacted }) => {
    await site.fill({ "app/changed": "0", "app/deleted": "0", "app/surplus": "0" });
    const others = { "app/changed": "theirs", "app/created": "theirs", "app/surplus": "theirs" };
    const ours = { ...numbered(more), "app/ours": "1", "app/same": "1" };
    async function* input() {
      await site.fill({ ...others, "app/same": "1" });
      const { header } = await site.client.kv.delete("app/deleted");
      if (isCompacted) await site.client.kv.compact(header!.revision);
      const deleted = isCompacted ? {} : { "app/deleted": "1" };
      yield Buffer.from(exportOf("app/", { ...ours, ...deleted, "app/changed": "1", "app/created": "1" }));
    }
    const { exitCode, error } = await site.import(input(), ...replacing);
    expect(await site.stored()).toEqual({ ...ours, ...others });
    const named = [...error.matchAll(/somebody else: (.*)/g)].map(([, key]) => key).sort();
    expect(named).toEqual([...Object.keys(others), ...(isCompacted ? [] : ["app/deleted"])].sort());
    expect(exitCode).toBe(7);
  });

  /** Imports through a proxy that holds back the answers to the first writes. */
  async function withHeldAnswers(file: string, interrupt: AbortSignal, meanwhile: (cut: () => void) => void) {
    const proxy = await startProxy(site.server.endpoint);
    const onError = (text: string) => text.includes(inParts) && proxy.hold("answers");
    const outcome = site.quorate(["import"], { stdin: file, onError, interrupt }, proxy.endpoint);
    await expect.poll(() => site.stored()).not.toEqual({});
    meanwhile(proxy.cut);
    proxy.release();
    return outcome.finally(proxy.stop);
  }

  test("a write whose answer is lost is neither repeated nor taken for somebody else's", async () => {
    const outcome = await withHeldAnswers(linesOf(numbered(300)), new AbortController().signal, (cut) =>
      cut(),
    );
    expect(outcome).toMatchObject({ exitCode: 0, out: "300 created, 0 changed, 0 deleted, 0 equal\n" });
    const { kvs } = await site.client.kv.get("app/", { prefix: true });
    expect(kvs.map(({ version }) => version)).toEqual(Array(300).fill(1n));
  });

  test("an interrupted import says how far it came, and a second one completes it", async () => {
    const file = linesOf(numbered(1_000));
    const interrupt = new AbortController();
    const { exitCode, error } = await withHeldAnswers(file, interrupt.signal, () => interrupt.abort());
    const written = Object.keys(await site.stored()).length;
    expect([exitCode, error]).toEqual([
      5,
      expect.stringContaining(`\n${written} of 1000 changes were written`),
    ]);
    const again = await site.quorate(["import"], { stdin: file, errorIsTerminal: true });
    expect(again.out).toBe(`${1_000 - written} created, 0 changed, 0 deleted, ${written} equal\n`);
    expect(again.error).toMatch(/Reading .*Comparing \[.*\n.*Writing \[/s);
  });

  test("a user needs rights only for the prefix, and a dry run only those to read", async () => {
    const { auth } = site.client;
    await site.fill({ "app/surplus": "1" });
    const [user, reader, root] = ["--user=app:pw", "--user=reader:pw", "--user=root:pw"];
    for (const name of ["root", "app", "reader"]) {
      await site.quorate(["user", "add", `${name}:pw`]);
      await site.quorate(["role", "add", name]);
      await site.quorate(["user", "grant-role", name, name]);
    }
    await site.quorate(["role", "grant-permission", "app", "readwrite", "app/", "--prefix"]);
    await site.quorate(["role", "grant-permission", "reader", "read", "app/", "--prefix"]);
    await auth.enable();
    try {
      const file = exportOf("app/", numbered(300));
      expect(await site.import(file, reader, "--dry-run")).toMatchObject({
        exitCode: 0,
        error: expect.stringContaining("would not accept these changes now: etcdserver: permission denied"),
      });
      expect((await site.import(file + exportOf("z/", { "z/a": "" }), user)).exitCode).toBe(1);
      expect((await site.import(file, user, ...replacing)).out).toContain(
        "300 created, 0 changed, 1 deleted",
      );
      expect((await site.quorate(["export", "app/", reader])).out).toBe(file);
    } finally {
      await site.quorate(["auth", "disable", root]);
    }
  });
});

describe.each(servers)("at a member of %s with low limits", (name, start) => {
  const site = new Site(start, [
    "--max-txn-ops=5",
    "--max-request-bytes=20000",
    "--quota-backend-bytes=2000000",
  ]);

  test("the transactions get smaller", async () => {
    const pairs = { ...numbered(60), ...numbered(12, "x".repeat(9_000)) };
    const { exitCode, error } = await site.import(linesOf(pairs));
    expect([exitCode, error]).toEqual([0, expect.stringContaining(inParts)]);
    expect(await site.stored()).toEqual(pairs);
  });

  test.each([21_000, 1_000_000])("a value of %i bytes is found before the first write", async (bytes) => {
    const file = linesOf({ ...numbered(20), "app/z": "x".repeat(bytes) });
    const error = expect.stringContaining(`Line 21: app/z (${bytes} bytes) does not fit`);
    for (const flags of [[], ["--dry-run"]])
      expect(await site.import(file, ...flags)).toMatchObject({ exitCode: 3, error });
    expect(await site.stored()).toEqual({});
  });

  // etcd reports its quota since 3.6.
  if (name === "quorate")
    test("an import that would fill the store does not begin", async () => {
      const { exitCode, error } = await site.import(linesOf(numbered(200, "-".repeat(10_000))));
      expect([exitCode, error]).toEqual([1, expect.stringContaining("the store lacks space")]);
      expect(await site.stored()).toEqual({});
    });
});

describe("at a member with little space", () => {
  const site = new Site(servers[0]![1], ["--quota-backend-bytes=1000000"]);

  test("a dry run of one transaction raises no alarm", async () => {
    const { error } = await site.import(linesOf({ "app/a": "x".repeat(1_100_000) }), "--dry-run");
    expect(error).toContain("the store lacks space");
    await site.fill({ "app/b": "1" });
  });
});

describe("at a member with high limits", () => {
  const site = new Site(servers[0]![1], ["--max-txn-ops=1000", "--max-request-bytes=5000000"]);

  test("more fits into one transaction", async () => {
    const before = await site.revision();
    const file = linesOf({ ...numbered(500), large: "x".repeat(3_000_000) });
    expect(await site.import(file)).toMatchObject({ exitCode: 0, error: "" });
    expect(await site.revision()).toBe(before + 1n);
  });
});
