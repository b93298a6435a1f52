/** The texts and tables of the comparison. */
import { alignedLines } from "../../../src/cli/printers/rows.js";
import { controls, type Difference, type Outcome, type Run } from "./judge.js";

const detailCharsMax = 160;

export function describeDifference({ client, subject, control, detail }: Difference): string {
  return `${client}, ${subject}, worse than ${control}: ${detail.replace(/\s+/g, " ").slice(0, detailCharsMax)}`;
}

/** For each cluster: the failed calls and the losses of all its clients. */
export function totalsOf(run: Run): readonly string[] {
  return [run.ours, ...controls.map((control) => run.controls.get(control))].map((outcomes) => {
    if (outcomes === undefined) return "not needed";
    const sum = (count: (outcome: Outcome) => number): number =>
      [...outcomes.values()].reduce((total, outcome) => total + count(outcome), 0);
    return `${sum((one) => one.failures.length)} of ${sum((one) => one.calls)} / ${sum((one) => one.losses.size)}`;
  });
}

/** A row for each client: its failed calls and its losses in each cluster. */
export function clientTable({ ours, controls: theirs }: Run): readonly string[] {
  const cell = ({ failures, losses }: Outcome): string => [failures.length, ...losses.keys()].join(", ");
  const rows = [...ours.keys()].map((client) => [
    client,
    ...[ours, ...theirs.values()].map((outcomes) => cell(outcomes.get(client)!)),
  ]);
  return alignedLines({ header: ["failed calls, losses", "quorate", ...theirs.keys()], rows });
}
