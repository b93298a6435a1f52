/** What the tests of `quorate setup` share. */
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { vi } from "vitest";

/** The content of each file below a directory, by its path from there. */
export function contentsOf(directory: string): Readonly<Record<string, string>> {
  const paths = readdirSync(directory, { recursive: true, encoding: "utf8" }).sort();
  const files = paths.filter((path) => statSync(join(directory, path)).isFile());
  return Object.fromEntries(files.map((path) => [path, readFileSync(join(directory, path), "latin1")]));
}

/** Runs `work` with the clock of this process set back. */
export async function daysAgo<Result>(days: number, work: () => Promise<Result>): Promise<Result> {
  using _clock = vi.spyOn(Date, "now").mockReturnValue(Date.now() - days * 24 * 3_600_000);
  return await work();
}
