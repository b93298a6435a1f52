/** Reads what the product prints, as an operator does who looks for something to type. */
import type { Problem } from "../../../src/diagnosis/cluster-view.js";

export type Step =
  | { readonly kind: "command"; readonly words: readonly string[] }
  | { readonly kind: "restart"; readonly names: readonly string[]; readonly flag: string };

/** A command ends at a quote, a bracket, or the end of its clause. */
const commandPattern = /\b(?:quorate|etcdctl|etcdutl) [a-z].*?(?=['"`()]|[.,;:](?: |$)|$)/g;
const restartPattern =
  /restart ((?:m\d+,? (?:and )?)+)(?:once )?with (--[\w=,:/.-]*\w(?: --[\w=,:/.-]*\w)*)/gi;

/** What `why` advises. A member that it blames may also be repaired, whatever the advice is. */
export function stepsFor({ text, advice }: Pick<Problem, "text" | "advice">): Step[] {
  // Every standby says this, and the operator knows that its primary runs.
  const steps = stepsIn(`${text}. ${advice.replace(/If that cluster is gone.*/, "")}`);
  const blamed = /^m\d+\b/.exec(text)?.[0];
  if (blamed !== undefined) steps.push({ kind: "command", words: ["etcdctl", "member", "repair", blamed] });
  return steps;
}

export function stepsIn(text: string): Step[] {
  return [
    ...[...text.matchAll(commandPattern)].map(
      ([line]): Step => ({ kind: "command", words: line.trim().split(" ") }),
    ),
    ...[...text.matchAll(restartPattern)].map(
      ([, names, flag]): Step => ({ kind: "restart", names: names!.match(/m\d+/g)!, flag: flag! }),
    ),
  ];
}

/** The backups among which a restore asks the operator to choose. */
export function choicesIn(lines: readonly string[]): string[] {
  return lines.flatMap((line) => line.match(/\/backups#[\w-]+/g) ?? []);
}

/** The settings that `member add` and `member replace` print, as flags. */
export function printedFlags(lines: readonly string[]): string[] {
  return [...lines.join("\n").matchAll(/^ETCD_(\w+)="(.*)"$/gm)].map(
    ([, name, value]) => `--${name!.toLowerCase().replaceAll("_", "-")}=${value}`,
  );
}
