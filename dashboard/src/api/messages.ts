/** Converts between the messages of src/gen and their JSON, which leaves out each field that has its default value. */
import { fromBase64, toBase64 } from "./bytes.js";
import { enums, messages, type Routes, routes } from "./routes.js";

export type Path = keyof Routes;
export type AnswerOf<At extends Path> = Routes[At][1];
export type RequestOf<At extends Path> = Fields<Routes[At][0]>;

/** A message in which each field may be absent, at any depth. */
type Fields<Value> = Value extends Uint8Array | bigint | string | number | boolean | undefined
  ? Value
  : Value extends readonly (infer Item)[]
    ? readonly Fields<Item>[]
    : Value extends { $case: infer Case; value: infer Chosen }
      ? { readonly $case: Case; readonly value: Fields<Chosen> }
      : { readonly [Name in keyof Value]?: Fields<Value[Name]> | undefined };

export function encodeRequest(request: object): string {
  return JSON.stringify(request, (_name, value: unknown) => {
    if (typeof value === "bigint") return String(value);
    if (value instanceof Uint8Array) return toBase64(value);
    if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
    return Object.fromEntries(
      Object.entries(value).map(([name, field]) =>
        field?.$case ? [field.$case, field.value] : [name, field],
      ),
    );
  });
}

export function decodeAnswer<At extends Path>(path: At, json: unknown): AnswerOf<At> {
  return decodeMessage(routes[path].answer, json) as AnswerOf<At>;
}

function decodeMessage(type: string, json: unknown): object {
  const message: Record<string, unknown> = {};
  for (const [name, [fieldType, rule, oneof]] of Object.entries(messages[type]!)) {
    const given = (json as Readonly<Record<string, unknown>>)[name];
    const decode = (value: unknown): unknown => decodeValue(fieldType, value);
    if (rule === "list") message[camelCase(name)] = ((given ?? []) as readonly unknown[]).map(decode);
    else if (given === undefined && rule !== "plain") continue;
    else if (oneof === undefined) message[camelCase(name)] = decode(given);
    else message[camelCase(oneof)] = { $case: camelCase(name), value: decode(given) };
  }
  return message;
}

/** Returns the type's default for an undefined `json`. */
function decodeValue(type: string, json: unknown): unknown {
  switch (type) {
    case "bigint":
      return BigInt((json as string | undefined) ?? 0);
    case "number":
      return Number(json ?? 0);
    case "boolean":
      return json ?? false;
    case "string":
      return json ?? "";
    case "bytes":
      return fromBase64(json as string | undefined);
  }
  const values = enums[type];
  if (values === undefined) return decodeMessage(type, json);
  // A later release may have more values. The generated enums call them UNRECOGNIZED.
  return typeof json === "string" ? (values[json] ?? -1) : (json ?? 0);
}

function camelCase(name: string): string {
  return name.replace(/_(.)/g, (_all, letter: string) => letter.toUpperCase());
}
