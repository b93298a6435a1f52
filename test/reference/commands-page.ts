/** docs/reference/commands.md, from the command tree that `--help` prints. */
import type { CommandEntry } from "../../src/cli/command.js";
import { rootCommand } from "../../src/cli/commands/index.js";
import { globalFlags } from "../../src/cli/global-flags.js";
import { commandFlagTable } from "./flags-page.js";
import { anchor, code, codeList, fenced, page, plain, table } from "./markdown.js";

const etcdPrograms = ["etcdctl", "etcdutl"] as const;
const entries = rootCommand("quorate").children!.toSorted((a, b) => (a.name < b.name ? -1 : 1));

/** The section of a command, and those of its subcommands. `parents` starts with the program. */
async function sections(parents: readonly string[], entry: CommandEntry): Promise<readonly string[]> {
  const spec = await entry.load();
  const names = [...parents, entry.name];
  const usage = `${parents.join(" ")} ${spec.run === undefined ? `${entry.name} <command>` : spec.use}`;
  // Help texts are laid out for a terminal, so those with several lines keep their layout.
  const about = (spec.description ?? entry.summary).trim();
  const flags = [...(spec.flags ?? []), ...(spec.sharedFlags ?? [])];
  const children = await Promise.all((spec.children ?? []).map((child) => sections(names, child)));
  // The page says nothing twice: the overview has the summary of each group, and a heading is the usage of a command without arguments.
  const isInOverview = parents.join(" ") === "quorate" && about === entry.summary && children.length > 0;
  const hasArguments = spec.run !== undefined && spec.use !== entry.name;
  const brief = [...(isInOverview ? [] : [plain(about)]), ...(hasArguments ? [fenced(usage)] : [])];
  return [
    `${"#".repeat(names.length)} ${names.slice(names[0] === "quorate" ? 1 : 0).join(" ")}`,
    ...(about.includes("\n") ? [fenced(`${usage}\n\n${about}`)] : brief),
    ...(flags.length === 0 ? [] : [commandFlagTable(flags)]),
    ...(spec.examples === undefined ? [] : ["Examples:", fenced(spec.examples)]),
    ...children.flat(),
  ];
}

const overview = [...new Set(rootCommand("quorate").children!.map(({ group }) => group!))].flatMap(
  (group) => [
    `**${group}**`,
    table(
      ["Command", "Also in", "Purpose"],
      entries
        .filter((entry) => entry.group === group)
        .map(({ name, summary }) => [
          `[${code(name)}](#${anchor(name)})`,
          codeList(
            etcdPrograms.filter((each) => rootCommand(each).children!.some((its) => its.name === name)),
          ),
          plain(summary),
        ]),
    ),
  ],
);

/** The commands of etcdutl that `quorate` lacks, or has with another meaning. */
async function etcdutlSections(): Promise<readonly string[]> {
  const blocks: string[] = [];
  for (const entry of rootCommand("etcdutl").children!) {
    const isShared = entries.some(({ summary }) => summary === entry.summary);
    if (!isShared && (await entry.load()).run !== undefined)
      blocks.push(...(await sections(["etcdutl"], entry)));
  }
  const flags = rootCommand("etcdutl").sharedFlags!.filter((flag) => !globalFlags.includes(flag));
  return [...blocks, "## Additional global flags of etcdutl", commandFlagTable(flags)];
}

export const commandsPage = page(
  "Commands",
  `\`quorate\` has the commands of \`etcdctl\`, of \`etcdutl\` and its own; only the offline [\`etcdutl defrag\`](#etcdutl-defrag) is separate.
The programs \`etcdctl\` and \`etcdutl\` have the subsets that scripts for etcd expect.
See also the [flags of a member](flags.md) and the [exit codes](errors.md#exit-codes-of-commands).`,
  ...overview,
  "## Global flags",
  "Each of them can also be set by an environment variable: `--endpoints` is `ETCDCTL_ENDPOINTS`. Setting both is an error, except in `quorate`, where the flag wins.",
  commandFlagTable(globalFlags),
  ...(await Promise.all(entries.map((entry) => sections(["quorate"], entry)))).flat(),
  ...(await etcdutlSections()),
);
