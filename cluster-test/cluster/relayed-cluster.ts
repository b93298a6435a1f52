/** A cluster of any program whose links can be cut and delayed. */
import { clientEndpoint } from "../../test/support/processes/cluster.js";
import type { ServerBinary } from "../../test/support/processes/server-binary.js";
import { Links, memberRelaysOption } from "../faults/network/links.js";
import { type VictimOptions, Victims } from "./victims.js";

export interface RelayedCluster {
  readonly victims: Victims;
  /** They close when `victims` is destroyed. */
  readonly links: Links;
}

export async function startBehindRelays(
  binary: ServerBinary,
  options: Pick<VictimOptions, "count" | "extraArgs" | "withTls">,
  env: Readonly<Record<string, string>> = {},
): Promise<RelayedCluster> {
  let links: Links | undefined;
  let victims: Victims | undefined;
  const ground: VictimOptions["ground"] = async ({ members }) => {
    const opened = binary.ours
      ? await Links.open(members)
      : await Links.openShared(members, (member) => victims?.process(members.indexOf(member)).pid);
    links = opened;
    return {
      endpoint: clientEndpoint,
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
  victims = await Victims.start(binary, { ...options, behindRelays: true, ground });
  return { victims, links: links! };
}
