/** The commands of a self-managed cluster: `member scale` and `member force`. */
import { checkAdmin } from "../../core/auth/access.js";
import { ClusterDefinition } from "../../gen/quorate.js";
import { type AuthDeps, checkPassword } from "./auth/service.js";
import { administration } from "./call-row.js";
import { membersAnswer } from "./cluster.js";
import { type ServiceMethod, unary } from "./service.js";

export function selfManagedMethods(deps: AuthDeps): readonly ServiceMethod[] {
  const { member } = deps;
  return [
    unary(ClusterDefinition, "memberScale", {
      json: ["cluster/member/scale"],
      ...administration,
      about: ({ size }) => ({ size: String(size) }),
      handle: async ({ size }, caller) => {
        await member.selfManaged.scale(size, caller);
        return membersAnswer(member, member.cluster.members());
      },
    }),
    unary(ClusterDefinition, "memberForce", {
      json: ["cluster/member/force"],
      ...administration,
      needs: {
        voter: false,
        // A member that has only a backup serves nobody. The users in that backup are those of the cluster that it would begin.
        permissions: () => (member.identity.data === undefined ? "none" : "stored"),
        caller: ({ user }, identity, { auth }) => {
          if (user === "") checkAdmin(auth, identity);
        },
      },
      handle: async ({ dataId, user: name, password }, _caller, call) => {
        // A login is a log entry. Without a quorum, this member's own copy of the users decides.
        if (name !== "" && member.access.auth.enabled) {
          const authRevision = await checkPassword({ name, password }, call, deps);
          checkAdmin(member.access.auth, { kind: "user", name, authRevision });
        }
        await member.selfManaged.force(dataId);
        return membersAnswer(
          member,
          member.cluster.members().filter(({ id }) => id === member.memberId),
        );
      },
    }),
  ];
}
