/** What `standby forget` records. If this fails, a forgotten site replaces a primary's store, or the stores of its members differ. */
import { expect, onTestFinished, test } from "vitest";
import { startCluster } from "../../../src/embedded/testing.js";
import { run } from "../../cli/fake-host.js";
import { freePorts } from "../../support/ports.js";
import { lastingSite, replicated, roleOf, server } from "./sites.js";

test("a site that is forgotten by a URL which only the flag names does not stop the primary", async () => {
  const flags = await lastingSite();
  const primary = await server(flags);
  const own = await lastingSite();
  const { listenClientUrls: advertiseClientUrls } = await lastingSite();
  const successor = await server({ ...own, advertiseClientUrls, standbyOf: [primary.endpoint] });
  await replicated(primary.client(), advertiseClientUrls);
  await primary.client().standby.forget([successor.endpoint]);
  await primary.stop();
  await successor.client().standby.promote();
  await successor.client().standby.forget([primary.endpoint]);

  const client = (await server({ ...flags, standbyOf: [successor.endpoint] })).client();
  await expect.poll(async () => (await client.standby.status()).memberRole).toBe("primary");
  await client.kv.put("probe", "");
  expect(await roleOf(client)).toBe("active");
});

test("a site is recorded only while no member is down, because that one may run an earlier release", async () => {
  const cluster = await startCluster();
  onTestFinished(() => cluster.stop());
  const leader = cluster.leader!;
  const follower = cluster.members.find((member) => member !== leader)!;
  /** True if forgetting a new URL changes the store. */
  const records = async (): Promise<boolean> => {
    const hash = async (): Promise<unknown> => {
      const answer = await fetch(`${leader.endpoint}/v3/maintenance/hash`, { method: "POST", body: "{}" });
      return ((await answer.json()) as { hash: number }).hash;
    };
    const before = await hash();
    await leader.client().standby.forget([(await lastingSite()).listenClientUrls]);
    return (await hash()) !== before;
  };
  await expect.poll(records).toBe(true);
  await follower.stop();
  await expect.poll(records).toBe(false);

  const { listenClientUrls: url } = await lastingSite();
  const { error, exitCode } = await forget(url, leader.endpoint);
  expect(error).toContain(`Warning: could not record ${url} as forgotten`);
  expect(error).toContain(follower.name);
  expect(exitCode).toBe(0);
  await follower.start();
  await expect.poll(async () => (await forget(url, leader.endpoint)).error).toBe("");
});

test("a member that is up but does not answer at its client URL may run an earlier release", async () => {
  const [a, b, closed] = (await freePorts(3)).map((port) => `http://127.0.0.1:${port}`);
  const flags = (name: string, url: string) => ({
    ...{ name, initialCluster: `a=${a},b=${b}` },
    ...{ listenPeerUrls: url, initialAdvertisePeerUrls: url },
  });
  const [asked] = await Promise.all([
    server(flags("a", a!)),
    server({ ...flags("b", b!), advertiseClientUrls: closed! }),
  ]);
  const { standby, cluster } = asked.client();
  await expect
    .poll(async () => (await cluster.memberList()).members.flatMap(({ clientURLs }) => clientURLs))
    .toContain(closed);
  const { blockingMembers } = await standby.confirm({ history: "", revision: 0n, left: [closed!] });
  expect(blockingMembers).toEqual(["b"]);
});

function forget(url: string, endpoint: string) {
  return run(["standby", "forget", url, `--endpoints=${endpoint}`], { program: "quorate" });
}
