/**
 * If these fail, a program that works with the last release breaks, and no upgrade step says so (docs/concepts/stability.md). With -u, the
 * list gains what is new, and loses only what an upgrade step names.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { API, type Project } from "typescript/sync";
import { expect, onTestFinished, test } from "vitest";
import { upgradeStepsAfter } from "../../support/changelog.js";
import { lastRelease } from "../../support/releases.js";
import { rewriteCommand } from "../markdown.js";
import { tableEntries } from "./entries.js";
import { entriesOf } from "./entry-points.js";
import { jsonEntries } from "./json-output.js";
import { unannounced } from "./unannounced.js";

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

test("nothing has left the public surface without an upgrade step, and the list has all of it", async () => {
  const api = new API({ cwd: root });
  onTestFinished(() => api.close());
  const [project] = api.createSnapshot({ openProjects: [join(root, "tsconfig.json")] }).getProjects();
  const now = new Set([...(await tableEntries()), ...jsonEntries(project!), ...exportedNames(project!)]);
  const listed = readFileSync(listFile, "utf8").split("\n").filter(Boolean);
  const lost = listed.filter((entry) => !now.has(entry));
  expect(
    unannounced(lost, upgradeStepsAfter(lastRelease.version)),
    "keep these, or name them in an upgrade step of the changelog",
  ).toEqual([]);
  const text = `${[...now].sort().join("\n")}\n`;
  await expect(text).toMatchFileSnapshot(listFile, `to list what is new, run: ${rewriteCommand} #`);
});

test.each([
  ["flag quorate export --output: string", "--output FILE", "quorate export --output-dir"],
  ["flag quorate watch -i for --interactive", "watch -i", "watch --interactive"],
  ["metric quorate_calls{method}", "method", "quorate_calls"],
  ["route GET /dashboard/ at the client port", "/dashboard/", "port"],
  ["field authpb.Permission.range_end = 3: bytes", "range_end", "bytes"],
  ["error NotFound: etcdserver: key not found", "etcdserver: key not found", "etcdserver: user not found"],
  ["./client.Locks.lock(name) can no longer be string", "client.locks.lock()", "string"],
  ["./client.Namespace(client).get()<>.header was removed", "header", "Namespace"],
  ["./client.Options.timeoutMs became required", "timeoutMs", "Options"],
])("%j is announced by %j as code, and not by %j", (change, name, other) => {
  expect(unannounced([change], `Replace \`${name}\`.`)).toEqual([]);
  expect(unannounced([change], `Replace \`${other}\`, and ${name}.`)).toEqual([change]);
});

test("only the upgrade steps of later releases count", () => {
  const steps = upgradeStepsAfter("0.6.0");
  expect(steps).toContain("`ETCD_JSON_CERT_AUTH=true`");
  expect(steps).not.toContain("Unencrypted backups held live tokens");
  expect(upgradeStepsAfter("0.7.0")).not.toContain("`ETCD_JSON_CERT_AUTH=true`");
});
