/** Parses the YAML of a configuration file. Loaded only if needed: the parser takes 20 ms, and most starts need none. */
import { type ErrorCode, isCollection, LineCounter, type Node, parseDocument, visit } from "yaml";
import { decodeText, hasReplacement } from "../../base/text/given-text.js";
import { ConfigError } from "./config-error.js";
import { ConfigScalar } from "./config-file.js";
import type { Notice } from "./member-settings.js";

export interface ConfigDocument {
  /** Objects and arrays. Each value in them is null or a ConfigScalar. */
  readonly content: unknown;
  readonly notices: readonly Notice[];
}

/** Errors of the parser that etcd's parser ignores, with the warning for each. */
const ignoredErrors: Partial<Readonly<Record<ErrorCode, string>>> = {
  DUPLICATE_KEY: "setting is repeated in the configuration file; the last one counts",
  MULTIPLE_DOCS: "the configuration file has several documents; only the first one is read",
};

/** Errors: ConfigError. */
export function parseConfigYaml(file: Uint8Array): ConfigDocument {
  const { text, isDamaged } = decodeText(file);
  if (text.includes("\0"))
    throw new ConfigError("the file has zero bytes, like UTF-16 without a byte-order mark; save it as UTF-8");
  const lines = new LineCounter();
  const document = parseDocument(text, { merge: true, lineCounter: lines });
  const refuse = (node: Node, reason: string): never => {
    throw new ConfigError(`line ${lines.linePos(node.range![0]).line} ${reason}`);
  };
  const notices = document.errors.map(({ code, message, pos }): Notice => {
    const warning = ignoredErrors[code];
    const { line } = lines.linePos(pos[0]);
    if (warning !== undefined) return { level: "warn", message: warning, fields: { line } };
    // Text that was copied from a web page can have them. Nobody sees the difference.
    const hasHardSpace = text.split("\n")[line - 1]!.includes(":\u00a0");
    // The parser's further lines quote the file, which may have a password there.
    const reason = message.split("\n")[0]!.replace(/:$/, "");
    throw new ConfigError(hasHardSpace ? `line ${line} has a no-break space after the colon` : reason);
  });
  visit(document, {
    Pair: (_, { key }) => {
      // An example is {{ name }} in a template that was not filled in.
      if (isCollection(key)) refuse(key, "has a list or a mapping in place of the name of a setting");
    },
    Scalar: (place, node) => {
      // Comments may have any encoding. In a setting, a lost letter would lead to another path or name.
      if (isDamaged && hasReplacement(node.source ?? ""))
        refuse(node, "is not UTF-8; save the file as UTF-8");
      if (place === "key" || node.value === null) return;
      const isPlain = node.type === "PLAIN" && node.tag === undefined;
      node.value = new ConfigScalar(node.value, node.source ?? "", isPlain);
    },
  });
  try {
    return { content: document.toJS(), notices };
  } catch (error) {
    // An alias has no anchor, or `<<` merges something that is not a mapping.
    throw new ConfigError((error as Error).message);
  }
}
