/** Who may learn the names and addresses of other clients, in answers that are open to every user. */
import { isAdmin } from "../../../core/auth/access.js";
import type { Caller } from "../../../core/auth/caller.js";
import type { Member } from "../../../member/contract.js";

/** True only for root. A member that has not caught up with the users of its cluster would take everybody for root, so there it is nobody. */
export function seesClients(
  { gate, access }: Pick<Member, "gate" | "access">,
  { identity }: Caller,
): boolean {
  return gate.admits("stored") && isAdmin(access.auth, identity);
}
