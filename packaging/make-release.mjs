/** Makes the files of a release. release.mjs starts it with the pinned Node.js, in an export of the commit that it may change. */
import { execFileSync } from "node:child_process";
import { cpSync, readFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { writeCodeCaches } from "../build/code-caches.mjs";
import { architectures, hostArchitecture } from "./architectures.mjs";
import { archivedLibrary, buildArchive } from "./archive.mjs";
import { buildChart } from "./chart.mjs";
import { buildDebianPackage } from "./debian.mjs";
import { buildImage, buildImageIndex } from "./image.mjs";
import { pinnedNode } from "./node.mjs";
import { buildNpmPackage } from "./npm.mjs";
import { describe, fillOutput } from "./output.mjs";
import { bundledPackages, collectProgram } from "./program.mjs";
import { Sbom } from "./sbom.mjs";
import { pinnedSystem } from "./systems.mjs";

const source = dirname(import.meta.dirname);
const { output, cache, time, isSmall, repository } = JSON.parse(process.argv[2]);

/** npm verifies each package by the integrity in the lock file. Without scripts, it compiles nothing. */
function install(folder, ...flags) {
  const always = ["--ignore-scripts", "--include=optional", "--prefer-offline", "--no-audit", "--no-fund"];
  execFileSync("npm", ["ci", ...always, ...flags], { cwd: folder, stdio: ["ignore", "ignore", "inherit"] });
}

/** Fills `program` for one architecture. Returns the npm packages with which it loads native modules. */
function collectFor(node, program) {
  const modules = join(dirname(source), `modules-${node.arch}`);
  for (const name of ["package.json", "package-lock.json"]) cpSync(join(source, name), join(modules, name));
  install(modules, "--omit=dev", "--os=linux", `--cpu=${node.arch}`, "--libc=glibc");
  const packages = collectProgram({ source, modules, node }, program);
  // npm drops an optional package that it cannot fetch or verify.
  const { optionalDependencies } = JSON.parse(readFileSync(join(source, "package.json"), "utf8"));
  const missing = Object.keys(optionalDependencies).find((name) => !packages.includes(name));
  if (missing !== undefined)
    throw new Error(`${missing} does not load on ${node.arch}, and a release needs it`);
  return packages;
}

const programIn = (work, arch) => join(work, arch, "quorate");

async function makeArchitecture(arch, work, common, sbom) {
  console.log(`collecting the program for ${arch}`);
  const system = pinnedSystem(join(dirname(source), `system-${arch}`), arch);
  const pinned = pinnedNode(cache, architectures[arch].nodeArch);
  const node = { ...pinned, command: [...system.emulation, ...pinned.command] };
  if (arch !== hostArchitecture()) writeCodeCaches(node);
  const program = programIn(work, arch);
  const packages = [...bundledPackages(source), ...collectFor(node, program)];
  const parts = [sbom.addNode(node), ...sbom.addPackages(packages)];
  const release = { ...common, arch, system };
  console.log(`making the packages for ${arch}`);
  const [archive] = await buildArchive(program, release);
  const library = system.originOf(system.fileOf(archivedLibrary));
  sbom.addFile(archive, [...parts, sbom.addDebianPackage(library.status)]);
  const [deb] = await buildDebianPackage(program, release);
  sbom.addFile(deb, parts);
  const [image] = await buildImage(program, release);
  sbom.addFile(image, [...parts, ...sbom.addSystem(join(work, arch, "image-root"))]);
  return { archive, deb, image };
}

await fillOutput(output, async (work, finished) => {
  console.log("building the program");
  install(source, "--include=dev");
  execFileSync(process.execPath, [join(source, "build/build.mjs")], { stdio: "inherit" });
  const release = { ...describe(source), output: finished, time, isSmall };
  const sbom = new Sbom(source, release);
  const built = [];
  for (const arch of Object.keys(architectures))
    built.push(await makeArchitecture(arch, work, release, sbom));
  const programs = Object.keys(architectures).map((arch) => programIn(work, arch));
  const [index] = await buildImageIndex(programs, work, release);
  sbom.addFile(
    index,
    built.map(({ image }) => basename(image)),
  );
  const [chart] = await buildChart(join(work, "quorate"), release);
  sbom.addFile(chart, []);
  const [npm] = await buildNpmPackage(source, work, { ...release, repository });
  sbom.addFile(npm, sbom.addPackages(bundledPackages(source)));
  return [...built.flatMap(Object.values), index, chart, npm, sbom.write()];
});
