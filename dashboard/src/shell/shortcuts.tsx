import { Dialog } from "../parts/dialog.js";
import { groups } from "./panels.js";

/** The dialog that lists the keyboard shortcuts. */
export function Shortcuts({ onClose }: { readonly onClose: () => void }) {
  const keys = [
    ["/", "Search"],
    ["?", "This list"],
    ["Esc", "Close a dialog"],
    ...groups.flatMap(({ panels }) => panels.map(({ letter, title }) => [letter, title])),
  ];
  return (
    <Dialog title="Keyboard" onClose={onClose}>
      <dl class="shortcuts">
        {keys.map(([key, text]) => (
          <div key={key}>
            <dt>
              <kbd>{key}</kbd>
            </dt>
            <dd>{text}</dd>
          </div>
        ))}
      </dl>
      <div class="answers">
        <button type="button" onClick={onClose}>
          Close
        </button>
      </div>
    </Dialog>
  );
}
