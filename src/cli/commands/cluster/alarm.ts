/** `alarm`: lists and disarms alarms, which members raise when their store is full or corrupt. */
import type { CallOptions, Maintenance } from "../../../client/index.js";
import type { AlarmResponse } from "../../../gen/etcdserver.js";
import { type CommandSpec, type Subcommand, subcommands } from "../../command.js";
import { badArguments } from "../../failure.js";

function subcommand(
  use: "list" | "disarm",
  summary: string,
  call: (maintenance: Maintenance, options: CallOptions) => Promise<AlarmResponse>,
): Subcommand {
  return {
    use,
    summary,
    async run(context) {
      if (context.positional.length > 0) throw badArguments(`alarm ${use} command accepts no arguments`);
      const session = await context.session();
      const response = await call(session.client().maintenance, session.startClock()());
      session.printer.print({ kind: "alarm", response });
    },
  };
}

export const alarmCommand: CommandSpec = {
  use: "alarm <subcommand>",
  children: subcommands(
    subcommand("list", "Lists all active alarms", (maintenance, options) => maintenance.alarmList(options)),
    subcommand("disarm", "Disarms all alarms", (maintenance, options) =>
      maintenance.alarmDisarm(undefined, options),
    ),
  ),
};
