/** The rule of docs/concepts/stability.md: whatever leaves the public surface is named in an upgrade step. */

const wordsOf = (text: string): readonly string[] => text.match(/\w[\w-]*/g) ?? [];

/** What users call it: the text of an error, or else the last word before the type, the number or the kind of change. */
function nameOf(change: string): readonly string[] {
  if (change.startsWith("error ")) return wordsOf(change.slice(change.indexOf(":")));
  const [subject] = change.replace(/\([^()]*\)/g, "").split(/: | (?:=|at|for|was|is|became|can|needs) /);
  return wordsOf(subject!).slice(-1);
}

/** Returns the changes whose names `steps` do not have as code. A change is a lost line of surface.txt, or a finding of `TypeBreaks`. */
export function unannounced(changes: readonly string[], steps: string): readonly string[] {
  const named = (steps.match(/`[^`]+`/g) ?? []).map((code) => ` ${wordsOf(code).join(" ")} `);
  return changes.filter((change) => !named.some((code) => code.includes(` ${nameOf(change).join(" ")} `)));
}
