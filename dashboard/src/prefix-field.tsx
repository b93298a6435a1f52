interface PrefixFieldProps {
  readonly value: string;
  readonly onChange: (prefix: string) => void;
}

/** The search field of a panel; the letter "/" goes to it. */
export function PrefixField({ value, onChange }: PrefixFieldProps) {
  return (
    <input
      type="search"
      placeholder="Keys that begin with…"
      aria-label="Prefix"
      value={value}
      onInput={({ currentTarget }) => onChange(currentTarget.value)}
    />
  );
}
