/** If this fails, links in the manual of an installed npm package lead nowhere. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join, normalize, resolve } from "node:path";
import { expect, test } from "vitest";

const root = resolve(import.meta.dirname, "../..");

test("the npm package has each file that its manual links to", () => {
  const { files } = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as { files: string[] };
  const packed = ["README.md", ...files];
  const isPacked = (path: string): boolean =>
    packed.some((file) => path === file || path.startsWith(`${file}/`)) && existsSync(join(root, path));
  const inFolders = ["docs", "examples"].flatMap((folder) =>
    readdirSync(join(root, folder), { recursive: true, encoding: "utf8" }).map((name) => join(folder, name)),
  );
  const pages = [...packed, ...inFolders].filter((path) => path.endsWith(".md") && isPacked(path));
  expect(pages).toContain("docs/operate/running.md");
  const missing = pages.flatMap((page) => {
    const links = readFileSync(join(root, page), "utf8").matchAll(/\]\(([^)#:\s]+)(?:#[^)]*)?\)/g);
    return [...links]
      .map(([, link]) => normalize(join(dirname(page), link!)))
      .filter((path) => !isPacked(path))
      .map((path) => `${page}: ${path}`);
  });
  expect(missing).toEqual([]);
});
