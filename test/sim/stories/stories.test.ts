/** Stories of two sites, one a file. Each is a promise of the manual (docs/recover/failover.md). If one fails, somebody loses a write on a bad day. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { play } from "./story.js";

const folder = import.meta.dirname;
const stories = readdirSync(folder).filter((name) => name.endsWith(".txt"));

test.each(stories)("%s", async (name) => {
  const text = readFileSync(join(folder, name), "utf8").trimEnd();
  expect(await play(text, { verbose: false })).toBe(text);
});
