/** Types the manual on a site. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { repositoryRoot } from "../../support/processes/server-binary.js";
import type { Host } from "./hosts.js";
import { bucketAddress, type Site } from "./site.js";

export interface Block {
  readonly script: string;
  /** The output, if the page shows it. */
  readonly shown?: string | undefined;
}

/** The sections and subsections of a page by their headings, without the introduction. */
export function sectionsOf(page: string): ReadonlyMap<string, readonly Block[]> {
  const sections = readFileSync(join(repositoryRoot, "docs", page), "utf8")
    .split(/^###? /m)
    .slice(1);
  return new Map(sections.map((text) => [text.split("\n")[0]!, blocksOf(text)]));
}

/** A table of commands stands for a block for each row, with the command that the text lets follow. */
function blocksOf(section: string): readonly Block[] {
  const next = /one of these commands, and then `(.*?)`/.exec(section)?.[1];
  if (next !== undefined)
    return [...section.matchAll(/^\| `(.*?)` \|/gm)].map(([, command]) => ({
      script: `${command}\n${next}\n`,
    }));
  return [...section.matchAll(/^```sh\n(.*?)^```\n(?:\n```text\n(.*?)^```)?/gms)].map(
    ([, script, shown]) => ({
      script: script!.replace("https://s3.example.com", `http://${bucketAddress}`),
      shown,
    }),
  );
}

/** The scripts of one section. */
export function scriptsOf(page: string, heading: string): readonly string[] {
  const blocks = sectionsOf(page).get(heading);
  if (blocks === undefined) throw new Error(`docs/${page} has no section "${heading}"`);
  return blocks.map(({ script }) => script);
}

/** Leaves out what differs between two runs: IDs, times, the last verified hash, the order of the members, and log and progress lines. */
function comparable(output: string): readonly string[] {
  return output
    .replaceAll(/\b[0-9a-f]{12,}\b/g, "ID")
    .replaceAll(/\d{4}-\d\d-\d\dT[\d:.]+Z|[\d.]+ ?[mµ]?s\b/g, "TIME")
    .replaceAll(/^(TIME +\d+) +\d+ +\d+$/gm, "$1 HASH")
    .split("\n")
    .filter((line) => !/^$|^ Container |^\{"level"/.test(line))
    .map((line) => line.replaceAll(/ +/g, " "))
    .sort();
}

/** The defaults are too short for an overloaded machine. */
const patience = "ETCDCTL_COMMAND_TIMEOUT=60s\nETCDCTL_DIAL_TIMEOUT=60s\nETCD_ELECTION_TIMEOUT=5000";

const allVote: Block = { script: "quorate member list | grep -c 'started.*false$'", shown: "3" };

/** Each block must succeed. One with an output is a check, and is repeated until it prints that. */
export async function typeBlocks(
  blocks: readonly Block[],
  hostsOf: (firstLine: string) => readonly Host[],
): Promise<void> {
  let printed = "";
  for (const block of blocks) {
    const script = block.script
      // Both setups pass the settings of the bucket to each command and member.
      .replace(/quorate setup cluster .*/, `$&\necho '${patience}' | tee -a $(find cluster -name bucket.env)`)
      .replace(/(quorate export .*)--to-time \S+/, "$1--to-revision 2")
      .replace("setup renew", "$& --force");
    for (const host of hostsOf(script.split("\n")[0]!)) {
      const type = async () => {
        const { code, stdout } = await host.type(script);
        printed = stdout;
        return { code, lines: comparable(stdout) };
      };
      const again = { message: script, interval: 2_000 };
      // The bucket gets the first write some seconds later.
      if (script.includes("quorate export")) await expect.poll(type, again).toMatchObject({ code: 0 });
      else if (block.shown === undefined) printed = await host.run(script);
      else await expect.poll(type, again).toEqual({ code: 0, lines: comparable(block.shown) });
      // The page lets the operator run the command that this check prints.
      if (printed.startsWith("quorate member force")) {
        await host.run(printed);
        await typeBlocks([allVote], hostsOf);
      }
    }
  }
}

/** Types "Set it up" and "Check the cluster", after which the admin's shell is in the directory. `change` edits the first. */
export async function setUpCluster(site: Site, change = (script: string) => script): Promise<void> {
  await site.admin.run(change(scriptsOf("operate/systemd.md", "Set it up")[0]!));
  await checkCluster(site);
}

export async function checkCluster(site: Site): Promise<void> {
  await site.admin.run(scriptsOf("operate/systemd.md", "Check the cluster")[0]!);
  await site.expectHealthy();
}
