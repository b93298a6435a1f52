/** The programs of this installation. The sources and the bundle are equally deep below it. */
import { existsSync, realpathSync } from "node:fs";
import { delimiter, dirname, join, relative } from "node:path";

const bin = join(dirname(import.meta.filename), "../../../bin");

export const memberProgram = join(bin, "etcd");

/** How to call `quorate` in another terminal in this folder. */
export function typedProgram(path = process.env.PATH ?? ""): string {
  const own = join(bin, "quorate");
  const found = path
    .split(delimiter)
    // Only npx and npm's scripts have these.
    .filter((folder) => !folder.includes("node_modules"))
    .map((folder) => join(folder, "quorate"))
    .find(existsSync);
  if (found !== undefined && realpathSync(found) === own) return "quorate";
  const near = relative("", own);
  if (near.startsWith("..")) return own;
  return near.includes("/") ? near : `./${near}`;
}
