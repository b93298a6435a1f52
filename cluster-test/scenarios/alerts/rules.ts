/**
 * The alerts that people give to Prometheus: those of etcd's mixin, which kube-prometheus has too, and ours. They look at minutes, and
 * here at seconds: all times of a rule are a 40th.
 */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { parse } from "yaml";
import { run } from "../../../test/support/made-once.js";
import { repositoryRoot } from "../../../test/support/processes/server-binary.js";
import { goModuleSources, goTool } from "../../../test/support/tools/go-tools.js";

export interface Alert {
  readonly alert: string;
  readonly expr: string;
  readonly for?: string;
  readonly labels: { readonly severity: string };
}

interface RuleFile {
  readonly groups: readonly { readonly rules: readonly Alert[] }[];
}

/** The shortest look, at 5 minutes, must have one measurement of the links: they come every 5 s (limits.peerProbeMs). */
const faster = 40;
const unitMs: Readonly<Record<string, number>> = { s: 1_000, m: 60_000, h: 3_600_000 };

export async function etcdAlerts(): Promise<readonly Alert[]> {
  const mixin = join(await goModuleSources("go.etcd.io/etcd/v3@v3.7.5"), "contrib/mixin");
  const program = `((import "config.libsonnet") + (import "alerts/alerts.libsonnet")
    + { _config+:: { scrape_interval_seconds: ${faster} } }).prometheusAlerts`;
  return shorter(JSON.parse(await run(await goTool("jsonnet"), ["-J", mixin, "-e", program], mixin)));
}

export async function ownAlerts(job: string): Promise<readonly Alert[]> {
  const text = await readFile(join(repositoryRoot, "examples/monitoring/alerts.yml"), "utf8");
  return shorter(parse(text.replaceAll('job="quorate"', `job="${job}"`)));
}

function shorter({ groups }: RuleFile): readonly Alert[] {
  const time = (text: string): string =>
    text.replaceAll(/(\d+)([smh])/g, (_, count: string, unit: string) => {
      return `${Math.round((Number(count) * unitMs[unit]!) / faster)}ms`;
    });
  return groups
    .flatMap(({ rules }) => rules)
    .map(({ alert, expr, for: lasting = "0s", labels }) => ({
      alert,
      labels: { severity: labels.severity },
      for: time(lasting),
      expr: expr
        .replaceAll(/\[[^\]]+\]/g, time)
        // predict_linear looks ahead for so many seconds.
        .replace(/\], ([\d*]+)\)/, `], $1 / ${faster})`),
    }));
}
