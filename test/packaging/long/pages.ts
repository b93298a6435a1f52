/** Types the manual on a site. */
import { expect } from "vitest";
import type { Host } from "./hosts.js";
import { type Block, scriptsOf } from "./sections.js";
import type { Site } from "./site.js";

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
      .replace("setup renew", "$& --force");
    for (const host of hostsOf(script.split("\n")[0]!)) {
      const type = async () => {
        const { code, stdout } = await host.type(script);
        printed = stdout;
        return { code, lines: comparable(stdout) };
      };
      const again = { message: script, interval: 2_000 };
      if (block.shown === undefined) printed = await host.run(script);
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
  await site.admin.run(change(scriptsOf("Set it up")[0]!));
  await checkCluster(site);
}

export async function checkCluster(site: Site): Promise<void> {
  await site.admin.run(scriptsOf("Check the cluster")[0]!);
  await site.expectHealthy();
}
