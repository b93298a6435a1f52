/** The frame around each page: navigation, login, and the keys of the keyboard. */
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { LoggedIn, RequireLogIn } from "./log-in.js";
import { Navigation } from "./navigation.js";
import { panelAt, panelOfLetter } from "./panels.js";
import { Shortcuts } from "./shortcuts.js";
import { LeaderlessMember, SilentMember } from "./silent-member.js";

export function App({ readOnly }: { readonly readOnly: boolean }) {
  const [panel, setPanel] = useState(() => panelAt(location.hash));
  const [showsShortcuts, setShowsShortcuts] = useState(false);
  useLayoutEffect(() => {
    const onHash = (): void => setPanel(panelAt(location.hash));
    const onKey = (event: KeyboardEvent): void => {
      if (isForSomethingElse(event)) return;
      const wanted = panelOfLetter(event.key);
      if (wanted !== undefined) location.hash = wanted.id;
      if (event.key === "?") setShowsShortcuts(true);
      if (event.key === "/") {
        event.preventDefault();
        document.querySelector<HTMLElement>("input[type=search]")?.focus();
      }
    };
    addEventListener("hashchange", onHash);
    addEventListener("keydown", onKey);
    return () => {
      removeEventListener("hashchange", onHash);
      removeEventListener("keydown", onKey);
    };
  }, []);
  const main = useRef<HTMLElement>(null);
  const isFirst = useRef(true);
  useEffect(() => {
    // A screen reader reads the heading of the page that was opened.
    if (!isFirst.current) main.current?.querySelector("h1")?.focus();
    isFirst.current = false;
  }, [panel.id]);
  const { Content } = panel;
  return (
    <div class="shell">
      <header>
        <a class="brand" href="#cluster">
          <Mark />
          quorate
        </a>
        <LoggedIn />
      </header>
      <Navigation current={panel} onShortcuts={() => setShowsShortcuts(true)} />
      <main ref={main}>
        <SilentMember />
        <LeaderlessMember />
        <RequireLogIn>
          <Content key={panel.id} readOnly={readOnly} />
        </RequireLogIn>
      </main>
      {showsShortcuts && <Shortcuts onClose={() => setShowsShortcuts(false)} />}
    </div>
  );
}

/** True while somebody types, in a dialog, and for shortcuts of the browser. */
function isForSomethingElse({ target, ctrlKey, metaKey, altKey }: KeyboardEvent): boolean {
  const isTyping = (target as Element).matches("input:not([type=radio], [type=checkbox]), textarea, select");
  return isTyping || ctrlKey || metaKey || altKey || document.querySelector("dialog[open]") !== null;
}

/** Two of three: a quorum. */
function Mark() {
  return (
    <svg viewBox="0 0 24 24" aria-hidden="true">
      <path d="M12 6 5.5 17.5h13z" />
      <circle class="there" cx="12" cy="6" r="3.7" />
      <circle class="there" cx="5.5" cy="17.5" r="3.7" />
      <circle cx="18.5" cy="17.5" r="3.2" />
    </svg>
  );
}
