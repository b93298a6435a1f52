/**
 * Grants of permissions while members of two releases work together. Ranges with the same first key are merged, and the result must be
 * the same at all of them. Otherwise a user may write a key at one member and not at the next.
 */
import { isDeepStrictEqual } from "node:util";
import { startAll } from "../../test/support/cleanup.js";
import type { ProcessCluster } from "../../test/support/processes/process-cluster.js";

const role = "shared";

/** Through each member, grants ranges that are there already, and compares the role in the state of every member. */
export async function verifyEqualRoles(cluster: ProcessCluster): Promise<void> {
  await using clients = await startAll([...cluster.plans.keys()], async (at) => cluster.connectTo(at));
  const { roles } = await clients[0]!.auth.roleList();
  if (!roles.includes(role)) await clients[0]!.auth.roleAdd(role);
  for (const { auth } of clients) {
    for (const type of ["read", "write"] as const) {
      for (const rangeEnd of ["a1", "a2", "a3"])
        await auth.roleGrantPermission(role, type, "a", { rangeEnd });
    }
  }
  const held = await Promise.all(clients.map(({ auth }) => auth.roleGet(role)));
  const [first, ...others] = held.map(({ perm }) => perm);
  for (const [at, perm] of others.entries()) {
    if (!isDeepStrictEqual(perm, first))
      throw new Error(`${cluster.plan(at + 1).name} has other permissions than the first member`);
  }
}
