/** Members that are stopped and started one after the other, as an operator does it. */

import type { ProcessCluster } from "../../../test/support/processes/process-cluster.js";
import { type FaultKind, freeMember, type OfMember } from "./kind.js";

/** Other faults may keep a member from coming back. Then the next one is restarted without it. */
const patienceMs = 10_000;

/** Restarts a member with the release under test. Later upgrades of the same member are plain restarts. */
export const upgrade: FaultKind<OfMember> = {
  name: "upgrade",
  needs: "upgrades",
  draw: freeMember,
  async begin({ member }, { cluster, binary }) {
    cluster.replaceBinary(member, binary);
    await restartOneByOne(cluster, [member]);
    return undefined;
  },
};

export async function restartOneByOne(cluster: ProcessCluster, members: readonly number[]): Promise<void> {
  for (const at of members) {
    await cluster.stop(at);
    cluster.restart(at);
    await cluster.healthy(at, patienceMs).catch(() => undefined);
  }
}
