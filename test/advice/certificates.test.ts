/** The advice for certificates that end, at a member that runs on the files of `quorate setup`. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { daysAgo } from "../cli/setup/files.js";
import { advised, whyAt } from "../support/manual/advice.js";
import { readVariables, SetupCluster, untilReady } from "../support/processes/setup-cluster.js";

test("the command that why names renews the certificates of a running member, and those of root", async () => {
  await using cluster = await daysAgo(354.75, () => SetupCluster.write({ addresses: ["127.0.0.1"] }));
  await untilReady(cluster.startMember(cluster.hosts[0]!));
  const { ca, cert, key } = cluster.root;
  const why = () => whyAt(cluster.endpoints[0]!, `--cacert=${ca}`, `--cert=${cert}`, `--key=${key}`);
  const { text, command } = await advised(why, "copy the files that it names: quorate setup renew");
  expect(text).toMatch(/peer\.crt of .* expires in 10 days/);
  expect(text).toMatch(/the user root at .* expires in 10 days/);
  await cluster.setup(...command.slice(2));
  await expect.poll(why).not.toMatch(/expire/);
});

test("a running member reports a peer that would refuse its next connection, until the peer's bundle is repaired", async () => {
  await using cluster = await SetupCluster.start({ addresses: ["127.0.0.1", "127.0.0.1"] });
  const [first, second] = cluster.hosts.map((host) => cluster.folderOf(host));
  const bundle = join(second!, "peer-ca.crt");
  const right = readFileSync(bundle);
  const { ETCD_LISTEN_METRICS_URLS: urls } = readVariables(join(first!, "settings.env"));
  const metrics = async () => (await fetch(`http://127.0.0.1:${urls!.split(":").at(-1)}/metrics`)).text();
  writeFileSync(bundle, readFileSync(cluster.root.ca));
  await expect.poll(metrics).toMatch(/^quorate_certificate_problems\{file=".*peer\.crt",peer=".+"\} 1$/m);
  writeFileSync(bundle, right);
  await expect.poll(metrics).not.toMatch(/^quorate_certificate_problems\{/m);
});
