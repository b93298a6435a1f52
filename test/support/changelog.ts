/** What tests read in CHANGELOG.md. */
import { readFileSync } from "node:fs";

/** Oldest first. The newest is that of this checkout: its version can be "Unreleased". */
export const sections = readFileSync(new URL("../../CHANGELOG.md", import.meta.url), "utf8")
  .split(/^## /m)
  .slice(1)
  .map((text) => ({ version: /^\S+/.exec(text)![0], text }))
  .reverse();

/** The upgrade steps that lead from a release to this checkout. */
export function upgradeStepsAfter(release: string): string {
  return sections
    .slice(sections.findIndex(({ version }) => version === release) + 1)
    .flatMap(({ text }) => text.split(/^### /m).filter((part) => part.startsWith("Upgrade steps")))
    .join("");
}
