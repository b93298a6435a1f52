/** `defrag`: defragments one endpoint after the other, because a member may be slow in the meantime. */
import { formatDurationMs } from "../../../base/go/values.js";
import type { CommandSpec } from "../../command.js";
import { CliExit, ExitCode, failureText } from "../../failure.js";
import { chosenEndpoints, clusterFlag } from "./endpoint.js";

export const defragCommand: CommandSpec = {
  use: "defrag",
  sharedFlags: [clusterFlag],
  async run(context) {
    const { host } = context;
    const session = await context.session();
    let failed = false;
    for (const endpoint of await chosenEndpoints(context)) {
      const { maintenance } = session.client([endpoint]);
      const startedMs = performance.now();
      const took = (): string => formatDurationMs(performance.now() - startedMs);
      try {
        await maintenance.defragment(session.startClock()());
        host.out(`Finished defragmenting etcd member[${endpoint}]. took ${took()}\n`);
      } catch (error) {
        failed = true;
        const text = failureText(error);
        host.error(`Failed to defragment etcd member[${endpoint}]. took ${took()}. (${text})\n`);
      }
    }
    if (failed) throw new CliExit(ExitCode.Error);
  },
};
