/** A press that comes twice acts once. The first one may have finished its action already, or have put another control in its place. */

/** The usual time limit of a double click. */
const doublePressMs = 500;

/** Keeps the second click of a double click, a quick second Enter, and the repetitions of a held Enter from all buttons and forms. */
export function ignoreRepeatedPresses(): void {
  /** The time of the Enter that was the user's last input. */
  let enteredAtMs: number | undefined;
  const forgetEnter = (): void => {
    enteredAtMs = undefined;
  };
  const onMouse = (event: MouseEvent): void => {
    // A double click on a button that opens a dialog would also take the focus from the first field.
    const target = event.target as Element;
    if (event.detail > 1 && (target.closest("button") !== null || target.matches("dialog"))) ignore(event);
  };
  const onKey = (event: KeyboardEvent): void => {
    const isSecond = enteredAtMs !== undefined && event.timeStamp - enteredAtMs < doublePressMs;
    if (event.key !== "Enter") forgetEnter();
    else if ((event.repeat || isSecond) && (event.target as Element).matches("button, input")) ignore(event);
    else enteredAtMs = event.timeStamp;
  };
  addEventListener("mousedown", onMouse, { capture: true });
  addEventListener("click", onMouse, { capture: true });
  addEventListener("keydown", onKey, { capture: true });
  addEventListener("pointerdown", forgetEnter, { capture: true });
  addEventListener("input", forgetEnter, { capture: true });
}

function ignore(event: Event): void {
  event.preventDefault();
  event.stopPropagation();
}
