/** Collects the files that run: the scripts, the bundles, the packages with native modules, and Node.js. */
import { execFileSync, spawnSync } from "node:child_process";
import {
  chmodSync,
  copyFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  writeFileSync,
} from "node:fs";
import { createRequire } from "node:module";
import { dirname, join, relative } from "node:path";
import { setModes } from "./tar.mjs";

/** The bundles load these from `node_modules`, because they have native modules. */
const nativePackages = ["level", "bcrypt"];

/** All systems with glibc have these libraries. */
const commonLibraries =
  /^(?:linux-vdso|ld-linux[\w-]*|libc|libm|libdl|libpthread|librt|libgcc_s|libstdc\+\+|libatomic)\.so/;

/** The word `node` in a script, wherever it stands. */
const nodeCommand = /(?<![\w./-])node(?![\w./-])/g;

/** `source` is a built checkout. `target` must not exist. */
export function collectProgram(source, target) {
  mkdirSync(join(target, "lib"), { recursive: true });
  copyScripts(join(source, "bin"), join(target, "bin"));
  for (const part of ["cli", "server", "dashboard"]) {
    const bundle = `dist/bundle/${part}`;
    // Source maps are for developers, who have the sources.
    cpSync(join(source, bundle), join(target, bundle), {
      recursive: true,
      filter: (path) => !path.endsWith(".map"),
    });
  }
  // `quorate version` names the commit. A build without git has no such file.
  for (const file of ["package.json", "LICENSE", "CHANGELOG.md", "dist/bundle/commit"])
    if (existsSync(join(source, file))) copyFileSync(join(source, file), join(target, file));
  const packages = copyNativePackages(source, target);
  copyNode(join(target, "lib/node"));
  copyLicences(source, join(target, "licences"), [...packages, ...bundledPackages(source)]);
  setModes(target);
}

/** The scripts start the Node.js that is beside them, whatever is in PATH. */
function copyScripts(source, target) {
  mkdirSync(target);
  for (const name of readdirSync(source)) {
    const script = readFileSync(join(source, name), "utf8");
    writeFileSync(join(target, name), script.replace(nodeCommand, '"$here/../lib/node"'));
    if (script.startsWith("#!")) chmodSync(join(target, name), 0o755);
  }
}

/** Copies the files that Node.js loads for these packages here. So only the native modules for this platform come along. */
function copyNativePackages(source, target) {
  const require = createRequire(join(source, "package.json"));
  const { dependencies, optionalDependencies = {} } = require("./package.json");
  for (const name of nativePackages) if (dependencies[name] !== undefined) require(name);
  for (const name of Object.keys(optionalDependencies)) tryToLoad(require, name);
  const loaded = Object.keys(require.cache).filter((path) => path.includes("/node_modules/"));
  const names = new Set(loaded.map(packageOf));
  const files = [...names].map((name) => `node_modules/${name}/package.json`);
  for (const file of [...files, ...loaded.map((path) => path.slice(path.lastIndexOf("node_modules/")))]) {
    mkdirSync(dirname(join(target, file)), { recursive: true });
    copyFileSync(join(source, file), join(target, file));
  }
  return names;
}

/** Members work without it. */
function tryToLoad(require, name) {
  try {
    require(name);
  } catch {
    process.stderr.write(`${name} is not installed here, so these packages lack it\n`);
  }
}

/** "@scope/name" or "name" in a path below `node_modules`. */
function packageOf(path) {
  return /.*node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(path)[1];
}

/** The names of the packages in the bundles, as `build/bundle.mjs` has written them. */
function bundledPackages(source) {
  return JSON.parse(readFileSync(join(source, "dist/bundle/packages.json"), "utf8"));
}

/** The Node.js that runs this program. Without the symbols that only debuggers read, it is 13 % smaller. */
function copyNode(target) {
  const libraries = execFileSync("ldd", [process.execPath], { encoding: "utf8" });
  const missing = [...libraries.matchAll(/^\s+(?:\S*\/)?(\S+)/gm)]
    .map(([, name]) => name)
    .find((name) => !commonLibraries.test(name));
  if (missing !== undefined) {
    throw new Error(
      `${process.execPath} needs ${missing}, which other machines may lack. Use a Node.js from nodejs.org, or: npx --package=node@22 -- npm run package`,
    );
  }
  copyFileSync(process.execPath, target);
  chmodSync(target, 0o755);
  // A machine without `strip` makes larger packages that work as well.
  spawnSync("strip", [target], { stdio: "inherit" });
}

function copyLicences(source, target, packages) {
  mkdirSync(join(target, "node"), { recursive: true });
  copyFileSync(nodeLicence(), join(target, "node/LICENSE"));
  for (const name of new Set(packages)) {
    const directory = join(source, "node_modules", name);
    const found = readdirSync(directory, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile() && /^(?:licen[cs]e|copying)(?:\.|$)/i.test(entry.name))
      .map((entry) => relative(directory, join(entry.parentPath, entry.name)));
    for (const file of found) {
      mkdirSync(dirname(join(target, name, file)), { recursive: true });
      copyFileSync(join(directory, file), join(target, name, file));
    }
  }
}

/** Archives of Node.js have it in their top folder, Debian's packages in /usr/share/doc. */
function nodeLicence() {
  const prefix = dirname(dirname(process.execPath));
  const places = [prefix, join(prefix, "share/doc/nodejs"), join(prefix, "share/doc/node")];
  const found = places.map((place) => join(place, "LICENSE")).find((path) => existsSync(path));
  if (found === undefined)
    throw new Error(`the licence of ${process.execPath} is in none of ${places.join(", ")}`);
  return found;
}
