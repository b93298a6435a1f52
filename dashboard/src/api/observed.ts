import { useEffect, useState } from "preact/hooks";

/** A value outside of the components, which they can follow. It must be plain JSON. */
export class Observed<Value> {
  private readonly listeners = new Set<(value: Value) => void>();

  constructor(private current: Value) {}

  get value(): Value {
    return this.current;
  }

  set(next: Value): void {
    if (JSON.stringify(next) === JSON.stringify(this.current)) return;
    this.current = next;
    for (const listener of this.listeners) listener(next);
  }

  /** Calls `listener` after each change. Returns a function that ends this. */
  listen(listener: (value: Value) => void): () => void {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }
}

export function useObserved<Value>(observed: Observed<Value>): Value {
  const [, setShown] = useState(observed.value);
  useEffect(() => {
    // It can have changed since the first rendering.
    setShown(observed.value);
    return observed.listen(setShown);
  }, [observed]);
  return observed.value;
}
