import { argumentBytes, notUtf8Text, takeChanged } from "../base/text/argument-bytes.js";
import { bytesAsText, escapeControls } from "../base/text/printed-text.js";
import type { CliHost } from "./host.js";

/** Node.js passes only UTF-8 to the system, for example as a path, or as the argument of another program. */
export function warnOfChanged(words: readonly string[], host: Pick<CliHost, "error">): void {
  for (const word of takeChanged(words))
    host.error(`Warning: ${escapeControls(bytesAsText(argumentBytes(word)))}: ${notUtf8Text}\n`);
}
