/** The list of pages: at the left, or on a phone as a bar at the bottom with a menu. */
import { useEffect, useState } from "preact/hooks";
import { Icon } from "../parts/icon.js";
import { groups, type Panel } from "./panels.js";

interface NavigationProps {
  readonly current: Panel;
  readonly onShortcuts: () => void;
}

export function Navigation({ current, onShortcuts }: NavigationProps) {
  /** The menu opens and closes only on a phone. */
  const [isOpen, setOpen] = useState(false);
  useEffect(() => setOpen(false), [current.id]);
  return (
    <nav aria-label="Pages" class={isOpen ? "open" : undefined}>
      {/* Seen when the keyboard reaches it. */}
      <button
        type="button"
        class="skip"
        onClick={() => document.querySelector<HTMLElement>("main h1")?.focus()}
      >
        Skip to content
      </button>
      {groups.map(({ title, panels }) => (
        <section key={title} aria-label={title}>
          <h2>{title}</h2>
          {panels.map(({ id, title, letter, icon, isInBar }) => (
            <a
              key={id}
              href={`#${id}`}
              class={isInBar ? "in-bar" : undefined}
              aria-current={id === current.id ? "page" : undefined}
              aria-keyshortcuts={letter}
              title={`Key: ${letter}`}
              onClick={() => setOpen(false)}
            >
              <Icon name={icon} />
              {title}
            </a>
          ))}
        </section>
      ))}
      <button type="button" class="menu" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
        <Icon name="menu" />
        {isOpen ? "Close" : "More"}
      </button>
      <button type="button" class="shortcuts" onClick={onShortcuts}>
        <Icon name="keyboard" />
        Keyboard <kbd>?</kbd>
      </button>
    </nav>
  );
}
