/** Commands that are printed for people to paste. A revision means something else in another cluster, so they name this one. */
import type { FlagValues } from "../../base/flags/flag-values.js";
import { variableName } from "../../base/flags/variables.js";
import { shell } from "../../base/text/printed-text.js";
import { withoutCredentials } from "../../base/text/shown-arguments.js";
import type { CommandContext } from "../command.js";

const textFlags = ["discovery-srv", "discovery-srv-name", "cacert", "cert", "key"];
const switchFlags = ["insecure-discovery", "insecure-skip-tls-verify", "insecure-transport"];

/** `words`: a command without the program. It gets the connection flags that the environment does not have, but no password or token. */
export function printedCommand(
  { flags, host }: Pick<CommandContext, "flags" | "host">,
  words: string,
): string {
  const own = connectionFlags(flags).filter(([name, value]) => {
    const variable = host.environment[variableName("ETCDCTL_", name)];
    return flags.isGiven(name) && value !== (name === "user" ? variable?.split(":")[0] : variable);
  });
  const added = own.map(([name, value]) => ` --${name}=${shell`${value}`}`);
  return `quorate${added.join("")} ${words}`;
}

function connectionFlags(flags: FlagValues): readonly (readonly [name: string, value: string])[] {
  return [
    ["endpoints", withoutCredentials(flags.list("endpoints").join(","))],
    ...textFlags.map((name) => [name, flags.text(name)] as const),
    ...switchFlags.map((name) => [name, String(flags.bool(name))] as const),
    ["user", flags.text("user").split(":")[0]!],
  ];
}
