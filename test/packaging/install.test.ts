/** quorate as people install it: from a packed file and from a git URL, each into a project outside the checkout. */
import { cpSync, existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { freePortRow } from "../support/network/ports.js";
import { TestProcess } from "../support/processes/child-process.js";
import { ProcessCluster } from "../support/processes/process-cluster.js";
import { repositoryRoot } from "../support/processes/server-binary.js";
import { copySources } from "../support/project-files.js";
import { tempDirForAllTests } from "../support/vitest/fixtures.js";
import { cases } from "../support/vitest/runs.js";
import { type PackedPackage, packPackage, quiet, succeed } from "./project.js";

const directory = tempDirForAllTests("package");

/** Development packages that a build uses. The others have 200 MB, which npm would check and unpack. */
const forBuilds =
  /^(?:@(?:aws-sdk|scure|smithy|types)\/.*|age-encryption|diff|esbuild|https-proxy-agent|pprof-format|preact|typescript)$/;

function keepPackagesForBuilds(source: string): void {
  for (const name of ["package.json", "package-lock.json"]) {
    const path = join(source, name);
    const content = JSON.parse(readFileSync(path, "utf8"));
    const { devDependencies } = content.packages?.[""] ?? content;
    for (const used of Object.keys(devDependencies)) if (!forBuilds.test(used)) delete devDependencies[used];
    writeFileSync(path, JSON.stringify(content, null, 2));
  }
}

async function gitUrl(): Promise<string> {
  const source = copySources(join(directory.path, "repository"));
  keepPackagesForBuilds(source);
  const author = ["-c", "user.name=test", "-c", "user.email=test@localhost"];
  await succeed(source, "git", "init", "--quiet");
  await succeed(source, "git", "add", ".");
  await succeed(source, "git", ...author, "commit", "--quiet", "--no-gpg-sign", "--message=sources");
  return `git+file://${source}`;
}

let packed: PackedPackage;

async function packedFile(): Promise<string> {
  packed = await packPackage(directory.path);
  return packed.path;
}

const packedWay = {
  way: "a packed file, without install scripts",
  source: packedFile,
  flags: ["--ignore-scripts"],
  sources: () => repositoryRoot,
};
/** For this, npm builds as `npm ci` does in test/runner/stranger.ts, and then packs. */
const gitWay = {
  way: "a git URL",
  source: gitUrl,
  flags: [],
  sources: () => join(directory.path, "repository"),
};

describe.each(cases([packedWay], [gitWay]))("installed from $way", ({ way, source, flags, sources }) => {
  let project: string;
  const installed = (name: string): string => join(project, "node_modules", name);

  beforeAll(async () => {
    project = join(directory.path, way.replaceAll(/\W+/g, "-"));
    mkdirSync(project);
    writeFileSync(join(project, "package.json"), '{ "type": "module", "private": true }');
    await succeed(project, "npm", "install", ...quiet, ...flags, await source());
  });

  test("a member starts, the commands write and read, and a typed program uses client and recipes", async () => {
    const binary = { path: installed("quorate/bin/etcd"), version: "3.7.1", ours: true };
    await using cluster = await ProcessCluster.start(binary, { count: 1 });
    const endpoint = cluster.endpoints[0]!;
    const quorate = (...args: readonly string[]): Promise<string> =>
      succeed(project, installed(".bin/quorate"), `--endpoints=${endpoint}`, ...args);
    expect(await quorate("put", "greeting", "hello")).toBe("OK");
    expect(await quorate("get", "greeting")).toBe("greeting\nhello");
    expect(await quorate("user", "add", "alice:secret")).toBe("User alice created");

    cpSync(join(import.meta.dirname, "user-program.ts"), join(project, "program.ts"));
    const compiler = join(repositoryRoot, "node_modules/.bin/tsc");
    const options = ["--strict", "--skipLibCheck", "false", "--module", "nodenext", "--target", "es2022"];
    await succeed(project, compiler, ...options, "program.ts");
    expect(await succeed(project, "node", "program.js", endpoint)).toBe(
      "true made-by-program=yes 10.0.0.7:80",
    );
  });

  test("`quorate dev` runs three members with the dashboard, its commands work, and Ctrl-C stops it", async () => {
    const port = await freePortRow(6);
    const dev = new TestProcess(installed(".bin/quorate"), ["dev", `--port=${port}`], { cwd: project });
    onTestFinished(async () => void (await dev.kill()));
    const put = await dev.stdout.waitFor("a command to try", (line) => line.includes("put greeting"));
    expect(put).toMatch(/^ {2}node_modules\/quorate\/bin\/quorate /);
    expect(await succeed(project, "sh", "-c", `${put} --command-timeout=1m --dial-timeout=1m`)).toBe("OK");
    expect((await fetch(`http://127.0.0.1:${port}/dashboard/`)).status).toBe(200);
    expect(existsSync(join(project, `data/port-${port}/m3.etcd`))).toBe(true);
    dev.signal("SIGINT");
    expect(await dev.exited).toMatchObject({ code: 0 });
  });

  test("`quorate server` is the server and knows its commit, and etcdctl and etcdutl are in bin/", async () => {
    expect(await succeed(project, installed(".bin/quorate"), "server", "--version")).toMatch(/^etcd Version/);
    if (existsSync(join(sources(), ".git"))) {
      const commit = await succeed(sources(), "git", "rev-parse", "--short=12", "HEAD");
      expect(await succeed(project, installed(".bin/quorate"), "version")).toContain(`(${commit.trim()}`);
    }
    expect(await succeed(project, installed("quorate/bin/etcdctl"), "version")).toMatch(/^etcdctl version/);
    expect(await succeed(project, installed("quorate/bin/etcdutl"), "version")).toMatch(/^etcdutl version/);
  });
});

test("the package has what runs and its types, no tests, source maps, code caches or modules of the bundled server", () => {
  const paths = packed.files.map(({ path }) => path);
  expect(paths).toContain("dist/client/index.d.ts");
  expect(paths).toContain("dist/bundle/server/backups/backup-worker.js");
  const unwanted =
    /\.(?:map|code)$|^test|^src.*\.ts$|^dist\/(?!bundle\/|esm\/).*\.js$|^dist\/esm\/http2\/server\/server\.js$/;
  expect(paths.filter((path) => unwanted.test(path))).toEqual([]);
  expect(packed.files.reduce((sum, { size }) => sum + size, 0)).toBeLessThan(12e6);
  expect(packed.files.length).toBeLessThan(650);
});

test("a build after `npm pack`, as one after `npm ci`, has nothing left to do", async () => {
  const bundle = join(repositoryRoot, "dist/bundle/server/program.js");
  const builtMs = statSync(bundle).mtimeMs;
  await succeed(repositoryRoot, "npm", "run", "build");
  expect(statSync(bundle).mtimeMs).toBe(builtMs);
});
