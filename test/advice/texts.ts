/** Finds the texts of the product that name a command or a flag, and the tests that follow them. */
import { readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { parseAst, transformWithEsbuild } from "vite";
import { projectFiles } from "../project-files.mjs";

const root = resolve(import.meta.dirname, "../..");

interface Node {
  readonly type?: string;
  readonly value?: unknown;
  readonly quasis?: readonly { readonly value: { readonly cooked: string } }[];
  readonly callee?: { readonly name?: string };
  readonly arguments?: readonly Node[];
}

function nodesIn(node: unknown): readonly Node[] {
  return typeof node === "object" && node !== null ? [node, ...Object.values(node).flatMap(nodesIn)] : [];
}

async function nodesOf(pattern: string, wanted: RegExp): Promise<readonly (readonly [string, Node])[]> {
  const files = projectFiles(pattern).map(async (file) => {
    const source = readFileSync(join(root, file), "utf8");
    if (!wanted.test(source)) return [];
    const { code } = await transformWithEsbuild(source, file);
    return nodesIn(parseAst(code)).map((node) => [file, node] as const);
  });
  return (await Promise.all(files)).flat();
}

/** Each value in a template, and each placeholder of reasons.ts, becomes "…". */
function textOf({ type, value, quasis }: Node): string | undefined {
  if (type === "Literal") return typeof value === "string" ? value.replace(/\{\w+\}/g, "…") : undefined;
  return quasis?.map((part) => part.value.cooked.replace(/\{\w+\}/g, "…")).join("…");
}

export const command =
  /\b(?:quorate|etcdctl|etcdutl) [a-z…]|["'`]member [a-z]|^member (?:add|repair) …|snapshot save"/;
export const flag = /(?<![\w-])--[a-z][a-z-]*/g;

export interface Text {
  readonly file: string;
  readonly text: string;
}

/** The string literals in these files that name a command or a flag. */
export async function textsIn(pattern: string): Promise<readonly Text[]> {
  const nodes = await nodesOf(pattern, /quorate |etcd[cu]tl |--[a-z]|member [a-z]|snapshot save/);
  const texts = nodes.map(([file, node]) => ({ file, text: textOf(node) ?? "" }));
  return texts.filter(({ text }) => command.test(text) || text.match(flag));
}

/** The phrases that tests give to `advised`. */
export async function followedPhrases(): Promise<readonly Text[]> {
  const nodes = await nodesOf("test/*.ts", /\badvised\(/);
  return nodes.flatMap(([file, { callee, arguments: given = [] }]) =>
    callee?.name === "advised" ? given.slice(1).map((one) => ({ file, text: textOf(one) ?? "" })) : [],
  );
}
