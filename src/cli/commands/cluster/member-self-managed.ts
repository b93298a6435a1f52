/** `member scale` and `member force`: the commands of a self-managed cluster. */
import { pause } from "../../../base/timers.js";
import type { Member } from "../../../client/index.js";
import type { Subcommand } from "../../command.js";
import { badArguments } from "../../failure.js";
import type { Session } from "../../session.js";
import { listedMembers, lookIntervalMs } from "./member-list.js";

export const memberScaleCommand: Subcommand = {
  use: "scale <size>",
  summary: "Sets the number of voters of a self-managed cluster (not in etcd)",
  description: `Sets the number of voters of a cluster with --initial-cluster-state=auto.

Up to that size, new members join when they start. Beyond it, the leader removes the last members in the order of their names.
The command waits for these removals. Stop the removed members after that.`,
  async run({ host, positional, session: open }) {
    const text = positional.join(" ");
    if (!/^\d{1,9}$/.test(text)) throw badArguments("the size must be one whole number, such as 3");
    const size = Number(text);
    const session = await open();
    const { members } = await session.client().cluster.memberScale(size, session.startClock()());
    if (votersIn(members) > size) {
      host.error('Removing members. If that takes long, "quorate why" has the reason.\n');
      await untilShrunk(
        size,
        [...session.endpoints, ...members.flatMap(({ clientURLs }) => clientURLs)],
        session,
      );
    }
    if (session.printer.format === "simple") host.out(`The cluster's size is ${size}\n`);
    else session.printer.print({ kind: "rows", header: ["size"], rows: [[text]], data: { size } });
  },
};

function votersIn(members: readonly Member[]): number {
  return members.filter(({ isLearner }) => !isLearner).length;
}

async function untilShrunk(size: number, endpoints: readonly string[], session: Session): Promise<void> {
  for (; ; await pause(lookIntervalMs)) {
    const members = await listedMembers(session.client(endpoints), session);
    if (members !== undefined && votersIn(members) <= size) return;
  }
}

export const memberForceCommand: Subcommand = {
  use: "force <dataID>",
  summary: "Continues with one member after the quorum is lost for good (not in etcd)",
  reportsLogIn: true,
  description: `Makes the member at --endpoints the only one of its cluster, which has --initial-cluster-state=auto. The waiting members
then join it. Writes that only the lost members had are gone. If those still run elsewhere, there will be two clusters.
If the member has moved, the peer URL in its flags replaces the stored one.

"quorate why" and the member's log show the data ID. The member checks --user itself, because a login needs a quorum.`,
  async run({ host, positional, session: open }) {
    const [dataId] = positional;
    if (dataId === undefined || positional.length > 1)
      throw badArguments('one data ID is needed; "quorate why" and the log of the surviving member show it');
    const session = await open();
    const { client, credentials } = session.withoutLogin();
    const response = await client.cluster.memberForce(dataId, { ...credentials, ...session.startClock()() });
    if (session.printer.format !== "simple") session.printer.print({ kind: "memberList", response });
    else host.out("The member restarts as a cluster of one. The waiting members then join it.\n");
  },
};
