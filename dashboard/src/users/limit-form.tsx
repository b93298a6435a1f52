/** The dialog that sets a limit. Only an empty field means "no limit". */
import { useState } from "preact/hooks";
import { utf8 } from "../api/bytes.js";
import { useRights } from "../api/rights.js";
import { Choice } from "../parts/choice.js";
import { Question } from "../parts/dialog.js";
import { type Limit, type LimitSubject, limitName, type Maxima, root, setLimit } from "./users-data.js";

/** `decimals`: a field counts in 10 to this power of the limit's unit. A megabyte has a million bytes, as in all lists. */
const fields = [
  { unit: "keys", label: "Keys", decimals: 0, example: "a whole number, such as 1000" },
  { unit: "bytes", label: "Size in MB", decimals: 6, example: "a number, such as 5 or 0.5" },
  {
    unit: "requestsPerSecond",
    label: "Requests a second, at each member",
    decimals: 0,
    example: "a whole number, such as 100",
  },
] as const;

type Field = (typeof fields)[number];

interface LimitFormProps {
  readonly limits: readonly Limit[];
  readonly onChanged: () => void;
  readonly onClose: () => void;
}

export function LimitForm({ limits, onChanged, onClose }: LimitFormProps) {
  const { user } = useRights();
  const [kind, setKind] = useState<LimitSubject["$case"]>("prefix");
  const [name, setName] = useState("");
  const [typed, setTyped] = useState<Partial<Record<Field["unit"], string>>>({});
  const subject: LimitSubject =
    kind === "user" ? { $case: kind, value: name } : { $case: kind, value: utf8(name) };
  // The member replaces a limit as a whole, so the fields begin with what it has.
  const earlier = limits.find((limit) => limit.subject.$case === kind && limit.name === limitName(subject));
  const textIn = (field: Field): string => typed[field.unit] ?? textOf(earlier?.maxima[field.unit], field);
  const run = async (): Promise<void> => {
    const maxima: Maxima = Object.fromEntries(
      fields.map((field) => [field.unit, maximumOf(textIn(field), field)]),
    );
    if (kind === "user" && [root, user].includes(name) && maxima.requestsPerSecond !== undefined)
      throw new Error(
        `A limit on the requests of ${name} could lock you out of this page. If you mean it, use quorate limit set.`,
      );
    await setLimit(subject, maxima);
    onChanged();
  };
  const isEmpty = fields.every((field) => textIn(field).trim() === "");
  return (
    <Question
      title="Set a limit"
      action="Set"
      isHarmless
      isBlocked={isEmpty || name === ""}
      {...{ run, onClose }}
    >
      <p>Requests above a limit fail. {earlier && `This replaces the limit for ${earlier.name}`}</p>
      <div class="form">
        <Choice
          label="Applies to"
          options={{ prefix: "Everybody, below a prefix", user: "One user" }}
          value={kind}
          onChange={setKind}
        />
        <label class="field">
          {kind === "user" ? "User" : "Prefix"}
          <input
            autocapitalize="none"
            value={name}
            onInput={({ currentTarget }) => setName(currentTarget.value)}
          />
        </label>
        {fields.map((field) => (
          <label key={field.unit} class="field">
            {field.label}
            {/* A field of the type number reports any other text as empty. */}
            <input
              inputMode="decimal"
              placeholder="no limit"
              value={textIn(field)}
              onInput={({ currentTarget }) => setTyped({ ...typed, [field.unit]: currentTarget.value })}
            />
          </label>
        ))}
      </div>
    </Question>
  );
}

function textOf(maximum: bigint | undefined, { decimals }: Field): string {
  if (maximum === undefined) return "";
  const scale = 10n ** BigInt(decimals);
  const fraction = String(maximum % scale)
    .padStart(decimals, "0")
    .replace(/(?<!0)0+$/, "");
  return `${maximum / scale}${fraction && `.${fraction}`}`;
}

/** Undefined for an empty field. Throws an Error for any text that is not exactly a number of units. */
function maximumOf(text: string, { label, decimals, example }: Field): bigint | undefined {
  if (text.trim() === "") return undefined;
  const [match, whole, fraction = ""] = /^(\d*)(?:\.(\d+))?$/.exec(text.trim()) ?? [];
  if (match === undefined || fraction.length > decimals)
    throw new Error(`“${label}” needs ${example}. Leave it empty for no limit.`);
  const maximum = BigInt(whole + fraction.padEnd(decimals, "0"));
  if (maximum >= 2n ** 63n) throw new Error(`“${label}” is too large. Leave it empty for no limit.`);
  return maximum;
}
