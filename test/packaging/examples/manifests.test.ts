/** If this fails, a cluster that is started from an example ends in NOSPACE, or bootstraps twice. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parse, parseAllDocuments } from "yaml";

const read = (file: string): string =>
  readFileSync(join(import.meta.dirname, "../../../examples", file), "utf8");

test("each member of the Compose example compacts its history, and manages itself", () => {
  const { services } = parse(read("compose.yaml"), { merge: true });
  const member = {
    environment: { ETCD_AUTO_COMPACTION_RETENTION: "1h", ETCD_INITIAL_CLUSTER_STATE: "auto" },
  };
  expect(services).toMatchObject({ m1: member, m2: member, m3: member });
});

test("the members of the Kubernetes example compact their history", () => {
  const objects = parseAllDocuments(read("kubernetes/quorate.yaml")).map((document) => document.toJS());
  const { containers } = objects.find(({ kind }) => kind === "StatefulSet").spec.template.spec;
  expect(containers[0].command).toContain("--auto-compaction-retention=1h");
});
