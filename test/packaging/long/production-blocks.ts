/** The blocks that production.check.ts types, in their order. */
import { expect } from "vitest";
import { days } from "./days.js";
import {
  type Block,
  blocksIn,
  composePage,
  type Heading,
  recoveryPage,
  sectionsOf,
  systemdPage,
} from "./sections.js";

const withoutSsh: Heading = "Without SSH";
const composeKeys: Heading = "Revoke or rotate keys";
const daySections = days.map(({ section }) => section);

/** Each drill of the page on recovery, with the section that recovers from it. */
const drills = [
  ["Delete a key", "Return to an earlier state"],
  ["Erase one member", "One member loses its disk"],
  ["Erase two members", "Two members lose their disks"],
  ["Erase all members", "All members lose their disks"],
] as const;

/** The blocks of a page, without those of these sections. */
function otherBlocks(page: string, ...leftOut: readonly string[]): readonly Block[] {
  return [...sectionsOf(page)]
    .filter(([heading]) => !leftOut.includes(heading))
    .flatMap(([, blocks]) => blocks);
}

/** The check of the backups, and then each drill and its recovery. The blocks of a section in `own` come before those for systemd. */
function drillBlocks(own: ReadonlyMap<string, readonly Block[]> = new Map()): readonly Block[] {
  expect(otherBlocks(recoveryPage, ...drills.flat(), ...daySections), "blocks that nothing types").toEqual(
    [],
  );
  const recoveries = drills.flatMap(([drill, recovery]) => [
    ...blocksIn(recoveryPage, drill),
    ...(own.get(recovery) ?? []),
    ...blocksIn(recoveryPage, recovery),
  ]);
  return [...blocksIn("recover/backup.md", "Check the backups"), ...recoveries];
}

export function systemdBlocks(): readonly Block[] {
  return [...otherBlocks(systemdPage, withoutSsh, ...daySections), ...drillBlocks()];
}

export function composeBlocks(): readonly Block[] {
  const named = (text: string): string => text.replaceAll("10.0.0.", "m");
  return [
    ...otherBlocks(composePage, composeKeys, ...drills.flat()),
    ...drillBlocks(sectionsOf(composePage)).map(({ script, shown }) => ({
      script: named(script),
      shown: shown && named(shown),
    })),
  ];
}
