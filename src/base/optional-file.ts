import { readFileSync } from "node:fs";

/** The text of a file that not every system has, such as those in /proc. Undefined if it cannot be read. */
export function readOptionalFile(path: string, encoding: "utf8" | "latin1" = "utf8"): string | undefined {
  try {
    return readFileSync(path, encoding);
  } catch {
    return undefined;
  }
}
