/** If these fail, a TypeScript program that compiles with the last release does not compile with this one, and no upgrade step says so. */
import { readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { API } from "typescript/sync";
import { beforeEach, expect, test } from "vitest";
import type { Entries } from "../reference/surface/entry-points.js";
import { unannounced } from "../reference/surface/unannounced.js";
import { upgradeStepsAfter } from "../support/changelog.js";
import { repositoryRoot } from "../support/processes/server-binary.js";
import { lastRelease } from "../support/releases.js";
import { makeTempDir } from "../support/temp-dir.js";
import { apiReport } from "./api-report.js";
import { TypeBreaks } from "./type-breaks.js";

let directory: string;
beforeEach(async () => {
  const { path, remove } = await makeTempDir("released-types");
  directory = path;
  symlinkSync(join(repositoryRoot, "node_modules"), join(path, "node_modules"));
  return remove;
});

function saved(name: string, text: string): string {
  writeFileSync(join(directory, name), text);
  return join(directory, name);
}

function breaksBetween(old: Entries, now: Entries): readonly string[] {
  expect(Object.keys(now)).toEqual(expect.arrayContaining(Object.keys(old)));
  const files = [old, now].flatMap(Object.values);
  const config = { extends: join(repositoryRoot, "tsconfig.json"), include: [], files };
  const api = new API({ cwd: directory });
  try {
    const openProjects = [saved("tsconfig.json", JSON.stringify(config))];
    const { checker, program } = api.createSnapshot({ openProjects }).getProjects()[0]!;
    const moduleOf = (file: string) => checker.getSymbolAtLocation(program.getSourceFile(file)!)!;
    return new TypeBreaks(checker).between(
      Object.keys(old).map((name) => [name, moduleOf(old[name]!), moduleOf(now[name]!)]),
    );
  } finally {
    api.close();
  }
}

// The list shows each change of the API in a diff. With -u, an unannounced break still fails.
test("programs can use all that the checked-in declarations have, and those are complete", async () => {
  const listFile = join(repositoryRoot, "test/reference/surface/declarations.txt");
  const report = await apiReport(directory);
  const listed = { api: saved("listed.d.ts", readFileSync(listFile, "utf8")) };
  const breaks = breaksBetween(listed, { api: saved("now.d.ts", report) });
  expect(unannounced(breaks, upgradeStepsAfter(lastRelease.version))).toEqual([]);
  const rewrite = "npm run build && npx vitest run released-types -t checked-in -u";
  await expect(report).toMatchFileSnapshot(listFile, `to list what is new, run: ${rewrite} #`);
});

test("the comparison finds each kind of break, and accepts additions", () => {
  const changes = [
    ["type A = (a: {}) => {}", "type A = (a: { b: 1; c?: 1 }) => { d: 1 }", "A(a).b is new and required"],
    ["type B = Promise<{ a?: 1 }[]>", "type B = Promise<{}[]>", "B<><>.a was removed"],
    ["type C = 1", "type NewC = 1", "C was removed"],
    ["const D = 1", "const NewD = 1", "D was removed"],
    ["type E = { a?: 1 }", "type E = { a: 1 }", "E.a became required"],
    ["type F = () => string", "type F = (a?: 1) => string | null", "F() can now be null"],
    ["class G { a(b: 1 | 2) {} }", "class G { a(b: 1 | 3) {}; c = 1 }", "G.a(b) can no longer be 2"],
    ["class H { a = 1; private b = 1 }", "class H { private a = 1 }", "H.a was removed"],
    ["function I() {}", "function I(a: 1) {}", "I() needs more arguments"],
    ["type J = { a: 1 }", "type J = { readonly a: 1 }", "J.a became read-only"],
    ["{ K }; class K {}", "type { K }; class K {}", "K was removed"],
    ["namespace L { export type A = 1 }", "namespace L { export type B = 1 }", "L.A was removed"],
  ];
  const version = (at: number) => ({
    m: saved(`${at}.mts`, changes.map((row) => `export ${row[at]};`).join("\n")),
  });
  expect(breaksBetween(version(0), version(1))).toEqual(changes.map((row) => `m.${row[2]}`));
});
