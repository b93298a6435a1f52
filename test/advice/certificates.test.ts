/** The advice for certificates that end, at a member that runs on the files of `quorate setup`. */
import { expect, test } from "vitest";
import { daysAgo } from "../cli/setup/files.js";
import { advised, whyAt } from "../support/manual/advice.js";
import { SetupCluster, untilReady } from "../support/processes/setup-cluster.js";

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
