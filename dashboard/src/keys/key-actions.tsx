import { useState } from "preact/hooks";
import { bytesText } from "../../../src/base/text/quantities.js";
import { readableText, shownKey, utf8 } from "../api/bytes.js";
import { copyPair, type Pair, remove } from "../api/store.js";
import { AskFirst, Dialog } from "../parts/dialog.js";
import { Notice } from "../parts/states.js";
import { setDraft, useDrafts } from "./drafts.js";

interface KeyActionsProps {
  readonly pair: Pair;
  readonly onChanged: (next: Uint8Array | undefined) => void;
}

/** Copies, renames or deletes one key. */
export function KeyActions({ pair, onChanged }: KeyActionsProps) {
  const [naming, setNaming] = useState<"Copy" | "Rename">();
  const { key, value, lease } = pair;
  const hasDraft = useDrafts().values.has(shownKey(key));
  const deleteIt = async (): Promise<void> => {
    await remove(key, { prefix: false });
    setDraft(key, undefined);
    onChanged(undefined);
  };
  return (
    <>
      <button type="button" onClick={() => setNaming("Copy")}>
        Copy…
      </button>
      <button type="button" onClick={() => setNaming("Rename")}>
        Rename…
      </button>
      <AskFirst label="Delete…" title={`Delete ${shownKey(key)}?`} action="Delete" run={deleteIt}>
        <p>
          Programs that read it find nothing from now on. Its value ({bytesText(value.length)}) can be brought
          back until the next compaction.
        </p>
        {hasDraft && <p>What you have typed and not saved is lost.</p>}
        {lease !== "0" && <p>The program that wrote it keeps it with a lease, and may write it again.</p>}
      </AskFirst>
      {naming && <NameDialog {...{ pair, onChanged }} action={naming} onClose={() => setNaming(undefined)} />}
    </>
  );
}

interface NameDialogProps extends KeyActionsProps {
  readonly action: "Copy" | "Rename";
  readonly onClose: () => void;
}

function NameDialog({ pair, onChanged, action, onClose }: NameDialogProps) {
  const [target, setTarget] = useState(readableText(pair.key) ?? "");
  const [problem, setProblem] = useState<string>();
  const run = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault();
    try {
      if (await copyPair(pair, utf8(target), { move: action === "Rename" })) {
        onClose();
        onChanged(utf8(target));
      } else setProblem("The key has changed meanwhile, or the new name is taken.");
    } catch (error) {
      setProblem((error as Error).message);
    }
  };
  return (
    <Dialog title={`${action} ${shownKey(pair.key)}`} onClose={onClose}>
      <form onSubmit={run}>
        <label class="field">
          New name
          <input
            required
            autofocus
            autocapitalize="none"
            spellcheck={false}
            value={target}
            onInput={({ currentTarget }) => setTarget(currentTarget.value)}
          />
        </label>
        {problem && <Notice kind="bad">{problem}</Notice>}
        <div class="answers">
          <button type="button" onClick={onClose}>
            Cancel
          </button>
          <button type="submit" class="primary">
            {action}
          </button>
        </div>
      </form>
    </Dialog>
  );
}
