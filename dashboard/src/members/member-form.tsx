import { useState } from "preact/hooks";
import { ActionButton, ActionStatus, Form, useAction } from "../parts/action.js";
import { addMember, type NewMember, type StartSettings } from "./member-changes.js";

/** The name and the address of a member that is to come. */
export function NewMemberFields({
  value,
  onChange,
}: {
  readonly value: NewMember;
  readonly onChange: (value: NewMember) => void;
}) {
  return (
    <>
      <label class="field">
        Name
        <input
          required
          value={value.name}
          onInput={({ currentTarget }) => onChange({ ...value, name: currentTarget.value })}
        />
      </label>
      <label class="field">
        Peer URL
        <input
          required
          placeholder="http://10.0.0.4:2380"
          value={value.peerUrls}
          onInput={({ currentTarget }) => onChange({ ...value, peerUrls: currentTarget.value })}
        />
      </label>
    </>
  );
}

const nothing: NewMember = { name: "", peerUrls: "" };

export function NewMemberForm({ onAdded }: { readonly onAdded: (settings: StartSettings) => void }) {
  const [value, setValue] = useState(nothing);
  const [votes, setVotes] = useState(true);
  const add = useAction(async () => {
    onAdded(await addMember(value, { votes }));
    setValue(nothing);
  });
  return (
    <Form action={add}>
      <NewMemberFields value={value} onChange={setValue} />
      <label class="row">
        <input
          type="checkbox"
          checked={votes}
          onChange={({ currentTarget }) => setVotes(currentTarget.checked)}
        />
        Promote it as soon as it has caught up
      </label>
      <div class="row">
        <ActionButton action={add} type="submit">
          Add
        </ActionButton>
        <ActionStatus action={add} />
      </div>
    </Form>
  );
}
