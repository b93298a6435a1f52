/**
 * The second half of `npm run build`: bundles the programs in `bin/` into a few files. Loading about 300 single modules
 * would take 150 ms of every start. The single modules also stay in dist/, because tests and profiles refer to them.
 */
import { copyFileSync, existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { build as buildWithEsbuild } from "esbuild";
import { writeCodeCaches } from "./code-caches.mjs";
import { packageOf } from "./package-of.mjs";

const root = dirname(import.meta.dirname);
const directory = join(root, "dist/bundle");
const serverDirectory = join(directory, "server");
const clientDirectory = join(root, "dist/esm");

const common = {
  absWorkingDir: root,
  bundle: true,
  platform: "node",
  target: "node26",
  // Names are not minified, so stack traces are readable even without the source map.
  sourcemap: true,
  logLevel: "warning",
};

/** The packages that the bundles contain, as paths below `node_modules`. `packaging/` copies their licences, and lists them in the SBOM. */
const packages = new Set();

async function build(options) {
  const { metafile } = await buildWithEsbuild({ ...options, metafile: true });
  const names = Object.values(metafile.outputs)
    .flatMap(({ inputs }) => Object.entries(inputs))
    .filter(([, { bytesInOutput }]) => bytesInOutput > 0)
    .flatMap(([input]) => packageOf(input) ?? []);
  for (const name of names) packages.add(name);
}

/** Keeps names and short lines for stack traces, but saves a third of the size. */
const compact = { minifyWhitespace: true, lineLimit: 120 };

/** For modules: CommonJS packages call `require` for the modules of Node.js. */
const withRequire = {
  js: 'import { createRequire as requireFrom } from "node:module";\nconst require = requireFrom(import.meta.url);',
};

/** `quorate server` loads the bundled server, so that the commands do not contain it a second time. */
const withoutServer = {
  name: "without the server",
  setup({ onResolve }) {
    onResolve({ filter: /\/server\/main\.js$/ }, () => ({ path: "../server/main.js", external: true }));
  },
};

/** Bundles a program as one script, which `src/server/process/load-program.ts` runs. */
async function bundleProgram({ entry, outdir, ...options }) {
  await build({
    ...common,
    entryPoints: [entry],
    outfile: join(outdir, "program.js"),
    format: "cjs",
    define: { "import.meta.filename": "bundleFile" },
    banner: { js: "(function (require, bundleFile) { const module = {};" },
    footer: { js: "return module.exports; })" },
    ...compact,
    ...options,
  });
}

/** The command line programs, and the file that starts them. */
async function bundleCommands() {
  const outdir = join(directory, "cli");
  await build({
    ...common,
    entryPoints: ["src/cli/start-bundle.ts"],
    outfile: join(outdir, "main.cjs"),
    format: "cjs",
  });
  await bundleProgram({
    entry: "src/cli/main.ts",
    outdir,
    // LevelDB finds its native module relative to its package.
    external: ["level"],
    plugins: [withoutServer],
    // The script can load the bundled server only with `require`.
    supported: { "dynamic-import": false },
  });
  await build({
    ...common,
    entryPoints: ["src/cli/local-cluster/stop-with-parent.ts"],
    outdir,
    format: "esm",
  });
  copyFileSync(join(root, "src/cli/setup/apply/agent.sh"), join(outdir, "agent.sh"));
}

/** The server, the file that starts it, and its threads. */
async function bundleServer() {
  for (const [entry, file] of [
    ["server/process/start-bundle", "main"],
    ["extensions/dns/dns-worker", "dns-worker"],
  ]) {
    await build({
      ...common,
      ...compact,
      entryPoints: [`src/${entry}.ts`],
      outfile: join(serverDirectory, `${file}.js`),
      format: "esm",
      banner: withRequire,
    });
  }
  await bundleProgram({
    entry: "src/server/main.ts",
    outdir: serverDirectory,
    external: ["level", "bcrypt"],
    // The script can load other packages only with `require`.
    supported: { "dynamic-import": false },
  });
}

/** The thread for buckets and encryption, which the commands use too. Each library is in files of its own, and is loaded on demand. */
async function bundleBackupThread() {
  await build({
    ...common,
    ...compact,
    entryPoints: ["src/extensions/backups/storage/thread/backup-worker.ts"],
    outdir: join(serverDirectory, "backups"),
    format: "esm",
    splitting: true,
    // Only from the SDK's ES modules can the unused commands be dropped.
    mainFields: ["module", "main"],
    // The proxy agent loads the first only with an option that is never set, and the SDK the second only in a browser.
    external: ["kerberos", "bowser"],
    // Nearly all of it is the code of libraries.
    minifySyntax: true,
    banner: withRequire,
  });
}

/** Each text once, after the names of its packages. */
function licencesOf(names) {
  const namesByText = new Map();
  for (const name of names) {
    const read = (file) => readFileSync(join(root, "node_modules", name, file), "utf8");
    const hasText = existsSync(join(root, "node_modules", name, "LICENSE"));
    const text = hasText ? read("LICENSE") : JSON.parse(read("package.json")).license;
    namesByText.getOrInsert(text, []).push(name);
  }
  return [...namesByText].map(([text, owners]) => `== ${owners.join(", ")}\n\n${text}\n`).join("\n");
}

/**
 * The client for `import`: only the modules that it loads, and without their comments. They stay single modules, because a bundle
 * would rename the classes that programs see.
 */
async function copyClientModules() {
  const entryPoints = ["index", "etcd3/index", "recipes/index"].map((name) => `dist/client/${name}.js`);
  const options = { ...common, sourcemap: false, format: "esm", outbase: "dist", outdir: clientDirectory };
  const analysis = { entryPoints, packages: "external", metafile: true, write: false };
  const { metafile } = await buildWithEsbuild({ ...options, ...analysis });
  await buildWithEsbuild({ ...options, entryPoints: Object.keys(metafile.inputs), bundle: false });
}

/**
 * `quorate/server` and `quorate/testing` for `import`, and all modules of the package for `require`: programs of some test runners
 * can load no others. They run the server's bundle, and share one client.
 */
async function bundleEmbedded() {
  const shared = (client) => ({
    name: "shared modules",
    setup({ onResolve }) {
      onResolve({ filter: /\/server\/embed\.js$/ }, () => ({ path: "./bundled-member.cjs", external: true }));
      onResolve({ filter: /^(?:\.\.\/client|\.\.)\/index\.js$/ }, () => ({ path: client, external: true }));
    },
  });
  const embedded = {
    ...common,
    ...compact,
    sourcemap: false,
    outdir: join(directory, "embedded"),
    packages: "external",
  };
  const room = "src/embedded";
  await build({
    ...embedded,
    entryPoints: [`${room}/server.ts`, `${room}/testing.ts`],
    format: "esm",
    plugins: [shared("../../esm/client/index.js")],
  });
  await build({
    ...embedded,
    entryPoints: {
      server: `${room}/server.ts`,
      testing: `${room}/testing.ts`,
      recipes: "src/client/recipes/index.ts",
      etcd3: "src/client/etcd3/index.ts",
      client: "src/client/index.ts",
      "bundled-member": `${room}/bundled-member.ts`,
    },
    outExtension: { ".js": ".cjs" },
    format: "cjs",
    plugins: [shared("./client.cjs")],
  });
}

/** The page runs rules of the pure layers, so that they are the same as in the commands. */
const inBrowsers = {
  name: "in browsers",
  setup({ onResolve }) {
    onResolve({ filter: /\/bytes\.js$/ }, ({ resolveDir, path }) =>
      join(resolveDir, path) === join(root, "src/base/bytes.js")
        ? { path: join(root, "dashboard/src/api/base-bytes.ts") }
        : undefined,
    );
  },
};

/** The page that a member serves at /dashboard/. */
async function bundleDashboard() {
  const outdir = join(directory, "dashboard");
  await build({
    absWorkingDir: root,
    bundle: true,
    minify: true,
    logLevel: "warning",
    entryPoints: {
      app: "dashboard/src/main.tsx",
      worker: "dashboard/src/api/other-members-worker.ts",
      style: "dashboard/src/style.css",
    },
    outdir,
    format: "esm",
    target: "es2022",
    tsconfig: "dashboard/tsconfig.json",
    plugins: [inBrowsers],
  });
  copyFileSync(join(root, "dashboard/index.html"), join(outdir, "index.html"));
}

// V8 checks a code cache only by the length of the program, so it could accept an old one.
rmSync(directory, { recursive: true, force: true });
rmSync(clientDirectory, { recursive: true, force: true });
await bundleCommands();
await bundleServer();
writeCodeCaches({ command: [process.execPath], version: process.version, arch: process.arch });
await bundleBackupThread();
await copyClientModules();
await bundleEmbedded();
await bundleDashboard();
const bundled = [...packages].sort();
writeFileSync(join(directory, "packages.json"), `${JSON.stringify(bundled)}\n`);
// npm does not install most of these packages, so their licences come with the bundles.
writeFileSync(join(directory, "licences.txt"), licencesOf(bundled));
