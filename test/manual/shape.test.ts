/** If these fail, the manual has grown too long to read, hides a page, or shows commands that an installed cluster lacks. */
import { readFileSync } from "node:fs";
import { join, relative } from "node:path";
import { expect, test } from "vitest";
import { repositoryRoot } from "../support/processes/server-binary.js";
import { projectFiles } from "../support/project-files.mjs";

const pageWordsMax = 1_500;
const manualWordsMax = 25_000;
const changelogWordsMax = 3_000;

const read = (page: string): string => readFileSync(join(repositoryRoot, page), "utf8");
const wordsOf = (page: string): number => read(page).match(/\S+/g)!.length;

const contents = "docs/README.md";
const pages = projectFiles("docs/*.md");
/** People read these from the top. They only look things up in the others. */
const userPages = pages.filter((page) => !/^docs\/(?:reference|internals)\//.test(page));

test("the pages for users are short", () => {
  expect(userPages).toContain("docs/start/tutorial.md");
  expect(userPages.filter((page) => wordsOf(page) > pageWordsMax)).toEqual([]);
  expect(userPages.reduce((sum, page) => sum + wordsOf(page), 0)).toBeLessThanOrEqual(manualWordsMax);
});

test("the changelog is short", () => {
  expect(wordsOf("CHANGELOG.md")).toBeLessThanOrEqual(changelogWordsMax);
});

test("the table of contents links to every page", () => {
  const isListed = (page: string) => read(contents).includes(`](${relative("docs", page)})`);
  expect(pages.filter((page) => !isListed(page))).toEqual([contents]);
});

test("only the tutorial runs the programs of a clone", () => {
  const usesClone = (page: string) => /(?<![\w/])bin\/(?:quorate|etcd)/.test(read(page));
  const forUsers = pages.filter((page) => !page.startsWith("docs/internals/"));
  expect(forUsers.filter(usesClone)).toEqual(["docs/start/tutorial.md"]);
});
