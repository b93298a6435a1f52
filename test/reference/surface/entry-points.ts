/** The entry points of the npm package in a checkout. */
import { readFileSync } from "node:fs";
import { join } from "node:path";

/** Source files by the names of their entry points. */
export type Entries = Readonly<Record<string, string>>;

export function entriesOf(root: string): Entries {
  const { exports } = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));
  const sourceOf = (name: string) =>
    exports[name].import.types.replace("dist", "src").replace(".d.ts", ".ts");
  return Object.fromEntries(Object.keys(exports).map((name) => [name, join(root, sourceOf(name))]));
}
