/** What the generated pages of docs/reference share. */

export const rewriteCommand = "npx vitest run test/reference -u";

export function page(title: string, ...blocks: readonly string[]): string {
  const note = `<!-- Generated from the code. Do not edit; run: ${rewriteCommand} -->`;
  return `${[`# ${title}`, note, ...blocks].join("\n\n")}\n`;
}

/** An empty text gives an empty cell. */
export function code(text: string): string {
  return text === "" ? "" : `\`${text}\``;
}

export function codeList(texts: readonly string[]): string {
  return texts.map(code).join(", ");
}

export function fenced(text: string, language = ""): string {
  return `\`\`\`${language}\n${text.trimEnd()}\n\`\`\``;
}

/** Escapes a plain text, so that Markdown does not take `<name>` for HTML or `*` for emphasis. */
export function plain(text: string): string {
  return text
    .split("`")
    .map((part, at) => (at % 2 === 0 ? part.replace(/[<*]/g, "\\$&") : part))
    .join("`");
}

export function table(columns: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]): string =>
    `| ${cells.map((cell) => cell.replaceAll("|", "\\|").replace(/\s*\n\s*/g, " ")).join(" | ")} |`;
  return [line(columns), `|${"---|".repeat(columns.length)}`, ...rows.map(line)].join("\n");
}

/** The fragment by which a link reaches a heading. */
export function anchor(heading: string): string {
  return heading
    .toLowerCase()
    .replace(/[^\w\s-]/g, "")
    .replaceAll(" ", "-");
}
