/** Unsaved edits. They survive a visit to other keys and pages, and the browser asks before it closes the page. */
import { useLayoutEffect, useState } from "preact/hooks";
import { shownKey } from "../api/bytes.js";
import { holdUserData } from "../api/session.js";
import type { Pair } from "../api/store.js";
import type { Form } from "./value-forms.js";

/** A changed value. */
export interface Draft {
  readonly text: string;
  readonly form: Form;
  /** The pair that the draft changes. A newer pair must not replace it, or saving would overwrite that one unseen. */
  readonly of: Pair;
}

export interface NewKeyDraft {
  readonly key: string;
  readonly value: string;
}

interface Drafts {
  /** The drafts of values, by the displayed name of their key. */
  readonly values: Map<string, Draft>;
  newKey: NewKeyDraft | undefined;
}

const drafts: Drafts = { values: new Map(), newKey: undefined };
const listeners = new Set<() => void>();

/** Browsers show their own text. Some look at the one and some at the other. */
const askToStay = (event: BeforeUnloadEvent): void => {
  event.preventDefault();
  event.returnValue = true;
};

holdUserData({
  isUnsaved,
  forget() {
    drafts.values.clear();
    setNewKey(undefined);
  },
});

function isUnsaved(): boolean {
  const { values, newKey } = drafts;
  return values.size > 0 || (newKey !== undefined && newKey.key + newKey.value !== "");
}

function changed(): void {
  if (isUnsaved()) addEventListener("beforeunload", askToStay);
  else removeEventListener("beforeunload", askToStay);
  for (const listener of listeners) listener();
}

export function setDraft(key: Uint8Array, draft: Draft | undefined): void {
  const { values } = drafts;
  if (draft === undefined) values.delete(shownKey(key));
  else values.set(shownKey(key), draft);
  changed();
}

/** Sets the draft of a new key; undefined discards it. */
export function setNewKey(draft: NewKeyDraft | undefined): void {
  drafts.newKey = draft;
  changed();
}

/** The drafts, always the newest. */
export function useDrafts(): Readonly<Drafts> {
  const [, render] = useState(0);
  useLayoutEffect(() => {
    const listener = (): void => render((old) => old + 1);
    listeners.add(listener);
    return () => void listeners.delete(listener);
  }, []);
  return drafts;
}
