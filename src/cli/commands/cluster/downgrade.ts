/** `downgrade`: prepares the cluster for members of the version before. */
import type { DowngradeAction } from "../../../client/index.js";
import type { CommandContext, CommandEntry, CommandSpec } from "../../command.js";
import { badArguments } from "../../failure.js";

export const downgradeCommand: CommandSpec = {
  use: "downgrade <subcommand>",
  children: [
    entry("validate", "Checks if the cluster can be downgraded to a version"),
    entry("enable", "Starts a downgrade to a version"),
    entry("cancel", "Cancels the downgrade"),
  ],
};

function entry(action: DowngradeAction, summary: string): CommandEntry {
  const use = action === "cancel" ? action : `${action} <target-version>`;
  return { name: action, summary, load: async () => ({ use, run: (context) => run(action, context) }) };
}

async function run(action: DowngradeAction, context: CommandContext): Promise<void> {
  const target = action === "cancel" ? "" : targetOf(context.positional);
  const session = await context.session();
  const response = await session.client().maintenance.downgrade(action, target, session.startClock()());
  session.printer.print({ kind: "downgrade", action, response });
}

function targetOf([target, ...more]: readonly string[]): string {
  if (target === undefined) throw badArguments("TARGET_VERSION not provided");
  if (more.length > 0) throw badArguments("too many arguments");
  if (target === "") throw badArguments("target version not provided");
  return target;
}
