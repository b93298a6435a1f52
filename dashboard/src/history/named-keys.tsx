import { countText } from "../../../src/base/text/quantities.js";
import { shownKey } from "../api/bytes.js";

/** The most keys of one kind that a plan names. */
export const namedMax = 1_000;

interface NamedKeysProps {
  readonly title: string;
  readonly keys: readonly Uint8Array[];
  /** The number of all keys, if `keys` has only the first ones. */
  readonly count?: number;
}

/** The names of the keys that an action concerns. Renders nothing if there are none. */
export function NamedKeys({ title, keys, count = keys.length }: NamedKeysProps) {
  if (count === 0) return null;
  return (
    <figure class="named-keys">
      <figcaption>
        {title} ({countText(count)}):
      </figcaption>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it. */}
      <pre tabIndex={0}>
        {keys.map(shownKey).join("\n")}
        {count > keys.length && `\n… and ${countText(count - keys.length)} more`}
      </pre>
    </figure>
  );
}
