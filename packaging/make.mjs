/** Makes the packages. main.mjs starts it with the Node.js that they bring. */
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import {
  copyFileSync,
  cpSync,
  createWriteStream,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { buildChart } from "./chart.mjs";
import { buildDebianPackage } from "./debian.mjs";
import { buildImage } from "./image.mjs";
import { buildImageRoot } from "./image-root.mjs";
import { collectProgram } from "./program.mjs";
import { gzip, setModes, tar } from "./tar.mjs";

const root = dirname(import.meta.dirname);

/** The manual, the files that it names, and the unit for systemd. */
const archived = ["README.md", "SECURITY.md", "docs", "examples", "packaging/debian/quorate.service"];

/** What each name makes from the folder with the program. Returns the finished files. */
const makers = {
  archive: async (program, release) => {
    const name = `quorate-${release.version}-linux-${release.arch}`;
    const folder = join(dirname(program), name);
    renameSync(program, folder);
    // Debian's package and the image have these at other places, or not at all.
    for (const part of archived) cpSync(join(root, part), join(folder, basename(part)), { recursive: true });
    setModes(folder);
    const file = join(release.output, `${name}.tar.gz`);
    await tar(dirname(folder), name, release, gzip(release), createWriteStream(file));
    for (const part of archived) rmSync(join(folder, basename(part)), { recursive: true });
    renameSync(folder, program);
    return [file];
  },
  deb: buildDebianPackage,
  image: buildImage,
  chart: buildChart,
  // The file system of the image as a folder. `Dockerfile` copies it.
  "image-root": (program, release) => {
    buildImageRoot(program, join(release.output, "image-root"));
    return [];
  },
};

/** The time of the commit. All files in the packages have it. */
function commitTime() {
  const { SOURCE_DATE_EPOCH: given } = process.env;
  if (given !== undefined) return Number(given);
  try {
    const git = { cwd: root, encoding: "utf8", stdio: ["ignore", "pipe", "ignore"] };
    return Number(execFileSync("git", ["log", "-1", "--format=%ct"], git));
  } catch {
    throw new Error("there is no commit to take the time from: set SOURCE_DATE_EPOCH to seconds since 1970");
  }
}

/** What the build and the packages need. */
const sources = [
  ...["src", "dashboard", "bin", "build"],
  ...["package.json", "package-lock.json", "tsconfig.base.json", "tsconfig.json"],
  ...["LICENSE", "CHANGELOG.md"],
];

/**
 * Builds a copy of the sources, because V8's compiled code is for one version of Node.js. The build of this checkout stays as it is, for
 * the Node.js of its developer.
 */
function buildFor(work) {
  const copy = join(work, "sources");
  mkdirSync(copy);
  for (const name of sources) cpSync(join(root, name), join(copy, name), { recursive: true });
  symlinkSync(join(root, "node_modules"), join(copy, "node_modules"));
  execFileSync(process.execPath, [join(copy, "build/build.mjs")], { cwd: copy, stdio: "inherit" });
  // Only a checkout knows its commit.
  copyFileSync(join(root, "dist/bundle/commit"), join(copy, "dist/bundle/commit"));
  return copy;
}

function writeChecksums(files, output) {
  const line = (file) =>
    `${createHash("sha256").update(readFileSync(file)).digest("hex")}  ${basename(file)}\n`;
  writeFileSync(join(output, "SHA256SUMS"), files.map(line).join(""));
}

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    output: { type: "string", default: join(root, "dist/packages") },
    // For tests: compression takes most of the time.
    large: { type: "boolean", default: false },
  },
});
const names = positionals.length > 0 ? positionals : ["archive", "deb", "image", "chart"];
const unknown = names.find((name) => makers[name] === undefined);
if (unknown !== undefined)
  throw new Error(`"${unknown}" is none of the packages: ${Object.keys(makers).join(", ")}`);
if (process.platform !== "linux") throw new Error("the packages are for Linux and can only be made there");

const output = resolve(values.output);
rmSync(output, { recursive: true, force: true });
mkdirSync(output, { recursive: true });
const work = mkdtempSync(join(output, "unfinished-"));
// A run that is interrupted leaves nothing that looks whole.
const finished = join(work, "finished");
mkdirSync(finished);
const release = {
  output: finished,
  version: JSON.parse(readFileSync(join(root, "package.json"), "utf8")).version,
  // As Debian, Go and the registries of images call it.
  arch: process.arch === "x64" ? "amd64" : process.arch,
  time: commitTime(),
  isSmall: !values.large,
};
try {
  const program = join(work, "quorate");
  console.log("building the program");
  collectProgram(buildFor(work), program);
  const files = [];
  for (const name of names) {
    console.log(`making the ${name}`);
    files.push(...(await makers[name](program, release)));
  }
  writeChecksums(files, finished);
  for (const name of readdirSync(finished)) {
    renameSync(join(finished, name), join(output, name));
    console.log(join(output, name));
  }
} finally {
  rmSync(work, { recursive: true, force: true });
}
