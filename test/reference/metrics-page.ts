/** docs/reference/metrics.md, from the metric catalogues of the member and its extensions. */
import { everyMetric } from "../support/fakes/extension-context.js";
import { code, codeList, page, plain, table } from "./markdown.js";

/** A metric is in the first section whose prefix it has. */
const sections = [
  ["quorate_", "Metrics that etcd does not have"],
  ["etcd_server_", "Server"],
  ["etcd_disk_", "Disk"],
  ["etcd_network_", "Network"],
  ["etcd_debugging_", "Debugging"],
  ["etcd_", "Store, snapshots and cluster"],
  ["grpc_", "gRPC"],
  ["", "Process"],
] as const;

function rows(prefix: string): readonly (readonly string[])[] {
  return Object.keys(everyMetric)
    .filter((name) => sections.find(([start]) => name.startsWith(start))![0] === prefix)
    .sort()
    .map((name) => {
      const { kind, labels = [], help } = everyMetric[name]!;
      return [code(name), kind, codeList(labels), plain(help)];
    });
}

export const metricsPage = page(
  "Metrics",
  `A member serves these metrics in Prometheus's text format at \`/metrics\`, on its client URLs and on \`--listen-metrics-urls\`. Names, labels and
buckets are etcd's. A metric with labels may be absent until its first sample.
[Monitoring](../operate/monitoring.md) says which ones to alert on.`,
  ...sections.flatMap(([prefix, title]) => [
    `## ${title}`,
    table(["Metric", "Type", "Labels", "Description"], rows(prefix)),
  ]),
);
