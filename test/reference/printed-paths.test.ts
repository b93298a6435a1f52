/** Messages, help texts, alert rules and installed files name pages of the manual by their path from the root of the package. */
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { anchor } from "./markdown.js";

const root = join(import.meta.dirname, "../..");
const read = (file: string): string => readFileSync(join(root, file), "utf8");

/** A path into the manual, but not the end of a URL or of a longer path. */
const manualPath = /(?<![\w/-])docs\/[\w/-]+(?:\.md)?(?:#[\w-]+)?/g;

function exists(path: string): boolean {
  const [file = "", heading] = path.split("#");
  if (!existsSync(join(root, file))) return false;
  if (heading === undefined) return true;
  return (read(file).match(/(?<=^#+ ).*/gm) ?? []).map(anchor).includes(heading);
}

test("each path of the manual in the program, the examples and the packages leads to a page and its heading", () => {
  const named = ["src", "bin", "dashboard/src", "examples", "packaging", "proto"]
    .flatMap((folder) =>
      readdirSync(join(root, folder), { recursive: true, encoding: "utf8" }).map((name) =>
        join(folder, name),
      ),
    )
    .filter((file) => statSync(join(root, file)).isFile())
    .flatMap((file) => (read(file).match(manualPath) ?? []).map((path) => ({ file, path })));
  expect(named.map(({ file }) => file)).toContain("examples/monitoring/alerts.yml");
  expect(named.filter(({ path }) => !exists(path))).toEqual([]);
});
