/** If this fails, the alerts and the dashboard in examples/monitoring are silent, because no member has such a metric. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { everyMetric } from "../support/fakes/extension-context.js";
import { runToEnd } from "../support/processes/child-process.js";
import { findProgram, repositoryRoot } from "../support/processes/server-binary.js";
import { unpackedPackages } from "../support/tools/debian.js";
import { isLeftOut } from "../support/vitest/leave-out.js";

const directory = join(repositoryRoot, "examples/monitoring");

describe.each(["alerts.yml", "dashboard.json"])("%s", (file) => {
  const text = readFileSync(join(directory, file), "utf8");
  const named = text.match(/\b(?:airlock|etcd|grpc_server|process|os|quorate)_[a-z_]+\b/g) ?? [];
  const series = [...new Set(named)].sort();

  test("names only metrics that members serve, in the right form", () => {
    expect(series.length).toBeGreaterThan(5);
    for (const name of series) {
      const metric = name.replace(/_bucket$/, "");
      const spec = everyMetric[metric]!;
      expect(spec, name).toBeDefined();
      expect(spec.kind === "histogram", name).toBe(name.endsWith("_bucket"));
      expect(spec.help, name).not.toMatch(/^Always/);
    }
  });
});

const hasTool = ["promtool", "apt-get"].some((name) => findProgram(name) !== undefined);

async function promtool(): Promise<string> {
  // From Debian 13 on, the program has a package of its own.
  const packages = ["?or(?exact-name(prometheus),?exact-name(promtool))"];
  return findProgram("promtool") ?? join(await unpackedPackages("promtool", packages), "usr/bin/promtool");
}

test.skipIf(isLeftOut(hasTool ? undefined : "neither promtool nor apt-get is in PATH")).each([
  ["check", "config", "prometheus.yml"],
  ["test", "rules", "alerts.test.yml"],
])("promtool %s %s %s", async (command, kind, file) => {
  const checked = await runToEnd(await promtool(), [command, kind, join(directory, file)]);
  expect(checked.code, checked.stderr + checked.stdout).toBe(0);
});
