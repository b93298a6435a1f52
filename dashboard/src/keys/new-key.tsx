import { useEffect, useRef } from "preact/hooks";
import { utf8 } from "../api/bytes.js";
import { putIfSame } from "../api/store.js";
import { ActionButton, ActionStatus, Form, useAction } from "../parts/action.js";
import { Card } from "../parts/page.js";
import { type NewKeyDraft, setNewKey } from "./drafts.js";

interface NewKeyProps {
  readonly draft: NewKeyDraft;
  readonly onAdded: (key: Uint8Array) => void;
}

/** Adds a key, but never overwrites one. */
export function NewKey({ draft, onAdded }: NewKeyProps) {
  const name = useRef<HTMLInputElement>(null);
  useEffect(() => name.current?.focus(), []);
  const add = useAction(async () => {
    const key = utf8(draft.key);
    if (!(await putIfSame(key, utf8(draft.value), "0"))) throw new Error("There is such a key already.");
    setNewKey(undefined);
    onAdded(key);
  });
  return (
    <Card title="New key">
      <Form action={add}>
        <label class="field">
          Key
          <input
            required
            ref={name}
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
        <ActionStatus action={add} />
        <div class="row">
          <ActionButton action={add} type="submit" class="primary">
            Add
          </ActionButton>
          <button type="button" onClick={() => setNewKey(undefined)}>
            Cancel
          </button>
        </div>
      </Form>
    </Card>
  );
}
