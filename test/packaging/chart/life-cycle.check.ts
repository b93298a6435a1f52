/** If one of these fails, an operator of the chart needs more commands than the manual says, or loses writes. */
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { connect as connectTls } from "node:tls";
import { expect, test } from "vitest";
import { forEachTest } from "../../support/vitest/fixtures.js";
import { chartOf, Release } from "./rig/release.js";

const release = forEachTest(() => Release.prepare());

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
