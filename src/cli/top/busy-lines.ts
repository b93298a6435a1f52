/** The busiest prefixes and users, side by side if the window is wide enough. */

import { printableName } from "../../base/go/format.js";
import type { BusyName } from "../../client/index.js";
import { rateText } from "./columns.js";
import type { Line, Part } from "./lines.js";

const halfWidthMin = 30;
const rateWidth = 9;

interface BusyLists {
  readonly prefixes: readonly BusyName[];
  readonly users: readonly BusyName[];
}

export function busyLines({ prefixes, users }: BusyLists, width: number): readonly Line[] {
  const [left, right] = [listOf("busy prefixes", prefixes), listOf("busy users", users)];
  const half = Math.floor(width / 2);
  if (left.length === 0 || right.length === 0 || half < halfWidthMin)
    return [...left, ...right].map((part) => [part]);
  return Array.from({ length: Math.max(left.length, right.length) }, (_, at): Line => {
    const [text, ...styles] = left[at] ?? [""];
    const cell = [...text].slice(0, half - 2).join("");
    return [[cell + " ".repeat(half - [...cell].length), ...styles], right[at] ?? ""];
  });
}

function listOf(title: string, names: readonly BusyName[]): readonly Exclude<Part, string>[] {
  if (names.length === 0) return [];
  return [
    [`${"req/s".padStart(rateWidth)}  ${title}`, "bold"],
    ...names.map(
      ({ name, requestsPerSecond }) =>
        [`${rateText(requestsPerSecond).padStart(rateWidth)}  ${printableName(name)}`] as const,
    ),
  ];
}
