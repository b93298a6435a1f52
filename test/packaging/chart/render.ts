/** Renders the chart with Helm. */
import { test } from "vitest";
import { parseAllDocuments } from "yaml";
import { run } from "../../support/made-once.js";
import { findProgram, repositoryRoot } from "../../support/processes/server-binary.js";
import { condaTool } from "../../support/tools/conda.js";
import { isLeftOut } from "../../support/vitest/leave-out.js";

const hasHelm = ["helm", "micromamba"].some((name) => findProgram(name) !== undefined);
export const helmTest: ReturnType<typeof test.skipIf> = test.skipIf(
  isLeftOut(hasHelm ? undefined : "neither helm nor micromamba is in PATH"),
);

export async function render(...flags: readonly string[]): Promise<string> {
  const image = "--set=image.repository=registry.example.com/quorate/etcd";
  const command = ["template", "quorate", "packaging/chart", "--namespace=shop", image, ...flags];
  return run(await condaTool("helm"), command, repositoryRoot);
}

export async function objectsOf(kind: string, ...flags: readonly string[]) {
  return parseAllDocuments(await render(...flags))
    .map((document) => document.toJS())
    .filter((object) => object.kind === kind);
}
