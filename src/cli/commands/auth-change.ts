/** What the commands `user` and `role` have in common. */
import { isUtf8 } from "node:buffer";
import { quoteBytes } from "../../base/go/format.js";
import type { Auth } from "../../client/index.js";
import { argumentBytes } from "../argument-bytes.js";
import type { CommandContext } from "../command.js";
import { badArguments, onlyArgument } from "../failure.js";
import type { HeaderOnlyResponse } from "../printers/printable.js";

/** The only argument of `command`, such as "role add". Errors: CliFailure. */
export function nameOf({ positional }: CommandContext, command: string): string {
  const [kind] = command.split(" ");
  return onlyArgument(positional, `${command} command requires ${kind} name as its argument`);
}

/** `done` says in the format simple what was changed. */
export async function changeAuth(
  context: CommandContext,
  done: string,
  change: (auth: Auth) => Promise<HeaderOnlyResponse>,
): Promise<void> {
  const session = await context.session();
  const response = await change(session.client().auth);
  session.printer.print({ kind: "done", text: done, response });
}

/** Returns the name for a new user or role. Errors: CliFailure if it is not UTF-8: it would reach the server as another name. */
export function newName(name: string): string {
  const bytes = argumentBytes(name);
  if (!isUtf8(bytes)) throw badArguments(`the name ${quoteBytes(bytes)} is not UTF-8`);
  return name;
}
