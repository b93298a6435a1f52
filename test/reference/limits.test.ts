import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { shownLimits } from "./limits-page.js";

test("docs/reference/limits.md has every limit for which the path of a request throws an error", () => {
  const sources = ["core/mvcc", "core/lease", "core/auth", "member/requests", "http2"].flatMap((name) => {
    const folder = join(import.meta.dirname, "../../src", name);
    const files = readdirSync(folder, { recursive: true, encoding: "utf8" });
    return files
      .filter((file) => file.endsWith(".ts"))
      .map((file) => readFileSync(join(folder, file), "utf8"));
  });
  const conditions = sources.flatMap((text) => text.match(/\bif \([^;{]*\)\s*(?:\{\s*)?throw /g) ?? []);
  const names = conditions.flatMap((condition) => condition.match(/(?<=[lL]imits\.)\w+/g) ?? []);
  expect(names).toContain("leaseTtlSecondsMax");
  expect(names.filter((name) => !shownLimits.has(name))).toEqual([]);
});
