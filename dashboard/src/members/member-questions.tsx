/** The confirmations before a member is removed or loses its data. */

import { useState } from "preact/hooks";
import { bytesText } from "../../../src/base/text/quantities.js";
import { successorName } from "../../../src/client/services/member-steps.js";
import type { ClusterView, MemberView } from "../../../src/diagnosis/cluster-view.js";
import { AskFirst, Question } from "../parts/dialog.js";
import { DialogButton } from "../parts/dialog-button.js";
import { removeMember, repairMember, replaceMember, type StartSettings } from "./member-changes.js";
import { NewMemberFields } from "./member-form.js";
import { faultTolerance, nameOf, votersOf } from "./member-text.js";

interface ChangeProps {
  readonly member: MemberView;
  readonly view: ClusterView;
}

export function Remove({ member, view, changed }: ChangeProps & { readonly changed: () => void }) {
  const voters = votersOf(view).length;
  const left = member.isLearner ? voters : voters - 1;
  const [before, after] = [faultTolerance(view), faultTolerance(view, member)];
  return (
    <AskFirst
      label="Remove…"
      title={`Remove ${nameOf(member)} for ever?`}
      safe="Keep it"
      action={`Remove ${nameOf(member)}`}
      run={() => removeMember(member, view).then(changed)}
    >
      <ul>
        <li>
          <strong>Its copy of the data is lost</strong>
          {member.status && `, ${bytesText(member.status.usedBytes)}`}. The other {view.members.length - 1}{" "}
          keep theirs.
        </li>
        <li>
          {after === before
            ? `The fault tolerance stays at ${after}, of ${left} voting members.`
            : `The fault tolerance ${after < before ? "falls" : "rises"} from ${before} to ${after}, of ${left} voting members.`}
        </li>
        <li>
          Its process ends. Programs that know only {member.urls.join(" ") || "its address"} lose the cluster.
        </li>
      </ul>
      <p>To replace a host, choose Replace: the new member comes first.</p>
    </AskFirst>
  );
}

export function Repair({ member, view, changed }: ChangeProps & { readonly changed: () => void }) {
  const voters = votersOf(view).length;
  return (
    <AskFirst
      label="Repair…"
      title={`Rebuild ${nameOf(member)} from the others?`}
      safe="Leave it as it is"
      action="Discard its data and rebuild"
      run={() => repairMember(member, view).then(changed)}
    >
      <ul>
        <li>
          <strong>Its own data are discarded</strong>, and it receives those of the others
          {member.status && `, about ${bytesText(member.status.usedBytes)}`}. This helps if they are wrong or
          damaged.
        </li>
        <li>
          Until it has them, it is a learner, and the fault tolerance is {faultTolerance(view, member)} of{" "}
          {voters - 1}.
        </li>
        <li>Its process comes back by itself. If it has exited, start it with the same flags.</li>
      </ul>
    </AskFirst>
  );
}

type ReplaceProps = ChangeProps & { readonly added: (settings: StartSettings) => void };

export function Replace(props: ReplaceProps) {
  return (
    <DialogButton label="Replace…">{(onClose) => <ReplaceForm {...props} onClose={onClose} />}</DialogButton>
  );
}

function ReplaceForm({ member, view, added, onClose }: ReplaceProps & { readonly onClose: () => void }) {
  const listed = view.members.map(({ id, name }) => ({ ID: id, name, peerURLs: [] }));
  const [value, setValue] = useState({ name: successorName(member.id, listed), peerUrls: "" });
  return (
    <Question
      title={`Replace ${nameOf(member)}?`}
      safe="Keep it"
      action="Add its successor"
      run={async () => added(await replaceMember(member, value))}
      onClose={onClose}
    >
      <p>
        {nameOf(member)} stays until the new member has all data. Then the new one gets its vote, and{" "}
        {nameOf(member)} is removed in the same step: its process ends, and its copy of the data is lost.
      </p>
      <div class="form">
        <NewMemberFields value={value} onChange={setValue} />
      </div>
    </Question>
  );
}
