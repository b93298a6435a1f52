/**
 * If these fail, a program that works with an earlier release breaks (docs/concepts/stability.md). With -u, the list gains what is new, and
 * loses nothing.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { API, type Project } from "typescript/unstable/sync";
import { expect, onTestFinished, test } from "vitest";
import { rewriteCommand } from "../markdown.js";
import { tableEntries } from "./entries.js";
import { entriesOf } from "./entry-points.js";
import { jsonEntries } from "./json-output.js";

const root = join(import.meta.dirname, "../../..");
const listFile = join(import.meta.dirname, "surface.txt");

/** Only the names. test/packaging/released-types.test.ts compares their types. */
function* exportedNames({ checker, program }: Project): Generator<string> {
  for (const [name, source] of Object.entries(entriesOf(root))) {
    const module = checker.getSymbolAtLocation(program.getSourceFile(source)!)!;
    const entry = `export ${join("quorate", name)}`;
    for (const { name } of checker.getExportsOfModule(module)) yield `${entry} ${name}`;
    for (const { name } of checker.getPropertiesOfType(checker.getTypeOfSymbol(module)!))
      yield `${entry} ${name} at run time`;
  }
}

test("nothing has left the public surface, and the list has all of it", async () => {
  const api = new API({ cwd: root });
  onTestFinished(() => api.close());
  const [project] = api.updateSnapshot({ openProjects: [join(root, "tsconfig.json")] }).getProjects();
  const now = new Set([...(await tableEntries()), ...jsonEntries(project!), ...exportedNames(project!)]);
  const listed = readFileSync(listFile, "utf8").split("\n").filter(Boolean);
  expect(
    listed.filter((entry) => !now.has(entry)),
    "these must keep working",
  ).toEqual([]);
  const text = `${[...now].sort().join("\n")}\n`;
  await expect(text).toMatchFileSnapshot(listFile, `to list what is new, run: ${rewriteCommand} #`);
});
