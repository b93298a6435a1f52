/** The types of the package, as its users' compilers find them: old and new ones, for CommonJS and for ES modules. */
import {
  cpSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, test } from "vitest";
import { startServer } from "../../src/embedded/testing.js";
import { repositoryRoot } from "../support/processes/server-binary.js";
import { tempDirForAllTests } from "../support/vitest/fixtures.js";
import { cases } from "../support/vitest/runs.js";
import { packPackage, quiet, succeed } from "./project.js";

let project: string;
let packed: string;

const directory = tempDirForAllTests("types");
beforeAll(async () => {
  project = join(directory.path, "project");
  mkdirSync(project);
  packed = (await packPackage(directory.path)).path;
  await succeed(project, "npm", "init", "-y");
  const tools = ["typescript-5@npm:typescript@5", "@arethetypeswrong/cli", "publint"];
  await succeed(project, "npm", "install", "--ignore-scripts", ...quiet, packed, ...tools);
});

const compilers = {
  "TypeScript 5": () => join(project, "node_modules/typescript-5/bin/tsc"),
  "TypeScript 7": () => join(repositoryRoot, "node_modules/typescript/bin/tsc"),
};
type Compiler = keyof typeof compilers;

/** Runs what the compiler has made, as the kind of module that it is. */
async function runOutput(output: string, ...args: readonly string[]): Promise<string> {
  const [name] = readdirSync(output).filter((file) => /\.[cm]?js$/.test(file));
  let file = join(output, name!);
  if (/^import /m.test(readFileSync(file, "utf8")) && file.endsWith(".js")) {
    renameSync(file, file.replace(/js$/, "mjs"));
    file = file.replace(/js$/, "mjs");
  }
  return succeed(project, "node", "--no-warnings", file, ...args);
}

// TypeScript 5 takes ten times as long. `attw` below resolves the types in each of its ways.
test.each(
  cases<[Compiler, file: string, module: string, resolution: string]>(
    [
      ["TypeScript 5", "program.ts", "commonjs", "node10"],
      ["TypeScript 7", "program.ts", "nodenext", "nodenext"],
      ["TypeScript 7", "program.mts", "nodenext", "nodenext"],
    ],
    [
      ["TypeScript 5", "program.ts", "esnext", "node10"],
      ["TypeScript 5", "program.ts", "esnext", "bundler"],
      ["TypeScript 5", "program.ts", "node16", "node16"],
      ["TypeScript 5", "program.mts", "node16", "node16"],
      ["TypeScript 7", "program.ts", "esnext", "bundler"],
      ["TypeScript 7", "program.ts", "commonjs", "bundler"],
    ],
  ),
)("%s compiles %s with module %s and moduleResolution %s", async (compiler, file, module, resolution) => {
  cpSync(join(import.meta.dirname, "typed-program.ts"), join(project, file));
  rmSync(join(project, "out"), { recursive: true, force: true });
  const options = ["--strict", "--skipLibCheck", "false", "--target", "es2022", "--outDir", "out"];
  const how = ["--module", module, "--moduleResolution", resolution];
  await succeed(project, "node", compilers[compiler](), ...options, ...how, file);
  expect(await runOutput(join(project, "out"))).toBe("true bigint 14 function function");
});

test("completion offers nothing that only the client itself calls", async () => {
  const program = `import type { KeptLease, Watcher, Watches } from "quorate/client";
    type Names<Type> = Record<Extract<keyof Type, string>, 1>;
    export const watches: Names<Watches> = { watch: 1, requestProgress: 1 };
    export const watcher: Names<Watcher> = { ready: 1, close: 1, abort: 1, nextRevision: 1, hasEnded: 1 };
    export const lease: Names<KeptLease> = { id: 1, ID: 1, ttlSeconds: 1, TTL: 1, lost: 1, stop: 1, revoke: 1 };`;
  writeFileSync(join(project, "names.mts"), program);
  const options = ["--strict", "--noEmit", "--module", "nodenext"];
  expect(await succeed(project, "node", compilers["TypeScript 7"](), ...options, "names.mts")).toBe("");
});

test("each example of the client's page compiles", async () => {
  const page = readFileSync(join(repositoryRoot, "docs/develop/client.md"), "utf8");
  const client = 'export declare const client: import("quorate/client").QuorateClient;';
  const files = Array.from(page.matchAll(/^```ts\n(.*?)^```$/gms), ([, example], at) => {
    writeFileSync(join(project, `example${at}.mts`), `${example}${client}`);
    return `example${at}.mts`;
  });
  symlinkSync(join(repositoryRoot, "node_modules/zod"), join(project, "node_modules/zod"));
  const options = ["--strict", "--noEmit", "--module", "nodenext", "--target", "esnext", "--skipLibCheck"];
  expect(await succeed(project, "node", compilers["TypeScript 7"](), ...options, ...files)).toBe("");
});

describe("the first example of the client's page works as pasted into a new project", () => {
  const page = readFileSync(join(repositoryRoot, "docs/develop/client.md"), "utf8");
  const [, example] = /```ts\n(.*?)```/s.exec(page)!;

  test.each(
    cases<[string, Compiler | undefined, file: string]>(
      [
        ["`tsc --init` of TypeScript 7", "TypeScript 7", "first.ts"],
        ["no compiler", undefined, "first.js"],
      ],
      [
        ["`tsc --init` of TypeScript 5", "TypeScript 5", "first.ts"],
        ["`tsc --init` of TypeScript 7, as an ES module", "TypeScript 7", "first.mts"],
      ],
    ),
  )("with %s", async (_title, compiler, file) => {
    await using server = await startServer();
    const folder = join(project, "first");
    rmSync(folder, { recursive: true, force: true });
    mkdirSync(folder);
    await succeed(folder, "npm", "init", "-y");
    writeFileSync(join(folder, file), example!.replace("127.0.0.1:2379", server.endpoint));
    if (compiler !== undefined) {
      await succeed(folder, "node", compilers[compiler](), "--init");
      await succeed(folder, "node", compilers[compiler]());
      rmSync(join(folder, file));
    }
    const [made] = readdirSync(folder).filter((name) => /^first\.m?js$/.test(name));
    expect(await succeed(folder, "node", made!)).toBe("hello");
  });
});

test("`attw` and `publint` find nothing wrong", async () => {
  const program = (name: string): string => join(project, "node_modules/.bin", name);
  expect(await succeed(project, program("attw"), packed)).not.toContain("❌");
  expect(await succeed(project, program("publint"), "--strict", packed)).toContain("All good");
});
