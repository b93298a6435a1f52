import { useEffect, useState } from "preact/hooks";

/** The interval for data that changes only when somebody changes it. */
export const neverMs = 2 ** 31 - 1;

export interface PolledValue<Value> {
  /** The newest value; undefined until there is one. */
  readonly value: Value | undefined;
  /** Why the last attempt failed; the value stays. */
  readonly error: Error | undefined;
  /** Loads again at once. */
  readonly refresh: () => void;
}

/** Loads a value at once, and again `intervalMs` after each answer while the page is visible. Changed `inputs` load it at once. */
export function usePolled<Value>(
  load: (signal: AbortSignal) => Promise<Value>,
  intervalMs: number,
  inputs: readonly unknown[] = [],
): PolledValue<Value> {
  const [state, setState] = useState<{ value?: Value; error?: Error }>({});
  const [round, setRound] = useState(0);
  useEffect(() => {
    const stopped = new AbortController();
    let timer: ReturnType<typeof setTimeout> | undefined;
    const run = async (): Promise<void> => {
      if (!document.hidden) {
        try {
          const value = await load(stopped.signal);
          if (!stopped.signal.aborted) setState({ value });
        } catch (error) {
          if (!stopped.signal.aborted) setState((old) => ({ ...old, error: error as Error }));
        }
      }
      if (!stopped.signal.aborted) timer = setTimeout(run, intervalMs);
    };
    void run();
    return () => {
      stopped.abort();
      clearTimeout(timer);
    };
  }, [intervalMs, round, ...inputs]);
  return { value: state.value, error: state.error, refresh: () => setRound((old) => old + 1) };
}
