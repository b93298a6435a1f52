/** Keys as lines of text, to compare two stores. */
import type { KeyValue, QuorateClient } from "../../src/client/index.js";

const differencesShown = 5;
/** Some values have 50,000 letters. */
const lettersShown = 200;

export function lineOf({ key, value, createRevision, modRevision, version, lease }: KeyValue): string {
  const numbers = `created ${createRevision} changed ${modRevision} version ${version} lease ${lease}`;
  return `${Buffer.from(key).toString()} (${numbers}) = ${Buffer.from(value).toString("latin1")}`;
}

/** A line for each key of the store. */
export async function keysAt(
  { kv }: QuorateClient,
  revision: number,
  { serializable }: { readonly serializable: boolean },
): Promise<readonly string[]> {
  const lines: string[] = [];
  for await (const { kvs } of kv.rangeStream("", { prefix: true, revision, serializable }))
    for (const pair of kvs) lines.push(lineOf(pair));
  return lines;
}

/** Names the first lines that only one side has. Undefined if there are none. */
export function differenceOf(expected: readonly string[], found: readonly string[]): string | undefined {
  const [right, there] = [new Set(expected), new Set(found)];
  const wrong = [
    ...expected.filter((line) => !there.has(line)).map((line) => `missing: ${line}`),
    ...found.filter((line) => !right.has(line)).map((line) => `unexpected: ${line}`),
  ];
  if (wrong.length === 0) return undefined;
  const shown = wrong.slice(0, differencesShown).map((line) => line.slice(0, lettersShown));
  return `${wrong.length} differences: ${shown.join("; ")}`;
}
