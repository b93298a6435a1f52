/** What the chart renders. life-cycle.check.ts runs it. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parse, parseAllDocuments } from "yaml";
import { isLeftOut } from "../support/leave-out.js";
import { run } from "../support/made-once.js";
import { findProgram, repositoryRoot } from "../support/server-binary.js";
import { condaTool } from "../tools/conda.js";

const hasHelm = ["helm", "micromamba"].some((name) => findProgram(name) !== undefined);
const helmTest = test.skipIf(isLeftOut(hasHelm ? undefined : "neither helm nor micromamba is in PATH"));

async function render(...flags: readonly string[]): Promise<string> {
  const image = "--set=image.repository=registry.example.com/quorate/etcd";
  const command = ["template", "quorate", "packaging/chart", "--namespace=shop", image, ...flags];
  return run(await condaTool("helm"), command, repositoryRoot);
}

async function objectsOf(kind: string, ...flags: readonly string[]) {
  return parseAllDocuments(await render(...flags))
    .map((document) => document.toJS())
    .filter((object) => object.kind === kind);
}

const everything = "--values=test/chart/all-values.yaml";

const exampleHead = `# Three members, each on a node of its own: kubectl apply -f quorate.yaml
#
# Put the image into your registry first, and write its name here (docs/operate/containers.md). Clients in the cluster use
# http://quorate:2379. For five members, change both "size" and "replicas".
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

helmTest("each render is the same, at an upgrade too, and has no hook or script", async () => {
  const first = await render(everything);
  expect(await render(everything, "--is-upgrade")).toBe(first);
  expect(first).not.toMatch(/helm\.sh\/hook|lifecycle:|initContainers:|exec:/);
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
