/** If one of these fails, no check tries an upgrade that users may do, or a check tries another build than it says. */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { sections } from "../support/changelog.js";
import { findCommit } from "../support/processes/old-release.js";
import { repositoryRoot } from "../support/processes/server-binary.js";
import { compareVersions, minorOf, releases, upgradableReleases } from "../support/releases.js";
import { leaveOut } from "../support/vitest/leave-out.js";

const read = (path: string): string => readFileSync(join(repositoryRoot, path), "utf8");
const versionsOf = (list: typeof releases) => list.map(({ version }) => version);

// "Unreleased" counts as a new minor version.
const earlier = sections.map(({ version }) => version);
const own = earlier.pop()!;

/** The manual allows the previous minor version, and older ones that the upgrade steps of this one name: "From 0.5 or 0.4, also follow". */
function oldestAllowedMinor(): string {
  expect(read("docs/operate/running.md")).toContain(
    "Members of consecutive minor releases work in one cluster",
  );
  const isOwn = (version: string) => minorOf(version) === minorOf(own);
  const named = sections
    .filter(({ version }) => isOwn(version))
    .flatMap(({ text }) => text.match(/\bFrom(?:[\s,]+(?:or|\d+(?:\.\d+)+))+/g) ?? [])
    .flatMap((words) => words.match(/\d+(?:\.\d+)+/g) ?? []);
  const previous = earlier.findLast((version) => !isOwn(version))!;
  return [previous, ...named].map(minorOf).sort(compareVersions)[0]!;
}

test("the list has only versions of the changelog, oldest first", () => {
  const versions = versionsOf(releases);
  expect([...earlier, own]).toEqual(expect.arrayContaining(versions));
  expect(versions).toEqual(versions.toSorted(compareVersions));
});

test("the upgradable releases are all those from which the manual and the changelog allow an upgrade", () => {
  const oldest = oldestAllowedMinor();
  // The list gets this checkout's own version only once its commit is known.
  expect([...new Set(versionsOf(upgradableReleases))].filter((version) => version !== own)).toEqual(
    earlier.filter((version) => compareVersions(minorOf(version), oldest) >= 0),
  );
});

for (const { version, commit } of releases) {
  const title = `commit ${commit} has the version ${version}`;
  const found = findCommit(commit);
  if ("missing" in found) leaveOut([title], found.missing);
  else
    test(title, () => {
      const text = execFileSync("git", ["show", `${found.hash}:package.json`], { cwd: repositoryRoot });
      expect(JSON.parse(String(text)).version).toBe(version);
    });
}
