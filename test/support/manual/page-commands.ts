/** The commands in a page of the manual, for tests that type them as an operator would. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { type ClusterPlan, clientEndpoint } from "../processes/cluster.js";
import { repositoryRoot } from "../processes/server-binary.js";

export interface PageCommand {
  /** The address of the machine where it is typed: a block may begin with "# on 10.0.0.1". Undefined where it does not matter. */
  readonly machine: string | undefined;
  readonly text: string;
}

/** Of all code blocks in a page, or in one of its sections. */
export function commandsOf(page: string, heading?: string): readonly PageCommand[] {
  const text = readFileSync(join(repositoryRoot, "docs", page), "utf8");
  const section = heading === undefined ? text : text.split(/^## /m).find((part) => part.startsWith(heading));
  if (section === undefined) throw new Error(`docs/${page} has no section "${heading}"`);
  return [...section.matchAll(/^```sh\n(.*?)^```/gms)].flatMap(([, block]) => {
    const lines = block!
      .replaceAll(/ *\\\n */g, " ")
      .trim()
      .split("\n");
    const machine = /^# on (\S+)$/.exec(lines[0]!)?.[1];
    return lines.filter((line) => !line.startsWith("#")).map((line) => ({ machine, text: line }));
  });
}

/** The machines of most examples are 10.0.0.1 and so on. Returns the position of the member there. */
export function placeOf(machine: string): number {
  return Number(machine.split(".").at(-1)) - 1;
}

/** Whether the command runs a member, and so does not end by itself. */
export function startsMember({ text }: PageCommand): boolean {
  return text.startsWith("quorate server ");
}

/** The command line with this repository's `quorate` in place of an installed one. */
export function withOurProgram(text: string): string {
  return text.replaceAll(/(?<=^|&& )quorate /g, `${repositoryRoot}/bin/quorate `);
}

/** The command with the program of this repository, and with the addresses and directories of these members. */
export function onPlan({ machine, text }: PageCommand, { members }: ClusterPlan): string {
  return withOurProgram(text)
    .replaceAll(/10\.0\.0\.(\d):2379/g, (_, place) => clientEndpoint(members[place - 1]!))
    .replaceAll(/10\.0\.0\.(\d):2380/g, (_, place) => `127.0.0.1:${members[place - 1]!.peerPort}`)
    .replaceAll("/var/lib/quorate", machine === undefined ? "" : members[placeOf(machine)]!.dataDir);
}
