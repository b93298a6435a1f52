import { useState } from "preact/hooks";
import { peerUrlProblem } from "../../../src/client/services/member-steps.js";
import { Notice } from "../parts/states.js";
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

/** Returns the reason why these fields cannot be sent, or undefined. */
export function problemOf({ name, peerUrls }: NewMember): string | undefined {
  if (name === "") return "The member needs a name";
  for (const url of peerUrls.split(",")) {
    const problem = peerUrlProblem(url);
    if (problem !== undefined) return problem;
  }
  return undefined;
}

const nothing: NewMember = { name: "", peerUrls: "" };

export function NewMemberForm({ onAdded }: { readonly onAdded: (settings: StartSettings) => void }) {
  const [value, setValue] = useState(nothing);
  const [votes, setVotes] = useState(true);
  const [isRunning, setRunning] = useState(false);
  const [problem, setProblem] = useState<string>();
  const submit = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault();
    const wrong = problemOf(value);
    setProblem(wrong);
    if (wrong !== undefined) return;
    setRunning(true);
    try {
      onAdded(await addMember(value, { votes }));
      setValue(nothing);
    } catch (error) {
      setProblem((error as Error).message);
    }
    setRunning(false);
  };
  return (
    <form class="form" onSubmit={submit}>
      <NewMemberFields value={value} onChange={setValue} />
      <label class="row">
        <input
          type="checkbox"
          checked={votes}
          onChange={({ currentTarget }) => setVotes(currentTarget.checked)}
        />
        Promote it as soon as it has caught up
      </label>
      {problem && <Notice kind="bad">{problem}</Notice>}
      <p class="row">
        <button type="submit" disabled={isRunning}>
          Add
        </button>
      </p>
    </form>
  );
}
