/** Placeholders for missing data, and small indicators beside data. */
import type { ComponentChildren } from "preact";
import type { PolledValue } from "../api/polled.js";

export type Tone = "quiet" | "accent" | "good" | "warn" | "bad";

export function Notice({ kind, children }: { readonly kind: Tone; readonly children: ComponentChildren }) {
  return (
    <div class={`notice ${kind}`} role={kind === "bad" ? "alert" : "status"}>
      {children}
    </div>
  );
}

export function Badge({ kind, children }: { readonly kind: Tone; readonly children: ComponentChildren }) {
  return <span class={`badge ${kind}`}>{children}</span>;
}

/** Says that there is nothing, and what would be here. */
export function Empty({
  title,
  children,
}: {
  readonly title: string;
  readonly children?: ComponentChildren;
}) {
  return (
    <div class="state">
      <strong>{title}</strong>
      {children && <p>{children}</p>}
    </div>
  );
}

/** Shows polled data; before the first answer that it loads or why it fails, and later that news are missing. */
export function Loaded<Value>({
  from: { value, error, refresh },
  children,
}: {
  readonly from: PolledValue<Value>;
  readonly children: (value: Value) => ComponentChildren;
}) {
  const problem = error && (
    <Notice kind="bad">
      <div class="row">
        <span class="rest">{value === undefined ? error.message : `No news: ${error.message}`}</span>
        <button type="button" onClick={refresh}>
          Try again
        </button>
      </div>
    </Notice>
  );
  if (value === undefined) return problem ?? <output class="state">Loading…</output>;
  return (
    <>
      {problem}
      {children(value)}
    </>
  );
}

interface MeterProps {
  readonly label: string;
  readonly value: number;
  readonly max: number;
  /** What a screen reader says, e.g. "1.2 GB of 2 GB". */
  readonly text: string;
}

/** A bar that fills up: amber from three quarters on, red from nine tenths on. */
export function Meter({ label, value, max, text }: MeterProps) {
  return (
    <meter
      aria-label={label}
      aria-valuetext={text}
      {...{ value, max, optimum: 0, low: 0.75 * max, high: 0.9 * max }}
    />
  );
}
