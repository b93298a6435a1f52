/**
 * The fields that commands print with `-w json`. No table has them, and a real answer omits what is empty. So this builds samples with
 * every field from the types of what the commands print, and reads the fields from the printer's output.
 */
import { basename } from "node:path";
import type { Node, ObjectLiteralExpression } from "typescript/ast";
import { isCallExpression, isObjectLiteralExpression, isPropertyAssignment } from "typescript/ast/is";
import { type Checker, type Project, type Type, TypeFlags } from "typescript/sync";
import { renderJson } from "../../../src/cli/printers/json.js";
import type { Printable } from "../../../src/cli/printers/printable.js";

const primitives = [
  [TypeFlags.StringLike, "a"],
  [TypeFlags.NumberLike, 1],
  [TypeFlags.BigIntLike, 1n],
  [TypeFlags.BooleanLike, true],
] as const;

/** Values that together have each field and each alternative of a type. A type that contains itself does so once. */
function samplesOf(checker: Checker, type: Type, outer: readonly Type[] = []): readonly unknown[] {
  if (type.isStringLiteralType()) return [type.value];
  // A branded number is an intersection.
  const parts = type.isIntersectionType() ? type.getTypes() : [type];
  const primitive = primitives.find(([flags]) => parts.some((part) => part.flags & flags));
  if (primitive !== undefined) return [primitive[1]];
  const inner = (part: Type) => samplesOf(checker, part, [...outer, type]);
  if (type.isUnionType()) return [...new Set(type.getTypes().flatMap(inner))];
  if (!(type.isObjectType() || type.isIntersectionType())) return [];
  if (outer.filter((each) => each === type).length > 1) return [];
  if (["Uint8Array", "Buffer"].includes(type.getSymbol()?.name ?? "")) return [Uint8Array.of(1)];
  if (type.isTypeReference() && checker.isArrayLikeType(type))
    return [checker.getTypeArguments(type).flatMap(inner)];
  const fields = [
    ...checker
      .getPropertiesOfType(type)
      .map((field) => [field.name, inner(checker.getTypeOfSymbol(field)!)] as const),
    ...checker.getIndexInfosOfType(type).map(({ valueType }) => ["*", inner(valueType)] as const),
  ];
  // A case of a protobuf `oneof` cannot be printed without its value.
  if (fields.some(([name, samples]) => name === "value" && samples.length === 0)) return [];
  return Array.from({ length: Math.max(1, ...fields.map(([, samples]) => samples.length)) }, (_, at) =>
    Object.fromEntries(fields.map(([name, samples]) => [name, samples[at % samples.length]])),
  );
}

/** Such as ".kvs[].key: string". */
function fieldsOf(value: unknown, path = ""): readonly string[] {
  if (value === undefined || value === null) return [];
  if (typeof value !== "object") return [`${path}: ${typeof value}`];
  if (Array.isArray(value)) return value.flatMap((item) => fieldsOf(item, `${path}[]`));
  return Object.entries(value).flatMap(([name, item]) => fieldsOf(item, `${path}.${name}`));
}

function printedFields(item: Printable, hex: boolean): readonly string[] {
  return fieldsOf(JSON.parse([...renderJson(item, hex, Number.POSITIVE_INFINITY)!].join("")));
}

function propertyOf({ properties }: ObjectLiteralExpression, name: string): Node | undefined {
  return properties.filter(isPropertyAssignment).find((each) => each.name.getText() === name)?.initializer;
}

/** The `data` that a node prints as the kind "rows": in such an item, or as in `print({ header, rows }, data)`. */
function rowsData(node: Node): Node | undefined {
  if (isCallExpression(node)) return node.expression.getText() === "print" ? node.arguments[1] : undefined;
  const isRows = isObjectLiteralExpression(node) && propertyOf(node, "kind")?.getText() === '"rows"';
  return isRows ? propertyOf(node, "data") : undefined;
}

/** Adds the name of each command to the name of its file. */
function* ownOutput(checker: Checker, node: Node, outerName: string): Generator<string> {
  const use = isObjectLiteralExpression(node) ? propertyOf(node, "use") : undefined;
  const name = use === undefined ? outerName : `${outerName}/${/[\w-]+/.exec(use.getText())![0]}`;
  const data = rowsData(node);
  if (data !== undefined)
    for (const sample of samplesOf(checker, checker.getTypeAtLocation(data)!))
      for (const field of fieldsOf(sample)) yield `json ${name} ${field}`;
  const children: Node[] = [];
  node.forEachChild((child) => void children.push(child));
  for (const child of children) yield* ownOutput(checker, child, name);
}

export function* jsonEntries({ checker, program }: Project): Generator<string> {
  const files = program.getSourceFileNames();
  const samplesNamed = (file: string, name: string): readonly unknown[] => {
    const source = program.getSourceFile(files.find((each) => each.endsWith(file))!)!;
    const named = checker.getMemberInModuleExports(checker.getSymbolAtLocation(source)!, name)!;
    return samplesOf(checker, checker.getDeclaredTypeOfSymbol(named));
  };
  for (const item of samplesNamed("src/cli/printers/printable.ts", "Printable") as readonly Printable[]) {
    if (item.kind === "rows") continue;
    const usual = printedFields(item, false);
    for (const field of usual) yield `json ${item.kind} ${field}`;
    for (const field of printedFields(item, true))
      if (!usual.includes(field)) yield `json ${item.kind} --hex ${field}`;
  }
  for (const line of samplesNamed("src/extensions/audit/line.ts", "AuditLine"))
    for (const field of fieldsOf(line)) yield `json audit ${field}`;
  for (const file of files.filter((each) => each.includes("/src/cli/commands/")))
    yield* ownOutput(checker, program.getSourceFile(file)!, basename(file, ".ts"));
}
