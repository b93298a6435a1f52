/** If these fail, an operator cannot find a mistake, or its undo destroys what others have written since. */
import { describe, expect, test } from "vitest";
import { del, put } from "../../../src/client/index.js";
import { numbered, Site, servers } from "../exchange/site.js";
import { jsonLines, wayBack } from "./printed.js";

describe.each(servers)("at a member of %s", (_name, start) => {
  const site = new Site(start);
  const deleteApp = async (): Promise<string> =>
    String((await site.client.kv.delete("app/", { prefix: true })).header!.revision);
  const last = async (): Promise<string> => String(await site.revision());

  test("history names a wrong delete, undo reverts it, and the printed command undoes that", async () => {
    await site.fill({ "app/a": "1", "app/b": "2", other: "3" });
    const revision = await deleteApp();
    await site.fill({ "app/new": "4" });
    const { out } = await site.quorate(["history", "--prefix", "app/", "--limit=3"]);
    expect(out.split("\n").map((line) => line.split(/ {2,}/).at(-1))).toEqual([
      "CHANGE",
      "created app/new",
      "deleted 2 keys under app/",
      "created 2 keys under app/",
      "",
    ]);
    expect(out).toMatch(new RegExp(`^${revision} .*deleted`, "m"));
    const undone = await site.quorate(["undo", revision]);
    expect(undone).toMatchObject({ exitCode: 0, error: "" });
    expect(undone.out).toContain("create app/a\ncreate app/b\nThe undo will create 2 keys under app/\n");
    expect(undone.out).toContain("2 created, 0 changed, 0 deleted, atomically\n");
    expect(await site.stored()).toEqual({ "app/a": "1", "app/b": "2", "app/new": "4", other: "3" });
    expect((await wayBack(undone.out)).exitCode).toBe(0);
    expect(await site.stored()).toEqual({ "app/new": "4", other: "3" });
  });

  test("a transaction is shown with its values as text, and reverted as a whole", async () => {
    await site.fill({ "app/changed": '{"a":1}', "app/gone\n": "иван\x1b" });
    const before = await site.stored();
    const binary = Buffer.of(0xff);
    await site.client.txn().then(put("app/changed", binary), del("app/gone\n"), put("app/new", "")).commit();
    const revision = await last();
    const { out } = await site.quorate(["history", revision]);
    expect(out.slice(out.indexOf("\n") + 1)).toBe(
      'changed app/changed\n  - {"a":1}\n  + \\xff\ndeleted app/gone\\n\n  - иван\\x1b\ncreated app/new\n  + \n',
    );
    expect(jsonLines(await site.quorate(["history", revision, "app/changed", "-w", "json"]))).toMatchObject([
      {
        revision: Number(revision),
        key: "app/changed",
        before: { value: '{"a":1}' },
        after: { valueBase64: "/w==" },
      },
    ]);
    expect(jsonLines(await site.quorate(["history", "--limit=1", "-w", "json"]))).toMatchObject([
      { revision: Number(revision), created: 1, changed: 1, deleted: 1, prefix: "app/" },
    ]);
    expect((await site.quorate(["undo", revision])).out).toContain("1 created, 1 changed, 1 deleted");
    expect(await site.stored()).toEqual(before);
  });

  test("on a terminal, history shows its progress, and removes it", async () => {
    await site.fill({ "app/a": "1" });
    const { error } = await site.quorate(["history", "app/a", "--limit=0"], { errorIsTerminal: true });
    expect(error).toContain("\r\x1b[KSearching 1  ");
    expect(error.endsWith("\r\x1b[K")).toBe(true);
  });

  test("history finds old changes of an idle prefix, in order and each once, and ends", async () => {
    const revisions: number[] = [];
    for (let at = 0; at < 350; at++) {
      const { header } = await site.client.kv.put(at < 280 && at % 7 === 0 ? "idle/a" : "busy", "v");
      if (at < 280 && at % 7 === 0) revisions.unshift(Number(header!.revision));
    }
    const listed = async (...words: readonly string[]) =>
      jsonLines(await site.quorate(["history", "-w", "json", ...words])).map(({ revision }) => revision);
    expect(await listed("--prefix", "idle/", "--limit=0")).toEqual(revisions);
    expect(await listed("idle/a")).toEqual(revisions.slice(0, 20));
    expect(await site.quorate(["history", "never"])).toMatchObject({ exitCode: 0, out: "" });
  });

  test("--deleted finds a delete among later writes and ended leases", async () => {
    await site.fill({ "app/a": "1" });
    const revision = await deleteApp();
    const { lease } = await site.client.kv.put("app/lock", "", { ttl: 60 });
    await site.client.leases.revoke(lease!);
    const found = await site.quorate(["history", "--deleted", "--limit=1", "-w", "json"]);
    expect(jsonLines(found)).toMatchObject([{ revision: Number(revision), prefix: "app/a" }]);
  });

  test("a key that looks like a revision can be reached", async () => {
    await site.fill({ 2: "two" });
    expect((await site.quorate(["history", "2"])).error).toContain("For the key 2, add --is-key");
    expect((await site.quorate(["history", "2", "--is-key"])).out).toContain("created 2\n");
  });

  test("keys that have changed since are listed and left, also one that was deleted again", async () => {
    await site.fill({ "app/again": "old", "app/back": "old", "app/newer": "old" });
    const revision = await deleteApp();
    await site.fill({ "app/again": "new", "app/newer": "new" });
    await site.client.kv.delete("app/again");
    const { exitCode, out } = await site.quorate(["undo", revision]);
    expect([exitCode, out.match(/^newer .*/gm)]).toEqual([7, ["newer app/again", "newer app/newer"]]);
    expect(await site.stored()).toEqual({ "app/back": "old", "app/newer": "new" });
  });

  test("a leased key is not revived, made permanent or deleted", async () => {
    const { id: lease } = await site.client.leases.grant(600);
    await site.fill({ "app/given": "1" });
    await site.client.kv.put("app/gone", "1", { lease });
    const changes = [del("app/gone"), put("app/given", "1", { lease }), put("app/made", "2", { lease })];
    await site.client
      .txn()
      .then(...changes)
      .commit();
    const revision = await last();
    const { exitCode, out } = await site.quorate(["undo", revision]);
    expect([exitCode, out.match(/^leased/gm)?.length, await last()]).toEqual([0, 3, revision]);
  });

  test("a terminal is asked, and neither a no nor a dry run writes", async () => {
    await site.fill(numbered(12));
    const revision = await deleteApp();
    const asked = (stdin: string, ...flags: readonly string[]) =>
      site.quorate(["undo", revision, ...flags], { stdin, inputIsTerminal: true });
    expect((await asked("y\n", "--dry-run")).out.match(/^create /gm)).toHaveLength(12);
    expect(await asked("\n")).toMatchObject({ exitCode: 1, out: expect.stringContaining("and 2 more") });
    expect(await last()).toBe(revision);
    expect((await asked("", "--yes", "app/0003")).out).toContain("This covers only these keys");
    expect((await asked("y\n")).out).toContain("11 created");
  });

  test("neither a write nor a compaction while it waits for the answer leads it astray", async () => {
    await site.fill({ "app/a": "1", "app/b": "2" });
    const revision = await deleteApp();
    async function* stdin(): AsyncGenerator<Uint8Array> {
      const { header } = await site.client.kv.put("app/a", "new");
      await site.client.kv.compact(header!.revision, { physical: true });
      yield Buffer.from("y\n");
    }
    const { exitCode, out } = await site.quorate(["undo", revision], {
      stdin: stdin(),
      inputIsTerminal: true,
    });
    expect([exitCode, out.match(/^newer .*/gm)]).toEqual([7, ["newer app/a"]]);
    expect(await site.stored()).toEqual({ "app/a": "new", "app/b": "2" });
  });

  test("a compacted previous value is not taken for a key that did not exist", async () => {
    await site.fill({ "app/a": "1" });
    await site.fill({ "app/a": "2" });
    const revision = await last();
    await site.client.kv.compact(BigInt(revision), { physical: true });
    for (const command of ["undo", "history"])
      expect(await site.quorate([command, revision])).toMatchObject({
        exitCode: 1,
        error: expect.stringContaining(`revision ${revision} is compacted`),
      });
    expect((await site.quorate(["undo", `${revision}0`])).error).toContain("there is no revision");
    expect(await site.stored()).toEqual({ "app/a": "2" });
  });

  test("an interrupted undo says how far it came, and the same command completes it", async () => {
    await site.fill(numbered(2_000));
    const revision = await deleteApp();
    const interrupt = new AbortController();
    const onError = (text: string): void => void (text.includes("Writing") && interrupt.abort());
    const first = await site.quorate(["undo", revision], {
      interrupt: interrupt.signal,
      errorIsTerminal: true,
      onError,
    });
    expect(first).toMatchObject({ exitCode: 5, error: expect.stringContaining("Run the undo again") });
    const second = await site.quorate(["undo", revision]);
    expect(second).toMatchObject({ exitCode: 0, out: expect.stringContaining("so not atomically") });
    expect(await site.stored()).toEqual(numbered(2_000));
    for (const { out } of [second, first]) await wayBack(out);
    expect(await site.stored()).toEqual({});
  });

  test("del lists its keys in a dry run, and only quorate on a terminal says how to undo it", async () => {
    await site.fill({ "app/a": "1", "app/b\x1b": "2" });
    const words = ["del", "--prefix", "app/"];
    expect((await site.quorate([...words, "--dry-run"])).out).toBe(
      "delete app/a\ndelete app/b\\x1b\nDry run, nothing was deleted: 2 keys\n",
    );
    expect((await site.quorate(["del", "app/a", "--dry-run"])).out).toContain("delete app/a\nDry run");
    const { out, error } = await site.quorate(words, { errorIsTerminal: true });
    expect(out).toBe("2\n");
    await wayBack(error);
    for (const options of [{}, { errorIsTerminal: true, program: "etcdctl" } as const]) {
      expect(await site.quorate(words, options)).toEqual({ exitCode: 0, out: "2\n", error: "" });
      await site.quorate(["undo", await last()]);
    }
  });
});
