/** If this fails, an operator who is woken by an alert finds no entry for it in docs/operate/troubleshooting.md. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parse } from "yaml";
import { anchor } from "../reference/markdown.js";
import { repositoryRoot } from "../support/processes/server-binary.js";

interface Rule {
  readonly alert: string;
  readonly annotations: { readonly runbook?: string };
}

const page = "docs/operate/troubleshooting.md";
const read = (path: string): string => readFileSync(join(repositoryRoot, path), "utf8");

/** An entry names its alerts in a line that begins with "Alert", or in the first column of a table of alerts. */
function alertsOf(entry: string): readonly string[] {
  const lists = entry.match(/^Alerts?: [^.]*|^\| `[A-Z]\w+`[^|]*/gm) ?? [];
  return lists.flatMap((list) => list.match(/(?<=`)\w+(?=`)/g) ?? []);
}

test("each alert links to the entry that names it, and the page names no other alert", () => {
  const groups: readonly { rules: readonly Rule[] }[] = parse(read("examples/monitoring/alerts.yml")).groups;
  const linked = groups
    .flatMap(({ rules }) => rules)
    .map((rule) => `${rule.alert} ${rule.annotations.runbook}`);
  const named = read(page)
    .split(/^## /m)
    .flatMap((entry) => alertsOf(entry).map((alert) => `${alert} ${page}#${anchor(entry.split("\n")[0]!)}`));
  expect(linked).not.toEqual([]);
  expect(linked.toSorted()).toEqual(named.toSorted());
});
