/** Dialogs, and the confirmation before a change that cannot be undone. */
import type { ComponentChildren } from "preact";
import { useId, useLayoutEffect, useRef, useState } from "preact/hooks";
import { Notice } from "./states.js";

interface DialogProps {
  readonly title: string;
  /** Escape was pressed, or the dialog closed itself. Remove it then. */
  readonly onClose: () => void;
  readonly children: ComponentChildren;
}

/** The rest of the page waits until it is closed. The focus returns to where it was. */
export function Dialog({ title, onClose, children }: DialogProps) {
  const element = useRef<HTMLDialogElement>(null);
  const id = useId();
  useLayoutEffect(() => {
    const dialog = element.current!;
    dialog.showModal();
    return () => dialog.close();
  }, []);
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
  /** The text of the safe button, which comes first and has the focus. Default: "Cancel". */
  readonly safe?: string;
  /** Nothing is lost: the button is a normal one. */
  readonly isHarmless?: boolean;
  /** The action needs something first, for example a count or a name. */
  readonly isBlocked?: boolean;
  /** The confirmation stays open until this is done, and shows its error. */
  readonly run: () => Promise<unknown>;
  readonly onClose: () => void;
}

export function Question(props: QuestionProps) {
  const { title, children, action, safe = "Cancel", isHarmless, isBlocked, run, onClose } = props;
  const [isRunning, setRunning] = useState(false);
  const [problem, setProblem] = useState<string>();
  const confirm = async (): Promise<void> => {
    setRunning(true);
    setProblem(undefined);
    try {
      await run();
      onClose();
    } catch (error) {
      setProblem((error as Error).message);
      setRunning(false);
    }
  };
  return (
    <Dialog title={title} onClose={onClose}>
      {children}
      {problem && <Notice kind="bad">{problem}</Notice>}
      <div class="answers">
        <button type="button" autofocus onClick={onClose}>
          {safe}
        </button>
        <button
          type="button"
          class={isHarmless ? "primary" : "danger"}
          disabled={isRunning || isBlocked}
          onClick={confirm}
        >
          {isRunning ? "Working…" : action}
        </button>
      </div>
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
