/** If one of these fails, an operator of the chart needs more commands than the manual says, or loses writes. */
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { connect as connectTls } from "node:tls";
import { beforeEach, expect, test } from "vitest";
import { upgradableCommits } from "../../support/processes/old-release.js";
import { repositoryRoot } from "../../support/processes/server-binary.js";
import { succeed } from "../project.js";
import { chartOf, imageOf, plain, Release } from "./rig/release.js";

let release: Release;
beforeEach(async () => {
  release = await Release.prepare();
});

test("new certificates need no restart, and a new memory limit rolls out", async () => {
  const writer = await release.installAndWrite();
  const issued = await release.issueCertificates();
  for (const [secret, port] of [
    ["server", 2379],
    ["peer", 2380],
  ] as const) {
    const { cert, key } = issued[secret];
    const served = async (): Promise<string> => {
      const socket = connectTls({ host: release.host(0), port, cert, key, rejectUnauthorized: false });
      await once(socket, "secureConnect");
      const { fingerprint } = socket.getPeerCertificate();
      socket.destroy();
      return fingerprint;
    };
    await expect.poll(served).toBe(new X509Certificate(cert).fingerprint);
  }
  await release.upgrade("resources.limits.memory=500Mi");
  await release.expectWhole(writer);
  for (const { metadata } of await release.namespace.pods())
    expect(await release.namespace.run("kubectl", "logs", metadata.name)).toContain('"memory-limit-mib":500');
});

test("zero replicas are a pause", async () => {
  const writer = await release.installAndWrite();
  await release.upgrade("replicas=0");
  await expect.poll(() => release.podStates()).toEqual([]);
  await release.upgrade("replicas=3");
  await release.expectWhole(writer);
});

test.each(upgradableCommits)(
  "the example manifest applies over that of %s, and scales as its head says",
  async (commit) => {
    const example = "examples/kubernetes/quorate.yaml";
    const { repository, tag } = imageOf("current");
    const current = readFileSync(join(repositoryRoot, example), "utf8");
    const writer = release.startWriter(plain);
    for (const [manifest, size] of [
      [await succeed(repositoryRoot, "git", "show", `${commit}:${example}`), 3],
      [current, 3],
      [current.replace("replicas: 3", "replicas: 5").replace('size: "3"', 'size: "5"'), 5],
    ] as const) {
      const withImage = manifest.replace(/image: \S+/, `image: ${repository}:${tag}`);
      await release.namespace.run(
        "kubectl",
        "apply",
        "-f",
        release.namespace.writeFile("quorate.yaml", withImage),
      );
      await release.settled(size, plain);
      expect(await writer.lost()).toEqual([]);
    }
  },
);

test("the API server accepts each optional part that needs no operator [short]", async () => {
  const values = [
    `--values=${import.meta.dirname}/all-values.yaml`,
    "--set=tls.certManager=false,tls.peerSecret=peer,monitoring.serviceMonitor=false,monitoring.alerts=false",
  ];
  const manifest = await release.namespace.run("helm", "template", "shop", chartOf("current"), ...values);
  const file = release.namespace.writeFile("all.yaml", manifest);
  const output = await release.namespace.run(
    "kubectl",
    "create",
    "--dry-run=server",
    "--warnings-as-errors",
    "-f",
    file,
  );
  expect(output).toContain("networkpolicy.networking.k8s.io/shop-quorate created");
});
