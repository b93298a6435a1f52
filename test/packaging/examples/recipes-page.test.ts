/** The examples of docs/develop/recipes.md compile against the built package, and do what the page says. */
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, beforeEach, expect, test } from "vitest";
import { startServer } from "../../../src/embedded/testing.js";
import { runToEnd, TestProcess } from "../../support/processes/child-process.js";
import { repositoryRoot } from "../../support/processes/server-binary.js";
import { forAllTests, tempDirForAllTests } from "../../support/vitest/fixtures.js";

const page = readFileSync(join(repositoryRoot, "docs/develop/recipes.md"), "utf8");
const examples = [...page.matchAll(/^```ts\n(.*?)^```$/gms)].map(([, code]) => code!);
const [leader = "", queue = "", counting = "", addOnce = "", locks = ""] = examples;

/** The shorter examples replace a line of the one with the queue. */
const mailer = `${queue}\nasync function sendMail(_to: string, _options: object) {}\n`;
const programs = {
  leader,
  mailer,
  counting: mailer.replace(/await complete\(.*/, counting),
  addOnce: `import { compare } from "quorate/client";\n${mailer.replace(/await mails\.add\(.*/, addOnce + addOnce)}`,
  locks: `import { connectFromEnv } from "quorate/client";\nawait using client = connectFromEnv();\n${locks}`,
};

const project = tempDirForAllTests("recipes");
const server = forAllTests(startServer, "stop");
const client = forAllTests(() => server.client());
beforeEach(() => server.reset());

beforeAll(() => {
  const modules = join(project.path, "node_modules");
  mkdirSync(modules);
  symlinkSync(repositoryRoot, join(modules, "quorate"));
  for (const name of ["zod", "@types"])
    symlinkSync(join(repositoryRoot, "node_modules", name), join(modules, name));
  for (const [name, code] of Object.entries(programs)) writeFileSync(join(project.path, `${name}.mts`), code);
});

function start(name: keyof typeof programs): TestProcess {
  const env = { ETCDCTL_ENDPOINTS: server.endpoint };
  return new TestProcess(process.execPath, [`${name}.mts`], { cwd: project.path, env });
}

test("all examples compile", async () => {
  expect(examples).toHaveLength(Object.keys(programs).length);
  const files = Object.keys(programs).map((name) => `${name}.mts`);
  const options = ["--noEmit", "--strict", "--skipLibCheck", "--module", "nodenext", "--target", "esnext"];
  const compiler = join(repositoryRoot, "node_modules/.bin/tsc");
  const { code, stdout } = await runToEnd(compiler, [...options, ...files], { cwd: project.path });
  expect(code, stdout).toBe(0);
});

test.each([
  ["leader", "app/tick"],
  ["mailer", "app/sent/ann@example.org"],
  ["counting", "app/count"],
  ["addOnce", "app/sent/ann@example.org"],
] as const)("the program %s writes %s, and stops cleanly", async (name, key) => {
  await using program = start(name);
  await expect.poll(async () => !program.running || (await client.get(key)) !== undefined).toBe(true);
  program.signal("SIGTERM");
  expect([(await program.exited).code, program.stderr.text]).toEqual([0, ""]);
  expect((await client.kv.get("app/mails/", { prefix: true })).count).toBe(0n);
  if (name !== "leader") expect((await client.kv.get(key)).kvs[0]?.version).toBe(1n);
  expect((await client.leases.list()).leases).toEqual([]);
});

test("a session holds a lock and leads, and releases both", async () => {
  await using program = start("locks");
  expect([(await program.exited).code, program.stderr.text]).toEqual([0, ""]);
  expect((await client.kv.get("app/", { prefix: true })).count).toBe(0n);
});
