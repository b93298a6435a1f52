/** Dialogs, and the confirmation before a change that cannot be undone. */
import type { ComponentChildren } from "preact";
import { useId, useLayoutEffect, useRef, useState } from "preact/hooks";
import { ActionButton, type ActionContext, ActionStatus, Form, useAction } from "./action.js";

interface DialogProps {
  readonly title: string;
  /** Escape was pressed, or the dialog closed itself. Remove it then. */
  readonly onClose: () => void;
  /** If it is given, Escape calls it, and the dialog stays. */
  readonly onEscape?: (() => void) | undefined;
  readonly children: ComponentChildren;
}

/** The first of these that a dialog has gets the focus. Two presses of Enter must not destroy anything. */
const focusOrder = [
  "[autofocus]",
  ":is(input:not([type=radio], [type=checkbox]), textarea, select):enabled:not([readonly])",
  ".harmless input:is([type=checkbox], :checked):enabled",
  ".harmless [type=submit]:enabled",
  ".answers button",
];

/** The rest of the page waits until it is closed. The focus returns to where it was. */
export function Dialog({ title, onClose, onEscape, children }: DialogProps) {
  const element = useRef<HTMLDialogElement>(null);
  const id = useId();
  useLayoutEffect(() => {
    const dialog = element.current!;
    dialog.showModal();
    focusOrder.flatMap((selector) => dialog.querySelector<HTMLElement>(selector) ?? [])[0]?.focus();
    return () => dialog.close();
  }, []);
  useLayoutEffect(() => {
    if (onEscape === undefined) return undefined;
    // A browser lets a page prevent the event "cancel" only once.
    const onKey = (event: KeyboardEvent): void => {
      if (event.key !== "Escape") return;
      event.preventDefault();
      onEscape();
    };
    addEventListener("keydown", onKey);
    return () => removeEventListener("keydown", onKey);
  }, [onEscape]);
  return (
    <dialog ref={element} aria-labelledby={id} onClose={onClose}>
      <h2 id={id}>{title}</h2>
      {children}
    </dialog>
  );
}

interface QuestionProps {
  /** A question, such as "Remove the history?" */
  readonly title: string;
  /** The consequences: what is lost, how much, and for whom. */
  readonly children: ComponentChildren;
  /** The text of the confirming button, such as "Remove 12,340 versions". */
  readonly action: string;
  /** The text of the safe button, which comes first. Default: "Cancel". */
  readonly safe?: string;
  /** Nothing is lost: the button is a normal one. */
  readonly isHarmless?: boolean;
  /** The action needs something first, for example a count or a name. */
  readonly isBlocked?: boolean;
  /** The action is long. While it runs, the safe button and Escape abort its signal. */
  readonly canStop?: boolean;
  /** The confirmation stays open until this is done, and shows its progress and its error. */
  readonly run: (context: ActionContext) => Promise<unknown>;
  readonly onClose: () => void;
}

/** A dialog with one action. Enter in a field confirms it. */
export function Question(props: QuestionProps) {
  const { title, children, safe = "Cancel", isHarmless, isBlocked, canStop = false, run, onClose } = props;
  const action = useAction((context) => run(context).then(onClose));
  const { isRunning } = action;
  // A request that was sent cannot be called back, so the dialog stays to show its outcome.
  const leave = (): void => {
    if (!isRunning) onClose();
    else if (canStop) action.stop();
  };
  return (
    <Dialog title={title} onClose={onClose} onEscape={isRunning ? leave : undefined}>
      <Form action={action} class={isHarmless ? "harmless" : ""} noValidate>
        {children}
        <ActionStatus action={action} />
        <div class="answers">
          <button type="button" aria-disabled={(isRunning && !canStop) || undefined} onClick={leave}>
            {isRunning && canStop ? "Stop" : safe}
          </button>
          <ActionButton
            action={action}
            type="submit"
            class={isHarmless ? "primary" : "danger"}
            disabled={isBlocked}
          >
            {props.action}
          </ActionButton>
        </div>
      </Form>
    </Dialog>
  );
}

interface AskFirstProps extends Omit<QuestionProps, "onClose"> {
  /** The text of the button on the page, ending in "…". */
  readonly label: string;
}

/** A button that asks for confirmation before it acts. The content of the dialog is made when it opens. */
export function AskFirst({ label, ...question }: AskFirstProps) {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <button type="button" class={question.isHarmless ? undefined : "danger"} onClick={() => setOpen(true)}>
        {label}
      </button>
      {isOpen && <Question {...question} onClose={() => setOpen(false)} />}
    </>
  );
}
