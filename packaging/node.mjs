/** The Node.js that the packages bring, whatever Node.js makes them. */
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { verify } from "./checksum.mjs";

const version = "24.24.0";

/**
 * The newest release with long-term support whose program runs on small systems. Node.js 26 needs libatomic, which Debian's and Red Hat's
 * smallest images lack. With the next major version, also change `docs/internals/dependencies.md`.
 */
export const packagedNode = {
  version,
  major: Number.parseInt(version, 10),
  supportEnds: "2028-04-30",
  /** Of `bin/node`, by `process.arch`. */
  sha256: {
    x64: "33a44002e9325102d5c6b62ded489d780fa5de598991538bc3c83187718ce48f",
    arm64: "b8f5804352b9aa4f85b08680b5f0f9d98b3fa1f8962ba6666b81bc9d4e1bc04d",
  },
};

/** Throws an Error if the release gets no security fixes any more. */
export function checkSupport({ major, supportEnds }, nowMs) {
  if (nowMs <= Date.parse(supportEnds)) return;
  throw new Error(
    `Node.js ${major} has had no support since ${supportEnds}. Choose the next release in packaging/node.mjs.`,
  );
}

/** The folder in `cache` with `bin/node` and `LICENSE` of a release, or of the newest one of a major version. npm fetches it once. */
function fetchNode(cache, release, arch) {
  const folder = join(cache, `node-${release}-${arch}`);
  if (existsSync(folder)) return folder;
  console.log(`npm brings Node.js ${release} for ${arch}`);
  mkdirSync(cache, { recursive: true });
  const work = mkdtempSync(`${folder}-`);
  try {
    const options = { cwd: work, stdio: ["ignore", "ignore", "inherit"] };
    const pack = ["pack", "--loglevel=error", "--pack-destination=.", `node-linux-${arch}@${release}`];
    execFileSync("npm", pack, options);
    const files = ["package/bin/node", "package/LICENSE"];
    execFileSync(
      "tar",
      ["--extract", "--no-same-owner", `--file=${readdirSync(work)[0]}`, ...files],
      options,
    );
    renameSync(join(work, "package"), folder);
  } catch (error) {
    // Another process may have fetched it at the same time.
    if (!existsSync(folder)) throw error;
  } finally {
    rmSync(work, { recursive: true });
  }
  return folder;
}

/** The pinned Node.js for `arch`, which is as `process.arch`. Throws an Error if its checksum is wrong. */
export function pinnedNode(cache, arch = process.arch) {
  const folder = fetchNode(cache, version, arch);
  const program = join(folder, "bin/node");
  verify(program, packagedNode.sha256[arch], "packaging/node.mjs");
  return { program, command: [program], licence: join(folder, "LICENSE"), version: `v${version}`, arch };
}

/** The path of Node.js `major`. For that of the packages it is the pinned release; for others, the program that runs this will do. */
export function findNode(cache, major = packagedNode.major) {
  if (Number(major) === packagedNode.major) return pinnedNode(cache).program;
  if (process.version.startsWith(`v${major}.`)) return process.execPath;
  return join(fetchNode(cache, major, process.arch), "bin/node");
}
