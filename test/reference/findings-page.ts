/** docs/reference/findings.md, from the table of codes. */
import { problemCodes } from "../../src/diagnosis/problem-codes.js";
import { code, fenced, page, table } from "./markdown.js";

export const findingsPage = page(
  "Findings of quorate why",
  `\`quorate why -w json\` prints the lists \`problems\` and \`advice\`, the most urgent first. [Troubleshooting](../operate/troubleshooting.md) has the remedies.`,
  table(
    ["Field", "Content"],
    [
      ["`code`", "One of the codes below. A later release may add more."],
      [
        "`severity`",
        "`critical`: requests fail, or data are at risk. `warning`: the cluster serves, but needs attention. `info`: advice.",
      ],
      [
        "`members`",
        "The names of the members that the finding is about. It is empty for the cluster as a whole.",
      ],
      ["`text`, `advice`", "What is wrong, and what to do. These sentences may change with any release."],
      [
        "`related`",
        "Only in `problems`: the other problems with the same cause, each with the fields above. The finding's severity and members include theirs.",
      ],
    ],
  ),
  `One cause gives one finding: a stopped member is \`member_down\`, with \`low_tolerance\` among its related problems. So look for a code in both lists:`,
  fenced(`quorate why -w json | jq -r '.problems[] | ., .related[] | .code'`, "sh"),
  "## Codes",
  table(
    ["Code", "Severity", "Meaning"],
    Object.entries(problemCodes).map(([name, row]) => [code(name), ...row]),
  ),
);
