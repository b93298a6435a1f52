/** The installed package under Node.js, Bun and Deno, and in bundles, with the commands of docs/develop/runtimes.md. */
import { cpSync, existsSync, mkdirSync, readFileSync, renameSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, test } from "vitest";
import { startServer, type TestServer } from "../../src/embedded/testing.js";
import { writeTlsFiles } from "../support/certificates/certificates.js";
import { enableRoot } from "../support/clients/enable-auth.js";
import { runToEnd } from "../support/processes/child-process.js";
import { repositoryRoot } from "../support/processes/server-binary.js";
import { offlineEnvironment, type RuntimeName, runtimeProgram } from "../support/tools/runtimes.js";
import { tempDirForAllTests } from "../support/vitest/fixtures.js";
import { cases } from "../support/vitest/runs.js";
import { packPackage, quiet, succeed } from "./project.js";

const directory = tempDirForAllTests("runtimes");
const page = readFileSync(join(repositoryRoot, "docs/develop/runtimes.md"), "utf8");
/** What client-program.mjs prints. */
const futureRevision = "true etcdserver: mvcc: required revision is a future revision";
let project: string;
let plain: TestServer;
let secure: TestServer;

async function startSecureServer(): Promise<TestServer> {
  mkdirSync(join(project, "tls"));
  const files = await writeTlsFiles(join(project, "tls"));
  const server = await startServer({
    listenClientUrls: "https://127.0.0.1:0",
    certFile: files.server.cert,
    keyFile: files.server.key,
    trustedCaFile: files.ca,
    clientCertAuth: true,
    bcryptCost: 4,
  });
  const [caPem, certPem, keyPem] = [files.ca, files.client.cert, files.client.key].map((file) =>
    readFileSync(file),
  );
  await enableRoot(server.client({ tls: { caPem, certPem, keyPem } }).auth, "secret");
  return server;
}

beforeAll(async () => {
  project = join(directory.path, "project");
  mkdirSync(project);
  writeFileSync(join(project, "package.json"), '{ "type": "module", "private": true }');
  writeFileSync(join(project, "vite.config.js"), "export default { ssr: { noExternal: true } };");
  const { path } = await packPackage(directory.path);
  await succeed(project, "npm", "install", "--ignore-scripts", ...quiet, path);
  cpSync(join(import.meta.dirname, "runtimes"), project, { recursive: true });
  plain = await startServer();
  secure = await startSecureServer();
  return () => Promise.all([plain.stop(), secure.stop()]);
});

/** The words of the page's command that begins with `start`, without the program. `file` takes the place of app.js. */
function argumentsOf(start: string, file: string): readonly string[] {
  const line = page.split("\n").find((one) => one.startsWith(start));
  if (line === undefined) throw new Error(`the page has no command "${start}"`);
  const [, ...words] = line.replace(/ +#.*/, "").split(" ");
  return words.map((word) => (word === "app.js" ? file : word));
}

test("`import` and `require` of all entry points give one copy of each class, under its own name", async () => {
  expect(await succeed(project, "node", "both-ways.mjs")).toBe("QuorateClient true true");
});

describe.each<[string, RuntimeName]>([
  ["Bun", "bun"],
  ["Deno", "deno"],
])("under %s", (title, name) => {
  async function output(file: string, ...args: readonly string[]): Promise<string> {
    const options = { cwd: project, env: offlineEnvironment(directory.path) };
    const command = [...argumentsOf(`${name} run`, file), ...args];
    const { code, stdout, stderr } = await runToEnd(await runtimeProgram(name), command, options);
    expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
    return stdout;
  }

  test("the client works without TLS", async () => {
    expect(await output("client-program.mjs", plain.endpoint)).toBe(futureRevision);
  });

  test("the client has TLS, a login, a watch, a lease and a lock, and refuses a wrong server", async () => {
    expect(JSON.parse(await output("secure-program.mjs", secure.endpoint, `${name}/`))).toEqual({
      watchedBytes: 1_000_000,
      renewedSeconds: 60,
      isExclusive: true,
      isPassedOn: true,
      refusals: ["wrong-password", "unknown-authority", "wrong-name"],
    });
  });

  test("no member starts, and the error says why", async () => {
    const dataDir = join(directory.path, `${name}-data`);
    const errors = (await output("member-program.mjs", dataDir)).split("\n");
    expect(errors.map((error) => error.split(":")[0])).toEqual(
      ["server", "testing", "testing"].map((entry) => `quorate/${entry} needs Node.js, and this is ${title}`),
    );
    expect(existsSync(dataDir)).toBe(false);
  });
});

test.each(["version", "server"])("`quorate %s` refuses Bun under the name of node", async (command) => {
  const options = { cwd: project, env: offlineEnvironment(directory.path) };
  const args = ["run", "--bun", "--silent", "quorate", command];
  const { code, stderr } = await runToEnd(await runtimeProgram("bun"), args, options);
  expect([code, stderr]).toEqual([1, expect.stringMatching(/^quorate needs Node.js .* is Bun\.$/)]);
});

describe("in a bundle", () => {
  /** Returns the path of the bundle. */
  async function bundle(command: string, file: string, ...more: readonly string[]): Promise<string> {
    const [bundler, ...args] = argumentsOf(`npx ${command}`, file);
    await succeed(project, join(repositoryRoot, "node_modules/.bin", bundler!), ...args, ...more);
    return join(project, "out", file.replace(/mjs$/, "js"));
  }

  test.each(cases([["esbuild"]], [["vite"]]))(
    "the client works after %s, without node_modules",
    async (bundler) => {
      const moved = join(directory.path, "bundle.mjs");
      renameSync(await bundle(bundler, "client-program.mjs"), moved);
      expect(await succeed(directory.path, "node", moved, plain.endpoint)).toBe(futureRevision);
    },
  );

  test("a program gets only the modules that it uses", async () => {
    const program = 'export { isClientError } from "quorate/client";';
    writeFileSync(join(project, "errors.mjs"), program);
    const bundled = await bundle("esbuild", "errors.mjs", "--conditions=production,module");
    expect(statSync(bundled).size).toBeLessThan(30_000);
  });

  test("members start if the package is external", async () => {
    const bundled = await bundle("esbuild", "member-program.mjs", "--external:quorate");
    const output = await succeed(project, "node", bundled, join(directory.path, "data"));
    expect(output).toBe("started\nstarted\nstarted");
  });
});
