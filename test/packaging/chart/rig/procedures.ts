/** Reads the blocks of the manual and of the chart's README that the checks type. test/manual/typed-blocks.test.ts reads them too. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { repositoryRoot } from "../../../support/processes/server-binary.js";

/** Each pattern finds one block, and has the words that a check edits or relies on. */
export const procedures = {
  upgrade: /rollout status .*\n.*helm upgrade .* --values values\.yaml/,
  resize: /--set replicas=3 &&\n.*member scale 3/,
  "grow the volumes": /persistence\.size=16Gi/,
  "add peer TLS": /tls\.peerSecret=peer,tls\.peerPlaintext=true/,
  "load a snapshot": /< backup\.db/,
  "save a snapshot": /port-forward .*\n.*snapshot save backup\.db/,
} as const;

export type Procedure = keyof typeof procedures;

/** Throws an Error unless exactly one block is that procedure. */
export function commandsFor(procedure: Procedure): string {
  const pages = ["docs/operate/kubernetes.md", "packaging/chart/README.md"]
    .map((path) => readFileSync(join(repositoryRoot, path), "utf8"))
    .join("");
  const blocks = pages.match(/(?<=```sh\n)[^`]*/g)!.filter((block) => procedures[procedure].test(block));
  expect(blocks, procedure).toHaveLength(1);
  return blocks[0]!;
}
