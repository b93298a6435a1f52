import { useEffect, useState } from "preact/hooks";

/** The pause after a keystroke that counts as the end of typing. */
const typingPauseMs = 150;

/** Follows a value that somebody types, after a pause. */
export function useSettled<Value>(value: Value): Value {
  const [settled, setSettled] = useState(value);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(value), typingPauseMs);
    return () => clearTimeout(timer);
  }, [value]);
  return settled;
}
