/**
 * Answers as JSON, as Protocol Buffers write it: 64-bit numbers are strings, because JavaScript's numbers are too small, and bytes are
 * base64. Without this, `JSON.stringify` of an answer throws.
 */

const jsonMethod: PropertyDescriptor = {
  value(this: unknown) {
    return toJson(this);
  },
  configurable: true,
  writable: true,
};

/**
 * Gives an answer, its header and its lists the method that `JSON.stringify` calls. It does not appear when they are printed, copied
 * or compared. The entries of a list do not get it: for a hundred thousand keys that would take longer than to decode them.
 */
export function withJson<Answer>(answer: Answer): Answer {
  for (const part of Object.values(answer as object)) {
    const isMessage = typeof part === "object" && part !== null && !(part instanceof Uint8Array);
    if (isMessage) Object.defineProperty(part, "toJSON", jsonMethod);
  }
  return Object.defineProperty(answer as object, "toJSON", jsonMethod) as Answer;
}

/**
 * Converts any part of an answer for `JSON.stringify`: 64-bit numbers become strings, bytes become base64. Whole answers, their headers
 * and their lists do that by themselves.
 */
export function toJson(value: unknown): unknown {
  if (typeof value === "bigint") return String(value);
  if (value instanceof Uint8Array) return Buffer.from(value).toString("base64");
  if (Array.isArray(value)) return value.map(toJson);
  if (typeof value !== "object" || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(fieldOf));
}

/** Converts one field to JSON. A protobuf oneof becomes the field that its `$case` names. */
function fieldOf([name, value]: readonly [string, unknown]): readonly [string, unknown] {
  const choice = value as { readonly $case?: unknown; readonly value?: unknown } | null | undefined;
  return typeof choice === "object" && typeof choice?.$case === "string"
    ? [choice.$case, toJson(choice.value)]
    : [name, toJson(value)];
}
