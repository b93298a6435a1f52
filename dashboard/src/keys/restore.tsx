import { putIfSame } from "../api/store.js";
import { ActionButton, ActionStatus, useAction } from "../parts/action.js";

interface RestoreProps {
  readonly of: Uint8Array;
  readonly value: Uint8Array;
  /** The revision of the key that the page shows; "0" if it shows none. */
  readonly modRevision: string;
  readonly onRestored: () => void;
}

/** A button that writes an earlier value of a key again. */
export function Restore({ of: key, value, modRevision, onRestored }: RestoreProps) {
  const restore = useAction(async () => {
    if (!(await putIfSame(key, value, modRevision)))
      throw new Error("Somebody else has written this key meanwhile.");
    onRestored();
  });
  return (
    <div>
      <ActionButton action={restore}>Restore</ActionButton>
      <ActionStatus action={restore} />
    </div>
  );
}
