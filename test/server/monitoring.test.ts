/** If this fails, the alerts and the dashboard in examples/monitoring are silent, because no member has such a metric. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { everyMetric } from "../support/fakes/extension-context.js";
import { runToEnd } from "../support/processes/child-process.js";
import { findProgram, repositoryRoot } from "../support/processes/server-binary.js";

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

// Debian's package `prometheus` has the program. It also starts a server, so no test installs it.
const promtool = findProgram("promtool");
if (promtool !== undefined) {
  test("Prometheus accepts the scrape file and the rules", async () => {
    const file = join(directory, "prometheus.yml");
    const checked = await runToEnd(promtool, ["check", "config", file]);
    expect(checked.code, checked.stderr + checked.stdout).toBe(0);
  });
}
