/** Splits JSON and YAML into parts with their own colours. It also takes text that somebody is still writing. */

type PartKind = "plain" | "name" | "string" | "number" | "comment";
type CodePart = readonly [kind: PartKind, text: string];

/** Longer texts have no colours, because each letter that somebody types colours the text again. */
const charactersMax = 50_000;

/** A string without its end is one part, or each escaped quote in it would begin another search. */
const jsonParts =
  /(?<name>"(?:[^"\\]|\\.)*"(?=\s*:))|(?<string>"(?:[^"\\]|\\.)*")|(?<plain>"(?:[^"\\]|\\.)*)|(?<number>-?\b\d[\d.eE+-]*|\b(?:true|false|null)\b)/g;
const yamlParts =
  /(?<lead>(?<![^\n])[ \t]*(?:- +)*)(?<name>(?:"[^"\n]*"|'[^'\n]*'|[\w./][^:#\n]*)(?=:(?:\s|$)))|(?<comment>(?<=^|\s)#.*$)|(?<string>"[^"\n]*"|'[^'\n]*')|(?<number>(?<=[:-] )(?:-?\d[\d.]*|true|false|null)(?=\s*$))/gm;
const yamlBegin = /^(?:[^\S\n]*(?:#.*)?\n)*(?:---|- |[\w./"'-]+:(?:\s|$))/;

/** Splits a text for syntax highlighting; undefined if it is neither JSON nor YAML. */
export function codeParts(text: string, isJson: boolean): readonly CodePart[] | undefined {
  if (text.length > charactersMax || !(isJson || yamlBegin.test(text))) return undefined;
  const parts: CodePart[] = [];
  let end = 0;
  for (const { index, 0: found, groups = {} } of text.matchAll(isJson ? jsonParts : yamlParts)) {
    const { lead = "", ...kinds } = groups;
    const begin = index + lead.length;
    if (begin > end) parts.push(["plain", text.slice(end, begin)]);
    const kind = Object.keys(kinds).find((name) => kinds[name] !== undefined) as PartKind;
    end = index + found.length;
    parts.push([kind, text.slice(begin, end)]);
  }
  parts.push(["plain", text.slice(end)]);
  return parts;
}
