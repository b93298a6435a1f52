/** The npm package. npm chooses its files, but does not pack them: those bytes would depend on npm's version. */
import { execFileSync } from "node:child_process";
import { cpSync, createWriteStream } from "node:fs";
import { join } from "node:path";
import { gzip, setModes, tar } from "./tar.mjs";

/** `source` is a built checkout. */
export async function buildNpmPackage(source, work, release) {
  const list = ["pack", "--dry-run", "--json", "--ignore-scripts", "--loglevel=error"];
  const report = execFileSync("npm", list, { cwd: source, encoding: "utf8" });
  const [{ files }] = Object.values(JSON.parse(report));
  const paths = files.map(({ path }) => path);
  for (const path of paths) cpSync(join(source, path), join(work, "package", path));
  setModes(join(work, "package"));
  const file = join(release.output, `quorate-${release.version}.tgz`);
  const names = paths.sort().map((path) => join("package", path));
  await tar(work, names, release, gzip(release), createWriteStream(file));
  return [file];
}
