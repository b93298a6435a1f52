import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";

interface DialogButtonProps {
  /** The text of the button, ending in "…". */
  readonly label: string;
  readonly class?: string;
  /** The dialog, with the state of its fields: that begins again each time. */
  readonly children: (onClose: () => void) => ComponentChildren;
}

/** A button that opens a dialog with fields. */
export function DialogButton({ label, children, ...rest }: DialogButtonProps) {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <button type="button" {...rest} onClick={() => setOpen(true)}>
        {label}
      </button>
      {isOpen && children(() => setOpen(false))}
    </>
  );
}
