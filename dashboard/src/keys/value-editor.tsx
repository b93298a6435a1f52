import { useMemo, useState } from "preact/hooks";
import { readableText, sameBytes, shownKey } from "../api/bytes.js";
import { get, type Pair, putIfSame } from "../api/store.js";
import { ActionButton, ActionStatus, useAction } from "../parts/action.js";
import { Notice } from "../parts/states.js";
import { Changes } from "./changes.js";
import { CodeField } from "./code-field.js";
import { type Draft, setDraft, useDrafts } from "./drafts.js";
import { encryptionOf, headOf, readKubernetesObject } from "./kubernetes.js";
import { ObjectFields, ObjectSummary } from "./kubernetes-object.js";
import { bestForm, type Form, forms, fromForm, inForm, keepsBytes } from "./value-forms.js";

interface ValueEditorProps {
  readonly pair: Pair;
  readonly readOnly: boolean;
  readonly onSaved: () => void;
}

type View = Form | "fields";
const viewNames: Readonly<Record<View, string>> = {
  fields: "Fields",
  text: "Text",
  json: "JSON",
  hex: "Hex",
};

/** Shows a value, and changes it if nobody else did meanwhile. */
export function ValueEditor({ pair: newest, readOnly, onSaved }: ValueEditorProps) {
  const draft = useDrafts().values.get(shownKey(newest.key));
  const pair = draft?.of ?? newest;
  const [wanted, setWanted] = useState<View>();
  // For a value of a megabyte this takes half a second: too long for each key that somebody presses.
  const { texts, head, object, best } = useMemo(
    () => ({
      texts: new Map(forms.map((name) => [name, inForm(pair.value, name)])),
      head: headOf(pair.value),
      best: bestForm(pair.value),
      object: readKubernetesObject(pair.value),
    }),
    [pair.modRevision],
  );
  const encryption = encryptionOf(pair.value);
  const views: readonly View[] = object === undefined ? forms : ["fields", ...forms];
  const has = (view: View): boolean => view === "fields" || texts.get(view) !== undefined;
  const first = object === undefined ? best : "fields";
  const view =
    draft?.form ?? (wanted !== undefined && views.includes(wanted) && has(wanted) ? wanted : first);
  return (
    <div class="value">
      {head && <ObjectSummary head={head} />}
      {encryption && <Notice kind="quiet">Kubernetes has encrypted this value ({encryption}).</Notice>}
      <div class="row">
        {views.filter(has).map((name) => (
          <button
            key={name}
            type="button"
            aria-pressed={name === view}
            disabled={draft !== undefined}
            onClick={() => setWanted(name)}
          >
            {viewNames[name]}
          </button>
        ))}
      </div>
      {view === "fields" && object ? (
        <ObjectFields fields={object.fields} />
      ) : (
        <FormEditor
          {...{ pair, draft, readOnly, onSaved }}
          form={view as Form}
          shown={texts.get(view as Form)!}
        />
      )}
    </div>
  );
}

interface FormEditorProps extends ValueEditorProps {
  readonly draft: Draft | undefined;
  readonly form: Form;
  /** The value in this form. */
  readonly shown: string;
}

function FormEditor({ pair, draft, readOnly, onSaved, form, shown }: FormEditorProps) {
  const [isReviewing, setReviewing] = useState(false);
  const [problem, setProblem] = useState<string>();
  const isExact = useMemo(() => form === "hex" || keepsBytes(pair.value, form), [pair.modRevision, form]);
  const hasMixedLineEnds = form === "text" && !isExact;
  const end = (): void => {
    setDraft(pair.key, undefined);
    setReviewing(false);
    setProblem(undefined);
  };
  const review = (): void => {
    try {
      fromForm(draft?.text ?? "", form);
      setProblem(undefined);
      setReviewing(true);
    } catch (error) {
      setProblem((error as Error).message);
    }
  };
  const save = useAction(async () => {
    const value = fromForm(draft?.text ?? "", form, pair.value);
    if (!(await putIfSame(pair.key, value, pair.modRevision))) {
      // An earlier attempt, whose answer was lost, may have saved it.
      const stored = await get(pair.key);
      if (stored === undefined || !sameBytes(stored.value, value))
        throw new Error(
          "Somebody else has changed this key meanwhile. Copy your text, and discard it to see the new value.",
        );
    }
    end();
    onSaved();
  });
  const buttons = isReviewing ? (
    <>
      <ActionButton action={save} class="primary">
        Save
      </ActionButton>
      <button type="button" disabled={save.isRunning} onClick={() => setReviewing(false)}>
        Keep editing
      </button>
    </>
  ) : (
    <button type="button" class="primary" onClick={review}>
      Review changes
    </button>
  );
  return (
    <>
      {isReviewing ? (
        <Changes before={shown} after={draft?.text ?? ""} />
      ) : (
        <CodeField
          aria-label="Value"
          isJson={form === "json"}
          readOnly={readOnly || hasMixedLineEnds}
          rows={Math.min(30, Math.max(4, shown.split("\n").length + 1))}
          value={draft?.text ?? shown}
          onInput={({ currentTarget }) => setDraft(pair.key, { text: currentTarget.value, form, of: pair })}
        />
      )}
      {!isExact && !readOnly && (
        <Notice kind="quiet">
          {hasMixedLineEnds
            ? "This value has line ends that a text field would change. Edit it as Hex."
            : "A change in this view is saved without spaces and line breaks. Edit it as Text to keep them."}
        </Notice>
      )}
      {problem && <Notice kind="bad">{problem}</Notice>}
      {isReviewing && <ActionStatus action={save} />}
      {draft !== undefined && (
        <div class="row">
          {buttons}
          <button type="button" disabled={save.isRunning} onClick={end}>
            Discard
          </button>
        </div>
      )}
    </>
  );
}

/** One line of a value, for lists. */
export function preview(value: Uint8Array): string {
  const head = headOf(value);
  if (head) return `${head.kind} ${head.namespace && `${head.namespace}/`}${head.name}`;
  const text = readableText(value);
  return text === undefined ? `${value.length} bytes` : text.slice(0, 80);
}
