/** A cluster of any program whose links can be cut and delayed. */

import { type ClusterOptions, ProcessCluster } from "../../test/support/processes/process-cluster.js";
import type { ServerBinary } from "../../test/support/processes/server-binary.js";
import { Links, memberRelaysOption } from "../faults/network/links.js";

export interface RelayedCluster {
  readonly cluster: ProcessCluster;
  /** They close when `cluster` is destroyed. */
  readonly links: Links;
}

export async function startBehindRelays(
  binary: ServerBinary,
  options: Pick<ClusterOptions, "count" | "extraArgs" | "tls">,
  env: Readonly<Record<string, string>> = {},
): Promise<RelayedCluster> {
  let links: Links | undefined;
  let cluster: ProcessCluster | undefined;
  const environment: ClusterOptions["environment"] = async ({ members }) => {
    const opened = binary.ours
      ? await Links.open(members)
      : await Links.openShared(members, (member) => cluster?.process(members.indexOf(member)).pid);
    links = opened;
    return {
      command: (member, path, args) => [
        "env",
        ...Object.entries(env).map(([name, value]) => `${name}=${value}`),
        `NODE_OPTIONS=${memberRelaysOption}`,
        `QUORATE_RELAYS=${opened.relaysOf(members.indexOf(member))}`,
        ...[path, ...args],
      ],
      remove: async () => opened.close(),
    };
  };
  cluster = await ProcessCluster.start(binary, { ...options, behindRelays: true, environment });
  return { cluster, links: links! };
}
