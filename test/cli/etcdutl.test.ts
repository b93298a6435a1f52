/** `etcdutl` with the wrong file, directory or version, beside that of etcd where Go can build it. */
import { execFile } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { describe, expect, test } from "vitest";
import { run } from "../support/fakes/fake-host.js";
import { findProgram } from "../support/processes/server-binary.js";
import { goTool } from "../support/tools/go-tools.js";
import { tempDirForAllTests } from "../support/vitest/fixtures.js";

const directory = tempDirForAllTests("etcdutl");

const utl = (...argv: string[]) => run(argv, { program: "etcdutl" });

test.each([["snapshot", "status"], ["hashkv"]])(
  "%s %s of a directory says that it is one",
  async (...command) => {
    expect(await utl(...command, directory.path)).toMatchObject({
      exitCode: 1,
      error: `Error: read ${directory.path}: is a directory\n`,
    });
  },
);

describe("migrate", () => {
  const migrate = (dataDir: string, version: string, ...more: string[]) =>
    utl("migrate", "--data-dir", join(directory.path, dataDir), "--target-version", version, ...more);

  test("finds nothing to do for a member of quorate, and says so", async () => {
    mkdirSync(join(directory.path, "ours/member/store"), { recursive: true });
    const [same, older] = [await migrate("ours", "3.7"), await migrate("ours", "3.6")];
    expect([same.exitCode, older.exitCode]).toEqual([0, 0]);
    expect(JSON.parse(same.error)).toMatchObject({
      msg: "storage version up-to-date",
      "storage-version": "3.7",
    });
    expect(older.error).toContain("nothing to migrate: quorate has one data format for all versions");
    expect(await migrate("ours", "3.9")).toMatchObject({
      exitCode: 1,
      error: 'Error: cannot create migration plan: version "3.9.0" is not supported\n',
    });
    expect((await migrate("ours", "3.9", "--force")).exitCode).toBe(0);
  });

  test("leaves a database of etcd itself to etcd's program", async () => {
    const database = join(directory.path, "theirs/member/snap/db");
    mkdirSync(dirname(database), { recursive: true });
    writeFileSync(database, "");
    const { exitCode, error } = await migrate("theirs", "3.6");
    expect([exitCode, error]).toEqual([
      1,
      expect.stringContaining(`${database} is a database of etcd itself`),
    ]);
    const file = await migrate("theirs/member/snap/db", "3.6");
    expect([file.exitCode, file.error]).toEqual([1, expect.stringContaining("a snapshot is not migrated")]);
  });

  test.skipIf(findProgram("go") === undefined)("refuses the same arguments as etcd's", async () => {
    const program = await goTool("etcdutl");
    for (const line of ["", "--force", "--data-dir=x", "--target-version=3.6"].concat(
      ["3", "3.4", "3.z", "3.6.0", ""].map((version) => `--data-dir=x --target-version=${version}`),
    )) {
      const argv = ["migrate", ...line.split(" ").filter((word) => word !== "")];
      const theirs = await promisify(execFile)(program, argv).catch((error) => error);
      const ours = await utl(...argv);
      const firstLine = (text: string): string => text.split("\n")[0]!;
      expect([line, ours.exitCode, firstLine(ours.error)]).toEqual([
        line,
        theirs.code,
        firstLine(theirs.stderr),
      ]);
    }
  });
});
