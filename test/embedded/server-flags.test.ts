/** Programs that embed a member set its flags as properties with a type. These are made from the table of flags. */
import { join } from "node:path";
import { expect, test } from "vitest";
import type { FlagKind, FlagSpec } from "../../src/base/flags/flag-spec.js";
import { flagTexts } from "../../src/embedded/flag-texts.js";
import { extensions } from "../../src/server/extensions.js";
import { FlagTable } from "../../src/server/flags/flag-table.js";
import { repositoryRoot } from "../support/processes/server-binary.js";

/** They make no sense without a command line, or the program's own logger takes their place. */
const leftOut = new Set(["version", "config-file", "check-config"]);
const leftOutGroup = "Logging";

const listType = "string | readonly string[]";
const types: Readonly<Partial<Record<FlagKind, string>>> = {
  bool: "boolean",
  int: "number",
  uint: "number",
  uint32: "number",
  strings: listType,
  urls: listType,
  origins: listType,
};

const flags = new FlagTable(extensions).groups
  .filter(({ title }) => title !== leftOutGroup)
  .flatMap((group) => group.flags)
  .filter(({ name, kind, noEffect }) => !leftOut.has(name) && kind !== "ignored" && noEffect === undefined);

function property({ name }: FlagSpec): string {
  return name.replace(/-(.)/g, (_all, letter: string) => letter.toUpperCase());
}

function declare(spec: FlagSpec): string {
  const unit = spec.kind === "duration" ? ' A duration: "1m30s".' : "";
  const type =
    spec.choices?.map((choice) => JSON.stringify(choice)).join(" | ") ?? types[spec.kind] ?? "string";
  const byDefault = spec.defaultText === "" ? "" : ` Default: ${spec.defaultText}`;
  return `  /** ${spec.help.replaceAll("*/", "* /")}${unit}${byDefault} */\n  readonly ${property(spec)}?: ${type} | undefined;\n`;
}

test("the type of the flags is made from their table; `npx vitest run -u` writes it", async () => {
  const text = `/**
 * The flags of a member as a program sets them. Made by test/embedded/server-flags.test.ts from the table of flags; do not change
 * it by hand.
 */
export interface ServerFlags {
${flags.map(declare).join("")}}
`;
  await expect(text).toMatchFileSnapshot(join(repositoryRoot, "src/embedded/server-flags.ts"));
});

test("each property has the name of its flag", () => {
  for (const spec of flags) expect(flagTexts({ [property(spec)]: 1 })).toEqual({ [spec.name]: "1" });
});
