/** The members: who leads, who is connected to whom, and how far each one is. */
import { bytesText } from "../../../src/base/text/quantities.js";
import { type ClusterView, type MemberView, shownName } from "../../../src/diagnosis/cluster-view.js";
import { toleranceOf } from "../../../src/diagnosis/link-problems.js";
import { clockText } from "../numbers.js";
import { clusterEventsOf } from "../overview/events.js";
import type { History } from "../overview/load-sample.js";
import { Card } from "../parts/page.js";
import { Badge } from "../parts/states.js";
import { Table } from "../parts/table.js";
import { Addresses, MemberId } from "./member-cells.js";
import { MemberGraph } from "./member-graph.js";
import { Replication } from "./replication.js";
import { RoleBadge } from "./role-badge.js";

const shownHappenings = 6;

interface MembersProps {
  readonly cluster: ClusterView;
  /** Undefined until it is loaded. */
  readonly history: History | undefined;
}

export function Members({ cluster: { members, newestIndex, revision }, history }: MembersProps) {
  /** The members to which this member has no connection; undefined if it does not report its links. */
  const lostLinks = ({ brokenLinks }: MemberView): readonly MemberView[] | undefined =>
    brokenLinks && members.filter(({ id }) => brokenLinks.has(id));
  return (
    <Card title="Members" aside={<Tolerance members={members} />}>
      <div class="members">
        {members.length > 1 && <MemberGraph members={members} lostLinks={lostLinks} />}
        <Table
          label="Members"
          rows={members}
          keyOf={({ id }) => id}
          columns={[
            {
              title: "Member",
              cell: (member) => (
                <div>
                  <span class={`member-${members.indexOf(member) % 7}`}>{shownName(member)}</span>
                  <MemberId id={member.id} />
                </div>
              ),
            },
            { title: "Role", cell: (member) => <RoleBadge member={member} /> },
            { title: "Term", isNumber: true, cell: ({ status }) => status?.term },
            { title: "Links", cell: (member) => linksText(member, lostLinks(member)) },
            {
              title: "Entries behind",
              isNumber: true,
              cell: ({ status }) =>
                status && Math.max(0, newestIndex - status.appliedIndex).toLocaleString("en"),
            },
            { title: "Data", isNumber: true, cell: ({ status }) => status && bytesText(status.usedBytes) },
            { title: "Version", cell: ({ status }) => status?.version },
            { title: "Address", cell: ({ urls }) => <Addresses urls={urls} /> },
          ]}
        />
      </div>
      <ul class="happenings">
        <li>Revision {Number(revision).toLocaleString("en")}</li>
        <Replication />
        {history &&
          clusterEventsOf(members, history)
            .slice(0, shownHappenings)
            .map(({ atMs, text }) => (
              <li key={`${atMs} ${text}`}>
                {clockText(atMs, { seconds: false })} {text}
              </li>
            ))}
      </ul>
    </Card>
  );
}

function linksText({ status }: MemberView, lost: readonly MemberView[] | undefined) {
  if (status === undefined || lost === undefined) return undefined;
  if (lost.length === 0) return "to all";
  return <span class="bad">none to {lost.map(shownName).join(", ")}</span>;
}

/** How many members may still fail before writes stop. */
function Tolerance({ members }: { readonly members: readonly MemberView[] }) {
  const { voters, spare } = toleranceOf(members);
  if (voters === 1) return <Badge kind="quiet">single member</Badge>;
  if (spare < 0) return <Badge kind="bad">no quorum: writes wait</Badge>;
  return <Badge kind={spare === 0 ? "warn" : "good"}>{`Fault tolerance: ${spare}`}</Badge>;
}
