/** Compares everything that members of one cluster have in common. A hash covers only the keys. */
import { isDeepStrictEqual } from "node:util";
import { type AuthOptions, connect, type QuorateClient } from "../../src/client/index.js";
import { accessTo } from "../../test/support/clients/access.js";
import type { MemberPlan } from "../../test/support/processes/cluster.js";
import { eventually, peerHash } from "../../test/support/processes/mixed-cluster.js";

/**
 * Throws unless all members, which must have a vote, show the same keys with their history, users, roles, leases and members, and
 * no alarm. Nobody may write meanwhile. With users, `auth` must be an administrator.
 */
export async function verifySameState(members: readonly MemberPlan[], auth?: AuthOptions): Promise<void> {
  const [first, ...others] = members;
  await eventually("equal state", async () => {
    const expected = await stateOf(first!, auth);
    for (const other of others) {
      const found = await stateOf(other, auth);
      for (const [what, value] of Object.entries(expected)) {
        if (isDeepStrictEqual(found[what], value)) continue;
        const texts = [value, found[what]].map((one) => JSON.stringify(one, withIds));
        throw new Error(`${what} of ${first!.name} and ${other.name}: ${texts.join(" and ")}`);
      }
    }
    if ((expected.alarms as readonly unknown[]).length > 0)
      throw new Error(`an alarm: ${JSON.stringify(expected.alarms, withIds)}`);
  });
}

async function stateOf(
  member: MemberPlan,
  auth: AuthOptions | undefined,
): Promise<Readonly<Record<string, unknown>>> {
  await using client = connect({ ...accessTo([member]), auth });
  // A linearizable read: the member has applied all that was answered before.
  const { header } = await client.kv.get("any");
  const { members } = await client.cluster.memberList();
  const leases = (await client.leases.list()).leases.map(({ ID }) => ID).sort();
  return {
    hash: await peerHash(member, Number(header!.revision)),
    revision: header!.revision,
    ...(await accessOf(client)),
    leases: await Promise.all(leases.map((id) => leaseOf(client, id))),
    members: members.map((one) => ({ ...one, clientURLs: one.clientURLs })),
    alarms: (await client.maintenance.alarmList()).alarms,
  };
}

async function accessOf({ auth }: QuorateClient) {
  const users = (await auth.userList()).users.sort();
  const roles = (await auth.roleList()).roles.sort();
  return {
    authRevision: (await auth.status()).authRevision,
    users: await Promise.all(users.map(async (name) => [name, (await auth.userGet(name)).roles])),
    roles: await Promise.all(roles.map(async (name) => [name, (await auth.roleGet(name)).perm])),
  };
}

async function leaseOf({ leases }: QuorateClient, id: bigint) {
  const { grantedTTL, keys } = await leases.timeToLive(id, { keys: true });
  return { id, grantedTTL, keys: keys.map(String).sort() };
}

function withIds(_key: string, value: unknown): unknown {
  return typeof value === "bigint" ? value.toString(16) : value;
}
