/**
 * The entry that deletes a role rewrites the records of all its holders in one batch of the store, which takes four times their bytes.
 * Apply cannot refuse. So a role with too many holders is first revoked from them, with one entry for each.
 */
import { isStoreError } from "../../../base/etcd/errors.js";
import { RequestField } from "../../../core/apply/raft-request.js";
import type { Caller } from "../../../core/auth/caller.js";
import { AuthUserRevokeRoleRequest } from "../../../gen/etcdserver.js";
import type { Member } from "../../../member/contract.js";

/** Holders whose estimated memory is at most this part of the heap's limit lose the role in one entry. */
const atOncePart = 1 / 4;
const parallelEntries = 256;

/** Errors: those of `propose`. Then some users have lost the role, and a second deletion continues with the others. */
export async function revokeFromMany(member: Member, role: string, caller: Caller): Promise<void> {
  const bytesMax = atOncePart * member.memory.limits.heapLimitBytes;
  if (member.access.auth.memoryBytes <= bytesMax) return;
  // The call has several effects, so it must not start again at another member.
  const steps = { ...caller, oneStepCall: undefined };
  await member.requests.linearize(steps);
  const names = member.access.auth.holdersBeyond(role, bytesMax);
  const revoke = async (name: string): Promise<void> => {
    const body = AuthUserRevokeRoleRequest.encode({ name, role }).finish();
    try {
      await member.requests.propose(RequestField.AuthUserRevokeRole, body, steps);
    } catch (error) {
      if (!isStoreError(error, "RoleNotGranted") && !isStoreError(error, "UserNotFound")) throw error;
    }
  };
  while (names.length > 0) await Promise.all(names.splice(-parallelEntries).map(revoke));
}
