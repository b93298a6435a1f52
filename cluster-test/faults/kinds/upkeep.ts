/** Requests of an operator. They may fail while other faults last. */

import type { QuorateClient } from "../../../src/client/index.js";
import { callMs, unlessRefused } from "./calls.js";
import { anyMember, type FaultKind, type Field, findLeader, type OfMember } from "./kind.js";

const options = { timeoutMs: callMs };

export const moveLeader = upkeep("move-leader", async ({ member }, { cluster }) => {
  const leader = await findLeader(cluster);
  if (leader === undefined) return;
  await using source = cluster.connectTo(leader);
  await using target = cluster.connectTo(member);
  const { header } = await target.maintenance.status(options);
  await source.maintenance.moveLeader(header!.memberId, options);
});

export const defragment = upkeep("defragment", async ({ member }, { cluster }, client) => {
  await client.maintenance.defragment({ ...options, endpoint: cluster.endpoint(member) });
});

export const snapshot = upkeep("snapshot", async ({ member }, { cluster }) => {
  await using source = cluster.connectTo(member);
  for await (const _ of source.maintenance.snapshot({ timeoutMs: 4 * callMs })) {
    // The load of a snapshot is the fault.
  }
});

export const compact: FaultKind = {
  ...upkeep("compact", async (_, { compactions }, client) => {
    const { header } = await client.kv.get("any", options);
    compactions.before = Math.max(compactions.before, Number(header!.revision));
    await client.kv.compact(header!.revision, options);
  }),
  draw: () => ({}),
};

function upkeep(
  name: string,
  request: (data: OfMember, field: Field, client: QuorateClient) => Promise<void>,
): FaultKind<OfMember> {
  return {
    name,
    withEtcd: true,
    draw: anyMember,
    async begin(data, field) {
      await using client = field.cluster.connect();
      await unlessRefused(() => request(data, field, client));
      return undefined;
    },
  };
}
