/** Lists flags for a help text, in pflag's layout. */
import { formatDurationMs, parseDurationMs } from "../go/values.js";
import type { FlagSpec } from "./flag-spec.js";

/** The default as the help text shows it. Empty for the zero value of the flag's type. */
export function defaultValueText({ kind, defaultText }: FlagSpec): string {
  if (kind === "string") return defaultText && JSON.stringify(defaultText);
  if (kind === "strings") return defaultText && `[${defaultText}]`;
  if (["false", "0", "0s"].includes(defaultText)) return "";
  return kind === "duration" ? formatDurationMs(parseDurationMs(defaultText)) : defaultText;
}

/** Lists the flags by name, one per line, with their descriptions in one column. */
export function flagUsages(specs: readonly FlagSpec[]): string {
  const sorted = [...specs].sort((a, b) => (a.name < b.name ? -1 : 1));
  const heads = sorted.map((spec) => {
    const short = spec.short === undefined ? "    " : `-${spec.short}, `;
    return `  ${short}--${spec.name}${spec.kind === "bool" ? "" : ` ${spec.kind}`}`;
  });
  const width = Math.max(0, ...heads.map((head) => head.length));
  const lines = sorted.map((spec, row) => {
    const initial = defaultValueText(spec);
    return `${heads[row]!.padEnd(width)}   ${spec.help}${initial && ` (default ${initial})`}\n`;
  });
  return lines.join("");
}
