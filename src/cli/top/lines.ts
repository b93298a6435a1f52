/** Lines for a terminal: text with styles, cut to its width. */

/** SGR codes (ECMA-48, 8.3.117). */
const codes = { bold: 1, dim: 2, reverse: 7, red: 31, green: 32, yellow: 33, cyan: 36 } as const;
const colours: readonly Style[] = ["red", "green", "yellow", "cyan"];

export type Style = keyof typeof codes;
export type Part = string | readonly [text: string, ...styles: readonly Style[]];
export type Line = readonly Part[];

/** `hasColour`: false if the user has set NO_COLOR. Bold, dim and reversed text stay. */
export function paint(
  line: Line,
  { width, hasColour }: { readonly width: number; readonly hasColour: boolean },
): string {
  let left = width;
  let painted = "";
  for (const part of line) {
    const [text, ...styles] = typeof part === "string" ? [part] : part;
    const characters = [...text].slice(0, left);
    left -= characters.length;
    const used = styles.filter((style) => hasColour || !colours.includes(style)).map((style) => codes[style]);
    const shown = characters.join("");
    painted += used.length === 0 || shown === "" ? shown : `\x1b[${used.join(";")}m${shown}\x1b[0m`;
  }
  return painted;
}

export function widthOf(line: Line): number {
  return line.reduce((sum, part) => sum + [...(typeof part === "string" ? part : part[0])].length, 0);
}
