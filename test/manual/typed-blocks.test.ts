/** If these fail, a change of the manual has broken a release check that types it, which would otherwise show only hours into a release. */
import { expect, test } from "vitest";
import { commandsFor, type Procedure, procedures } from "../packaging/chart/rig/procedures.js";
import { composeBlocks, systemdBlocks } from "../packaging/long/production-blocks.js";
import { type Heading, scriptsOf, typedSections } from "../packaging/long/sections.js";

test.each(Object.keys(typedSections) as Heading[])("%s has the blocks that the checks expect", (heading) => {
  expect(scriptsOf(heading)).not.toEqual([]);
});

test.each(Object.keys(procedures) as Procedure[])("the chart's pages have one block to %s", (procedure) => {
  expect(commandsFor(procedure)).toMatch(/^(?:helm|kubectl) /m);
});

test.each([
  ["systemd", systemdBlocks],
  ["Compose", composeBlocks],
])("with %s, the setup comes first, and each drill is followed by a check of its result", (_, blocks) => {
  expect(blocks()[0]!.script).toContain("quorate setup cluster ");
  const checks = [
    /^RESTORED TO/,
    /^app\/greeting\nhello\nRESTORED TO/,
    /started/,
    /^quorate member force /,
    /Roles: app/,
  ];
  const shown = blocks().flatMap((block) => block.shown ?? []);
  expect(shown.slice(-checks.length)).toEqual(checks.map((pattern) => expect.stringMatching(pattern)));
});
