/** A member loses its disk, and is rebuilt from the others under a new id. */

import { setTimeout as delay } from "node:timers/promises";
import type { Member } from "../../../src/client/index.js";
import { callMs, unlessRefused } from "./calls.js";
import { type FaultKind, type Field, freeMember, losingDisk, type OfMember, whileDown } from "./kind.js";

const retryMs = 200;
/** A replacement waits for the end of the other faults, and then for a healthy cluster. */
const timeoutMs = 120_000;

export const replace: FaultKind<OfMember> = {
  name: "replace",
  draw: losingDisk(freeMember),
  async begin({ member }, field) {
    await whileDown(field, [member], () => rebuild(member, field));
    return undefined;
  },
};

async function rebuild(at: number, { cluster, environment, isSelfManaged }: Field): Promise<void> {
  const { name } = cluster.plan(at);
  await environment.loseData(cluster.plan(at));
  await using client = cluster.connect();
  const deadline = performance.now() + timeoutMs;
  let old: Member | undefined;
  while (true) {
    const members = (await unlessRefused(() => client.cluster.memberList({ timeoutMs: callMs })))?.members;
    old ??= members?.find((member) => member.name === name);
    if (members !== undefined && old !== undefined) {
      const { ID, peerURLs } = old;
      const present = members.find((member) => member.peerURLs.join() === peerURLs.join());
      if (present !== undefined && present.ID !== ID) break;
      await unlessRefused(() =>
        present !== undefined
          ? client.cluster.memberRepair(ID, { timeoutMs: callMs })
          : // Other faults have hit the members that were repairing it, between the removal and the addition.
            client.cluster.memberAdd(peerURLs, { autoPromote: true, timeoutMs: callMs }),
      );
    }
    if (performance.now() > deadline) throw new Error(`${name} could not be replaced`);
    await delay(retryMs);
  }
  // The member ends if no other one answers at its start. Then it is started again, as a service manager does.
  do {
    cluster.restart(at, {}, isSelfManaged ? [] : ["--initial-cluster-state", "existing"]);
    await cluster.healthy(at).catch(() => undefined);
  } while (!cluster.process(at).running && performance.now() < deadline);
}
