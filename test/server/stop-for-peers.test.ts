/** A member that stops finishes what it does for other members. If this fails, a rolling restart fails writes of their clients. */
import { expect, onTestFinished, test, vi } from "vitest";
import type { MemberId } from "../../src/base/brand.js";
import { connect } from "../../src/client/index.js";
import { startCluster, type TestMember } from "../../src/embedded/testing.js";
import type { PeerLink } from "../../src/net/peer/peer-link.js";
import { serverOf, takeOverHealth } from "../net/api/routing/degrade.js";
import { postJson } from "../support/clients/http-post.js";

const idOf = (member: TestMember): MemberId => serverOf(member).member.memberId;

/** The clock stands still, so no member changes its health or its routes by itself. Without admission control, each write leaves at once. */
async function start() {
  const cluster = await startCluster({ clock: "virtual", flags: { featureGates: "AdmissionControl=false" } });
  onTestFinished(() => cluster.stop());
  const leader = cluster.leader!;
  const [first, second] = cluster.members.filter((member) => member !== leader) as [TestMember, TestMember];
  return { leader, first, second };
}

/** Begins a put at `at` in each turn of the event loop, from before the stop of `stopping` until its end. Returns the errors. */
async function errorsOfPuts(at: TestMember, stopping: TestMember): Promise<readonly string[]> {
  await using client = connect({
    endpoints: [at.endpoint],
    learnEndpoints: false,
    timeouts: { callMs: 20_000 },
  });
  await client.kv.put("key", "");
  const puts: Promise<string[]>[] = [];
  let next: NodeJS.Immediate;
  const put = (): void => {
    puts.push(
      client.kv.put("key", "").then(
        () => [],
        (error) => [String(error)],
      ),
    );
    next = setImmediate(put);
  };
  put();
  await puts[0];
  // `TestMember.stop` would wait for the puts to end, in order to move the clock.
  await serverOf(stopping)
    .stop()
    .finally(() => clearImmediate(next));
  const errors = (await Promise.all(puts)).flat();
  if (errors.length === 0) expect((await client.kv.get("key")).kvs[0]!.version).toBe(BigInt(1 + puts.length));
  return [...new Set(errors)];
}

test.each(["leader", "second"] as const)(
  "it answers the calls that were forwarded to it: %s",
  async (role) => {
    const members = await start();
    takeOverHealth(serverOf(members.first))("lagging", [serverOf(members[role])]);
    expect(await errorsOfPuts(members.first, members[role])).toEqual([]);
  },
);

test("it passes on the writes that it relays", async () => {
  const { leader, first, second } = await start();
  const { peers } = serverOf(first).member.parts;
  await expect.poll(() => peers.relaysTo(idOf(leader))).toEqual([idOf(second)]);
  const { links } = peers as unknown as { links: Map<MemberId, PeerLink<never>> };
  links.get(idOf(leader))!.routed.route.follow(idOf(second));
  await expect.poll(() => peers.carriesEntries(idOf(leader))).toBe(true);
  expect(peers.about(idOf(leader)).relay).toBe(idOf(second));
  expect(await errorsOfPuts(first, second)).toEqual([]);
});

test("it answers a forwarded call of several steps", async () => {
  const { first, second } = await start();
  await using client = connect({ endpoints: [first.endpoint], learnEndpoints: false });
  const lease = await client.leases.grant(60);
  takeOverHealth(serverOf(first))("lagging", [serverOf(second)]);
  const proposed = vi.spyOn(serverOf(second).member.requests, "propose");
  const stopped = new Promise((resolve) => {
    proposed.mockImplementationOnce((...request) => {
      resolve(serverOf(second).stop());
      return serverOf(second).member.requests.propose(...request);
    });
  });
  const { status } = await postJson(`${first.endpoint}/v3/lock/lock`, {
    name: btoa("lock"),
    lease: String(lease.id),
  });
  expect(status).toBe(200);
  await stopped;
});
