import type { TextareaHTMLAttributes } from "preact";
import { useMemo, useRef } from "preact/hooks";
import { codeParts } from "./code-parts.js";

interface CodeFieldProps extends Omit<TextareaHTMLAttributes, "value"> {
  readonly value: string;
  readonly isJson: boolean;
}

/** A text field with coloured JSON or YAML. The colours lie under the field, whose own text is then transparent. */
export function CodeField({ value, isJson, ...field }: CodeFieldProps) {
  const parts = useMemo(() => codeParts(value, isJson), [value, isJson]);
  const colours = useRef<HTMLPreElement>(null);
  return (
    <div class={`code ${parts ? "coloured" : ""}`}>
      {parts && (
        <pre ref={colours} aria-hidden="true">
          {parts.map(([kind, text], at) => (
            <span key={`${at} ${kind}`} class={`part-${kind}`}>
              {text}
            </span>
          ))}
          {"\n"}
        </pre>
      )}
      <textarea
        {...field}
        spellcheck={false}
        value={value}
        onScroll={({ currentTarget }) => {
          if (colours.current) colours.current.scrollTop = currentTarget.scrollTop;
        }}
      />
    </div>
  );
}
