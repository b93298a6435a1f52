/** Builds an older commit of this repository in a temporary folder, so that a scenario can start its server. */
import { spawnSync } from "node:child_process";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { mkdir, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { build } from "esbuild";
import { run } from "../made-once.js";
import { makeTempDir } from "../temp-dir.js";
import { type Missing, repositoryRoot, type ServerBinary, versionOf } from "./server-binary.js";

/** Defines disk format 1. Every later version must read the data directories of this commit. */
export const formatOneCommit = "c572e56";
/** Defines disk format 2, which every later version must read too. */
export const formatTwoCommit = "f0e1c4a";
export const lastReleaseCommit = "9ad1996c";
/** A release of the minor version before this checkout's. docs/internals/releasing.md says what to delete when it moves. */
export const previousMinorCommit = "e078aa20";
/** Users upgrade from these straight to this checkout, so their members must work in one cluster with its members. */
export const upgradableCommits: readonly string[] = [...new Set([previousMinorCommit, lastReleaseCommit])];

export interface OldRelease {
  readonly binary: ServerBinary;
  remove(): Promise<void>;
}

/** The full hash of `commit`, or the reason why it cannot be built here. */
export function findCommit(commit: string): { readonly hash: string } | Missing {
  const git = (...args: readonly string[]): string | undefined => {
    const { status, stdout } = spawnSync("git", args, { cwd: repositoryRoot, encoding: "utf8" });
    return status === 0 ? stdout.trim() : undefined;
  };
  const hash = git("rev-parse", "--verify", "--quiet", `${commit}^{commit}`);
  if (hash !== undefined) return { hash };
  const isShallow = git("rev-parse", "--is-shallow-repository");
  if (isShallow === undefined) {
    return { missing: `this folder is not a git clone, so commit ${commit} cannot be built` };
  }
  if (isShallow === "false") return { missing: `commit ${commit} is not in this clone` };
  return { missing: `this clone is shallow and lacks commit ${commit}: run "git fetch --unshallow"` };
}

/** Builds a commit and returns its server. The caller must remove it. */
export async function buildRelease(hash: string): Promise<OldRelease> {
  const directory = await makeTempDir("release");
  try {
    const source = await unpackSources(hash, directory.path);
    await installPackages(source);
    await compileServer(source);
    const path = join(source, "bin/etcd");
    const version = versionOf(path);
    if (version === undefined) throw new Error(`the server of commit ${hash} does not start`);
    return { binary: { path, version, ours: true }, remove: directory.remove };
  } catch (error) {
    await directory.remove();
    throw error;
  }
}

/** Unpacks a commit below `directory`, and returns its root. */
export async function unpackSources(hash: string, directory: string): Promise<string> {
  const source = join(directory, "source");
  const archive = join(directory, "source.tar");
  await mkdir(source);
  await run("git", ["archive", "--format=tar", `--output=${archive}`, hash], repositoryRoot);
  await run("tar", ["-xf", archive, "-C", source], directory);
  return source;
}

/** The same, with the dependencies that its build needs. */
export async function installSources(hash: string, directory: string): Promise<string> {
  const source = await unpackSources(hash, directory);
  await run("npm", ["ci", "--ignore-scripts", "--prefer-offline", "--no-audit", "--no-fund"], source);
  return source;
}

/** Unpacks a commit below `directory`, and returns the server in the archive that it makes. */
export async function packageRelease(hash: string, directory: string): Promise<ServerBinary> {
  return packageServer(await installSources(hash, directory), join(directory, "packages"));
}

/** `kinds` are the arguments of `npm run package`. */
export async function buildPackages(
  source: string,
  output: string,
  ...kinds: readonly string[]
): Promise<void> {
  const program = [process.execPath, join(source, "packaging/main.mjs")];
  // The time of the files. Only a clone knows that of its commit.
  await run("env", ["SOURCE_DATE_EPOCH=0", ...program, "--large", `--output=${output}`, ...kinds], source);
}

/** Makes the archive of a checkout, and returns the server in it. */
export async function packageServer(source: string, output: string): Promise<ServerBinary> {
  await buildPackages(source, output, "archive");
  const [archive] = readdirSync(output).filter((name) => name.endsWith(".tar.gz"));
  await run("tar", ["-xf", archive!], output);
  const path = join(output, archive!.replace(/\.tar\.gz$/, ""), "bin/etcd");
  const version = versionOf(path);
  if (version === undefined) throw new Error(`${path} does not start`);
  return { path, version, ours: true };
}

/** Uses the packages of this checkout if they have the versions in the old lock file. Otherwise downloads them. */
async function installPackages(source: string): Promise<void> {
  const own = join(repositoryRoot, "node_modules");
  if (packagesFit(join(source, "package-lock.json"), join(own, ".package-lock.json"))) {
    await symlink(own, join(source, "node_modules"));
  } else {
    await run("npm", ["ci", "--omit=dev", "--ignore-scripts", "--no-audit", "--no-fund"], source);
  }
}

/** Compiles only what a server runs, and without a look at the types, which takes a tenth of the time of a whole build. */
async function compileServer(source: string): Promise<void> {
  await build({
    absWorkingDir: source,
    entryPoints: ["src/**/*.ts"],
    outdir: "dist",
    platform: "node",
    format: "esm",
    target: "node20",
    logLevel: "warning",
  });
  // What bin/etcd starts, and a thread that the server starts.
  const started = {
    main: 'import { main } from "../../server/main.js";\nawait main(process.argv.slice(2));\n',
    "password-worker": 'import "../../server/password-worker.js";\n',
  };
  const bundle = join(source, "dist/bundle/server");
  await mkdir(bundle, { recursive: true });
  for (const [name, text] of Object.entries(started)) await writeFile(join(bundle, `${name}.js`), text);
}

interface LockFile {
  readonly packages: Readonly<Record<string, { readonly version?: string; readonly optional?: boolean }>>;
}

/** Optional packages may be absent, as they may be for other systems. */
function packagesFit(lockPath: string, installedPath: string): boolean {
  if (!existsSync(installedPath)) return false;
  const [wanted, installed] = [lockPath, installedPath].map(
    (path) => (JSON.parse(readFileSync(path, "utf8")) as LockFile).packages,
  );
  return Object.entries(wanted!).every(([path, { version, optional }]) => {
    if (path === "") return true;
    const found = installed![path];
    return found === undefined ? optional === true : found.version === version;
  });
}
