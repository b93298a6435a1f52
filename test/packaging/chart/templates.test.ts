/** What the chart renders. life-cycle.check.ts runs it. */
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { parse, parseAllDocuments } from "yaml";
import { run } from "../../support/made-once.js";
import { repositoryRoot } from "../../support/processes/server-binary.js";
import { condaTool } from "../../support/tools/conda.js";
import { tempPathForTest } from "../../support/vitest/fixtures.js";
import { helmTest, objectsOf, render } from "./render.js";

const everything = "--values=test/packaging/chart/all-values.yaml";

const exampleHead = `# Three members, each on a node of its own: kubectl apply -f quorate.yaml
#
# Put the image into your registry first, and write its name here (docs/start/install.md). Clients in the cluster use
# http://quorate:2379. For five members, change both "size" and "replicas".
# If policies of your own limit who reaches the members, leave out the NetworkPolicy: it admits all clients.
#
# This is what the Helm chart renders with its defaults.
`;

helmTest(
  "the example manifest is the chart with its defaults; run this file with -u to write it",
  async () => {
    const manifest = (await render()).replace(/^(?:# Source: .*)?\n/gm, "").trimEnd();
    await expect(`${exampleHead}${manifest}\n`).toMatchFileSnapshot(
      join(repositoryRoot, "examples/kubernetes/quorate.yaml"),
    );
  },
);

helmTest("members with tls.peerPlaintext listen with and without TLS, or they would not start", async () => {
  expect(await render("--set=tls.peerSecret=peer,tls.peerPlaintext=true")).toContain(
    "--listen-peer-urls=http://0.0.0.0:2380,https://0.0.0.0:2380\n",
  );
});

helmTest("each render is the same, at an upgrade too, and has no hook or script", async () => {
  const first = await render(everything);
  expect(await render(everything, "--is-upgrade")).toBe(first);
  expect(first).not.toMatch(/helm\.sh\/hook|postStart:|initContainers:|exec:/);
});

helmTest("a change of replicas restarts no pod, and one of recipients does", async () => {
  const pod = async (setting: string) =>
    (await objectsOf("StatefulSet", everything, "--set", setting))[0].spec.template;
  const three = await pod("replicas=3");
  expect(await pod("replicas=5")).toEqual(three);
  expect(await pod("backup.recipients={age1other}")).not.toEqual(three);
});

helmTest(
  "only the CronJob gets the private key of the backups, and it does not count as a member",
  async () => {
    expect(JSON.stringify(await objectsOf("StatefulSet", everything))).not.toContain("private-key");
    const pod = (await objectsOf("CronJob", everything))[0].spec.jobTemplate.spec.template;
    expect(JSON.stringify(pod)).toContain("private-key");
    expect(pod.metadata.labels.app).not.toBe("quorate");
  },
);

helmTest("cert-manager fills the mounted Secrets from two CAs", async () => {
  const [set] = await objectsOf("StatefulSet", everything);
  const certificates = await objectsOf("Certificate", everything);
  const issuers = await objectsOf("Issuer", everything);
  const specOf = (secret: string) => certificates.find(({ spec }) => spec.secretName === secret).spec;
  const cas = ["server", "peer"].map((volume) => {
    const { secret } = set.spec.template.spec.volumes.find(({ name }: { name: string }) => name === volume);
    const issuer = issuers.find(({ metadata }) => metadata.name === specOf(secret.secretName).issuerRef.name);
    return specOf(issuer.spec.ca.secretName);
  });
  expect(cas).toMatchObject([
    { isCA: true, commonName: "quorate-client-ca" },
    { isCA: true, commonName: "quorate-peer-ca" },
  ]);
});

helmTest("the alerts are those of the examples, for this release alone", async () => {
  const { rules } = (await objectsOf("PrometheusRule", everything, "--set=fullnameOverride=db"))[0].spec
    .groups[0];
  const [examples] = parse(
    readFileSync(join(repositoryRoot, "examples/monitoring/alerts.yml"), "utf8"),
  ).groups;
  const expr = expect.stringContaining('job="db",namespace="shop"');
  expect(rules).toEqual(examples.rules.map((rule: object) => ({ ...rule, expr })));
});

/** The StatefulSets of the release "shop" of a parent chart with these values. Each key but `global` is an alias of this chart. */
async function asSubcharts(values: object, ...flags: readonly string[]) {
  const parent = await tempPathForTest("parent-chart");
  const aliases = Object.keys(values).filter((key) => key !== "global");
  const dependencies = aliases.map((alias) => ({ name: "quorate", version: "*", alias }));
  const chart = { apiVersion: "v2", name: "parent", version: "1.0.0", dependencies };
  writeFileSync(join(parent, "Chart.yaml"), JSON.stringify(chart));
  writeFileSync(join(parent, "values.yaml"), JSON.stringify(values));
  cpSync(join(repositoryRoot, "packaging/chart"), join(parent, "charts/quorate"), { recursive: true });
  return parseAllDocuments(await run(await condaTool("helm"), ["template", "shop", ".", ...flags], parent))
    .map((document) => document.toJS())
    .filter(({ kind }) => kind === "StatefulSet");
}

const image = { repository: "quorate/etcd", tag: "1" };

helmTest(
  "an alias changes no name, which would abandon the volumes, so a second one needs nameOverride",
  async () => {
    await expect(asSubcharts({ etcd: { image }, events: { image } })).rejects.toThrow("set nameOverride");
    const sets = await asSubcharts({ etcd: { image }, events: { image, nameOverride: "events" } });
    expect(sets.map(({ metadata, spec }) => [metadata.name, spec.selector.matchLabels])).toEqual([
      ["shop-quorate", { app: "shop-quorate" }],
      ["shop-events", { app: "shop-events" }],
    ]);
  },
);

helmTest("global values fill in what a subchart does not set", async () => {
  const sets = await asSubcharts({
    global: {
      imageRegistry: "mirror.example.com",
      imagePullSecrets: ["a", { name: "b" }],
      storageClass: "all",
    },
    etcd: { image },
    events: {
      nameOverride: "events",
      image: { ...image, repository: "own.example.com/etcd", pullSecrets: ["b"] },
      persistence: { storageClass: "own" },
    },
  });
  const settings = sets.map(({ spec: { template, volumeClaimTemplates } }) => [
    template.spec.containers[0].image,
    template.spec.imagePullSecrets,
    volumeClaimTemplates[0].spec.storageClassName,
  ]);
  expect(settings).toEqual([
    ["mirror.example.com/quorate/etcd:1", [{ name: "a" }, { name: "b" }], "all"],
    ["own.example.com/etcd:1", [{ name: "b" }, { name: "a" }], "own"],
  ]);
});

helmTest("global values of another type, as other charts define them, change nothing", async () => {
  const global = { imageRegistry: { url: "a" }, imagePullSecrets: "", storageClass: { name: "b" } };
  expect(await asSubcharts({ global, etcd: { image } })).toEqual(await asSubcharts({ etcd: { image } }));
});

helmTest.each([
  [{ fsGroup: null }, undefined],
  [{ fsGroup: 7 }, 7],
  [{ runAsUser: 65532 }, 65532],
])("on OpenShift, a subchart with %o has the fsGroup %s", async (podSecurityContext, group) => {
  const [set] = await asSubcharts(
    { etcd: { image, podSecurityContext } },
    "--api-versions=security.openshift.io/v1",
  );
  expect(set.spec.template.spec.securityContext.fsGroup).toBe(group);
});

helmTest("a mount at /tmp in the values replaces that of the chart", async () => {
  const manifest = await render('--set-json=extraVolumeMounts=[{"name":"own","mountPath":"/tmp"}]');
  expect(manifest.match(/mountPath: \/tmp/g)).toHaveLength(1);
});

helmTest.each([
  ["image.repository=", "set image.repository"],
  ["replicas=4", "replicas must be odd"],
  ["replicas=1", "could lose its quorum"],
  ["replicas=7", "at most 5"],
  ["replicaCount=3", "replicaCount"],
  ["initialMembers=2", "initialMembers"],
  ["fullnameOverride=a.b", "must start with a letter"],
  ["podLabels.app=mine", "selects the members"],
  ["auth.rootPasswordSecret=root", "open peer port"],
  ["auth.rootPasswordSecret=root,tls.peerSecret=peer,tls.peerPlaintext=true", "open peer port"],
  ["tls.serverSecret=server", "open peer port"],
  ["tls.serverSecret=one,tls.peerSecret=one", "a CA of its own"],
  ["tls.certManager=true,tls.peerSecret=peer", "creates its own Secrets"],
  ["backup.url=/backups", "url"],
  ["backup.url=s3://b,backup.existingClaim=c", "only one of"],
  ["backup.verify.schedule=@daily", "no backups"],
  ["backup.url=s3://b,backup.recipients={AGE-SECRET-KEY-1}", "takes public keys"],
  ["backup.url=s3://b,backup.recipients={age1a},backup.verify.schedule=@daily", "needs a private key"],
])("%s is refused", async (setting, reason) => {
  await expect(render("--set", setting)).rejects.toThrow(new RegExp(`Error: .*${reason}`, "s"));
});

helmTest.each([
  ["1.29.9", undefined],
  ["1.30.2-eks-1", { preStop: { sleep: { seconds: 3 } } }],
])("a pod delays its stop only where the kubelet can sleep: Kubernetes %s", async (version, lifecycle) => {
  const [set] = await objectsOf("StatefulSet", `--kube-version=${version}`);
  expect(set.spec.template.spec.containers[0].lifecycle).toEqual(lifecycle);
});
