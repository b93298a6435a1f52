/** `dev`: runs a cluster on this host. `npm start` is this command too. */
import { switchFlag, uintFlag } from "../../base/flags/flag-spec.js";
import type { CommandSpec } from "../command.js";
import { badArguments } from "../failure.js";
import { runLocalCluster } from "../local-cluster/local-cluster.js";
import { firstPortMax } from "../local-cluster/local-members.js";

export const devCommand: CommandSpec = {
  use: "dev [options]",
  description: `Runs three members on this host, with the dashboard, until Ctrl-C. They listen on 127.0.0.1, without TLS or logins.
Their data and logs are in ./data, and the next start uses them again.`,
  flags: [
    uintFlag("port", "the first of six ports in a row, in place of 2379, 22379, 32379 and the next of each"),
    switchFlag("verbose", "also print the logs of the members"),
    uintFlag("parent", "the process ID of this command's parent, with whose exit the members stop"),
  ],
  async run({ host, flags, positional }) {
    if (positional.length > 0) throw badArguments("dev takes no arguments");
    const given = (name: string) => (flags.isGiven(name) ? flags.number(name) : undefined);
    const firstPort = given("port");
    if (firstPort !== undefined && (firstPort < 1 || firstPort > firstPortMax))
      throw badArguments(`--port must be from 1 to ${firstPortMax}`);
    await runLocalCluster({
      firstPort,
      parentId: given("parent"),
      verbose: flags.bool("verbose"),
      print: host.out,
    });
  },
};
