/**
 * Names and keys. The key of a record has the labels of its name from right to left, after a prefix:
 * web.staging.skydns.local has the key /skydns/local/skydns/staging/web. Names have no last dot.
 */
import { nameCharactersMax } from "./service-record.js";

/** A label of a query that stands for any label. The names that it stands for may also be longer. */
const wildcards: ReadonlySet<string> = new Set(["*", "any"]);

/** Returns the key of a name, without a slash at the end. `name` is in lower case. */
export function keyOfName(prefix: string, name: string): string {
  return [prefix, ...name.split(".").reverse()].join("/");
}

/** Returns the name of a key below `prefix`, or undefined if the key cannot be written as a name. */
export function nameOfKey(prefix: string, key: string): string | undefined {
  const name = key
    .slice(prefix.length + 1)
    .replace(/\/$/, "")
    .split("/")
    .reverse()
    .join(".");
  // Registrator's keys contain colons. A backslash would be an escape in some programs.
  const isValid =
    name.length <= nameCharactersMax && /^[!-[\]-~]+$/.test(name) && name.split(".").every(isLabel);
  return isValid ? name : undefined;
}

/** What a query with wildcards asks for. */
interface WildcardSearch {
  /** The key above all keys that can match. */
  readonly above: string;
  /** `key` is below `above`. */
  matches(key: string): boolean;
}

/** Returns undefined if `name` has no wildcard. */
export function wildcardSearch(prefix: string, name: string): WildcardSearch | undefined {
  const parts = keyOfName(prefix, name).split("/");
  const prefixParts = prefix.split("/").length;
  const first = parts.findIndex((part, at) => at >= prefixParts && wildcards.has(part));
  if (first < 0) return undefined;
  const [above, wanted] = [parts.slice(0, first).join("/"), parts.slice(first)];
  return {
    above,
    // Does not split the key: a search looks at many.
    matches: (key) => {
      let start = above.length + 1;
      for (const part of wanted) {
        if (start > key.length) return false;
        const slash = key.indexOf("/", start);
        const end = slash < 0 ? key.length : slash;
        if (!wildcards.has(part) && (end - start !== part.length || !key.startsWith(part, start)))
          return false;
        start = end + 1;
      }
      return true;
    },
  };
}

/** True if `name` is `parent` or a name below it. Letters count the same in both cases. */
export function isWithin(parent: string, name: string): boolean {
  const [above, below] = [parent.toLowerCase(), name.toLowerCase()];
  return below === above || below.endsWith(`.${above}`);
}

function isLabel(label: string): boolean {
  return label.length > 0 && label.length <= 63;
}
