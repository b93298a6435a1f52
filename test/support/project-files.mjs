/** Lists and copies the files of this project without git, which a source archive lacks. */
import { cpSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

const root = join(import.meta.dirname, "../..");

const expressionOf = (pattern, star) => pattern.split("*").map(RegExp.escape).join(star);

/** Matches the paths that a line of .gitignore excludes. That of a directory ends with a slash. */
function ignoreRule(line) {
  if (/[!?[\\]|\*\*/.test(line)) throw new Error(`.gitignore: ${line}: the tests know no wildcard but "*"`);
  const start = /\/./.test(line) ? "^" : "(?:^|/)";
  return new RegExp(`${start}${expressionOf(line.replace(/^\//, ""), "[^/]*")}/?$`);
}

const ignored = [".git", ...readFileSync(join(root, ".gitignore"), "utf8").match(/^[^#\s].*/gm)].map(
  ignoreRule,
);

function filesBelow(folder) {
  return readdirSync(join(root, folder), { withFileTypes: true }).flatMap((entry) => {
    const path = `${folder}${entry.name}${entry.isDirectory() ? "/" : ""}`;
    if (ignored.some((rule) => rule.test(path))) return [];
    return entry.isDirectory() ? filesBelow(path) : [path];
  });
}

export function projectFiles(...patterns) {
  const files = filesBelow("").sort();
  const wanted = new RegExp(`^(?:${patterns.map((pattern) => expressionOf(pattern, ".*")).join("|")})$`);
  return patterns.length === 0 ? files : files.filter((file) => wanted.test(file));
}

export function copySources(target) {
  for (const file of projectFiles()) cpSync(join(root, file), join(target, file), { verbatimSymlinks: true });
  return target;
}
