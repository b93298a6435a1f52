/**
 * When the element with the focus is removed, the focus moves to the next row of its table, or to the nearest container that is left.
 * It never moves to another button, which the next Enter would press.
 */
export function keepFocus(): void {
  let focused: Element | undefined;
  let fallbacks: readonly HTMLElement[] = [];
  addEventListener("focusin", ({ target }) => {
    focused = target as Element;
    fallbacks = fallbacksOf(focused);
  });
  // A click on text takes the focus away on purpose.
  addEventListener("pointerdown", () => {
    focused = undefined;
  });
  new MutationObserver(() => {
    if (focused?.isConnected !== false || document.activeElement !== document.body) return;
    const place = fallbacks.find(({ isConnected }) => isConnected);
    if (place !== undefined) focusContainer(place);
  }).observe(document.body, { childList: true, subtree: true });
}

function fallbacksOf({ parentElement: parent }: Element): readonly HTMLElement[] {
  if (parent === null || parent === document.body) return [];
  const nextRow = parent.matches("tr") ? (parent.nextElementSibling as HTMLElement | null) : null;
  return [parent, ...(nextRow === null ? [] : [nextRow]), ...fallbacksOf(parent)];
}

function focusContainer(container: HTMLElement): void {
  if (!container.hasAttribute("tabindex")) {
    container.tabIndex = -1;
    container.addEventListener("blur", () => container.removeAttribute("tabindex"), { once: true });
  }
  container.focus({ preventScroll: true });
}
