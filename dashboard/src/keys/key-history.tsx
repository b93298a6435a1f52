import { useState } from "preact/hooks";
import { bytesText } from "../../../src/base/text/quantities.js";
import { readableText } from "../api/bytes.js";
import { neverMs, usePolled } from "../api/polled.js";
import { type Pair, putIfSame } from "../api/store.js";
import { Loaded, Notice } from "../parts/states.js";
import { Changes } from "./changes.js";
import { historyOf } from "./history.js";
import { preview } from "./value-editor.js";
import { bestForm, inForm } from "./value-forms.js";

const pageValues = 20;

interface KeyHistoryProps {
  readonly pair: Pair;
  readonly readOnly: boolean;
  readonly onRestored: () => void;
}

export function KeyHistory({ pair, readOnly, onRestored }: KeyHistoryProps) {
  const [count, setCount] = useState(pageValues);
  const loaded = usePolled(() => historyOf(pair.key, pair, count), neverMs, [count]);
  const [problem, setProblem] = useState<string>();
  const restore = async (old: Pair): Promise<void> => {
    try {
      if (await putIfSame(pair.key, old.value, pair.modRevision)) onRestored();
      else setProblem("Somebody else has changed this key meanwhile.");
    } catch (failure) {
      setProblem((failure as Error).message);
    }
  };
  return (
    <Loaded from={loaded}>
      {({ values, isCut }) => (
        <>
          {problem && <Notice kind="bad">{problem}</Notice>}
          <ol class="history">
            {values.map((old, at) => (
              <li key={old.modRevision}>
                <OldValue {...{ old, before: values[at + 1] }} />
                {at > 0 && !readOnly && (
                  <button type="button" onClick={() => restore(old)}>
                    Restore
                  </button>
                )}
              </li>
            ))}
          </ol>
          {isCut && <p class="quiet">Older values are gone: the store was compacted.</p>}
          {values.length === count && (
            <button type="button" class="plain" onClick={() => setCount(count + pageValues)}>
              Older…
            </button>
          )}
        </>
      )}
    </Loaded>
  );
}

interface OldValueProps {
  readonly old: Pair;
  /** The previous value; undefined for the oldest one. */
  readonly before: Pair | undefined;
}

/** One value, and what it changed. */
function OldValue({ old, before }: OldValueProps) {
  const [isOpen, setOpen] = useState(false);
  const about = (
    <>
      <span class="quiet">
        Revision {old.modRevision}, {bytesText(old.value.length)}
      </span>{" "}
      <code>{preview(old.value)}</code>
    </>
  );
  if (before === undefined || readableText(old.value) === undefined) return <div class="rest">{about}</div>;
  return (
    <details class="rest" onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
      <summary>{about}</summary>
      {isOpen && <Changes before={textOf(before.value)} after={textOf(old.value)} />}
    </details>
  );
}

function textOf(value: Uint8Array): string {
  return inForm(value, bestForm(value)) ?? "";
}
