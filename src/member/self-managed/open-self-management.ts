/** Chooses between self-managed membership and that of a member without --initial-cluster-state=auto. */
import { sharesUrl } from "../../core/identity/origin.js";
import { withoutAuto } from "../../core/self-managed/blockers.js";
import type { JoinAnswer, JoinRequest } from "../../core/self-managed/join.js";
import { redirection } from "./joins.js";
import type { SelfManagedDeps, SelfManagedOptions } from "./managed-log.js";
import { refusal, type SelfManagedPart, SelfManagement } from "./self-management.js";

export function openSelfManagement(
  options: SelfManagedOptions,
  deps: Omit<SelfManagedDeps, "port"> & { readonly selfManaged?: SelfManagedDeps["port"] | undefined },
): SelfManagedPart {
  if (deps.selfManaged !== undefined) return new SelfManagement(options, { ...deps, port: deps.selfManaged });
  return {
    answers: {
      join: (request) => redirection(request, options, deps) ?? addedByOperator(request, deps),
      sizeFile: () => 0,
      joinFlags: () => ({ isAuto: false, token: "" }),
    },
    blockers: [],
    checkChange: async () => {},
    sharedFlags: () => undefined,
    start: () => () => {},
    report: () => undefined,
    scale: () => Promise.reject(refusal(`this member ${withoutAuto}; use "member add" and "member remove"`)),
    force: () => Promise.reject(refusal(`this member ${withoutAuto}; restart it with --force-new-cluster`)),
  };
}

/** Changes nothing, and tells no more than the list of members does. */
function addedByOperator(request: JoinRequest, { core }: Pick<SelfManagedDeps, "core">): JoinAnswer {
  const { membership } = core.state;
  const added = membership.members().find((member) => member.name === "" && sharesUrl(member, request));
  if (added === undefined || membership.selfManaged?.grants.some(({ member }) => member === added.id))
    return { kind: "wait", reason: `the leader ${withoutAuto}; use "member repair" or "member add"` };
  return { kind: "admitted", memberId: added.id };
}
