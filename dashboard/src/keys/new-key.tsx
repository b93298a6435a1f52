import { useState } from "preact/hooks";
import { utf8 } from "../api/bytes.js";
import { putIfSame } from "../api/store.js";
import { Card } from "../parts/page.js";
import { Notice } from "../parts/states.js";
import { type NewKeyDraft, setNewKey } from "./drafts.js";

interface NewKeyProps {
  readonly draft: NewKeyDraft;
  readonly onAdded: (key: Uint8Array) => void;
}

/** Adds a key, but never overwrites one. */
export function NewKey({ draft, onAdded }: NewKeyProps) {
  const [problem, setProblem] = useState<string>();
  const submit = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault();
    const key = utf8(draft.key);
    try {
      if (!(await putIfSame(key, utf8(draft.value), "0"))) {
        setProblem("There is such a key already.");
        return;
      }
      setNewKey(undefined);
      onAdded(key);
    } catch (error) {
      setProblem((error as Error).message);
    }
  };
  return (
    <Card title="New key">
      <form class="form" onSubmit={submit}>
        <label class="field">
          Key
          <input
            required
            autocapitalize="none"
            spellcheck={false}
            value={draft.key}
            onInput={({ currentTarget }) => setNewKey({ ...draft, key: currentTarget.value })}
          />
        </label>
        <label class="field">
          New value
          <textarea
            rows={4}
            spellcheck={false}
            value={draft.value}
            onInput={({ currentTarget }) => setNewKey({ ...draft, value: currentTarget.value })}
          />
        </label>
        {problem && <Notice kind="bad">{problem}</Notice>}
        <div class="row">
          <button type="submit" class="primary">
            Add
          </button>
          <button type="button" onClick={() => setNewKey(undefined)}>
            Cancel
          </button>
        </div>
      </form>
    </Card>
  );
}
