import type { MemberView } from "../../../src/diagnosis/cluster-view.js";
import { Badge } from "../parts/states.js";
import { roleOf } from "./member-text.js";

export function RoleBadge({ member }: { readonly member: MemberView }) {
  const { status } = member;
  const kind = status === undefined ? "bad" : status.isLeader ? "accent" : "quiet";
  return <Badge kind={kind}>{roleOf(member)}</Badge>;
}
