/** The texts for `--help` and for an invalid command line. */

import type { FlagSpec } from "../../base/flags/flag-spec.js";
import { programs } from "../programs.js";
import { type FeatureSpec, featureNames, featureSpecs } from "./feature-gates.js";
import type { FlagTable } from "./flag-table.js";

export const usageText = `Usage:

  etcd [flags]
    Start a member.

  etcd --check-config [flags]
    Check the flags, the environment or the configuration file, and the files that they name. Start nothing.

  etcd --version
    Print the version.

  etcd -h | --help
    List the flags.

  etcd --config-file <path>
    Start a member with the settings of a YAML file. Other flags and the environment are ignored,
    but it is an error if only they have a setting of TLS, or one that etcd lacks.
    Durations in the file are integers in nanoseconds (600000000000) or strings ("10m").
${programs.map(({ name, help }) => `\n  etcd ${name}\n    ${help}\n`).join("")}`;

export function flagsText({ groups }: FlagTable): string {
  const lines: string[] = [];
  for (const group of groups) {
    lines.push("", `${group.title}:`);
    for (const spec of group.flags) lines.push(...flagLines(spec));
  }
  lines.push("", "Unsafe features can lose data or break the guarantees of the cluster.", "");
  return lines.join("\n");
}

function flagLines(spec: FlagSpec): readonly string[] {
  const lines = [`  --${spec.name} '${spec.defaultText}'`, `    ${spec.help}`];
  if (spec.choices !== undefined) lines.push(`    One of: ${spec.choices.join(", ")}.`);
  if (spec.kind === "featureGates") {
    lines.push("    Known names:");
    for (const name of featureNames) {
      const { stage, enabled, noEffect }: FeatureSpec = featureSpecs[name];
      const note = noEffect === undefined ? "" : ` Accepted for compatibility: ${noEffect}.`;
      lines.push(`    ${name}=true|false (${stage} - default=${enabled})${note}`);
    }
  }
  return lines;
}
