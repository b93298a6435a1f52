/** What the commands `user` and `role` have in common. */
import type { Auth } from "../../../client/index.js";
import type { CommandContext } from "../../command.js";
import { onlyArgument } from "../../failure.js";
import type { HeaderOnlyResponse } from "../../printers/printable.js";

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
