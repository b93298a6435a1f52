/** A member that answers its clients, and not the others. If this fails, its writes time out while `why` says that nothing is wrong. */
import { rmSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { Links } from "../../cluster-test/faults/network/links.js";
import { run } from "../support/fakes/fake-host.js";
import { type ClusterPlan, clientUrl, planCluster, startMember } from "../support/processes/cluster.js";
import { requireOurBinary } from "../support/processes/server-binary.js";
import { longTest } from "../support/vitest/long-test.js";

const binary = requireOurBinary();

function start(plan: ClusterPlan, at: number, extraArgs: readonly string[] = []) {
  const member = startMember(binary, plan.members[at]!, { members: plan.members, extraArgs });
  onTestFinished(async () => void (await member.process.kill()));
  return member;
}

/** What `why` says at each member. */
async function why({ members, tls }: ClusterPlan): Promise<readonly string[]> {
  const files = tls ? [`--cacert=${tls.ca}`, `--cert=${tls.client.cert}`, `--key=${tls.client.key}`] : [];
  const outcomes = members.map((member) =>
    run(["why", `--endpoints=${clientUrl(member)}`, ...files], { program: "quorate" }),
  );
  return (await Promise.all(outcomes)).map(({ out, error }) => `${out}${error}`);
}

const everywhere = (...texts: readonly string[]) =>
  [0, 1, 2].map(() => expect.stringMatching(new RegExp(texts.join("[^]*"))));

test("a member with a certificate of another CA is named at each member, with the reason that both ends know", async () => {
  const plan = await planCluster(3, { withTls: true });
  onTestFinished(() => plan.directory.remove());
  const [, , third] = [0, 1, 2].map((at) => start(plan, at));
  // Each knows where the others are. Clients and members have the same CA.
  await expect.poll(() => why(plan)).toEqual(everywhere("The peer port of m1, m2, m3 admits clients"));
  await third!.stop();
  const { ca, server } = plan.tls!.stranger;
  start(plan, 2, [
    ...["--peer-cert-file", server.cert, "--peer-key-file", server.key],
    ...["--peer-trusted-ca-file", ca],
  ]);
  const texts = [
    "m3 does not reach the leader",
    "From m3 to m.: .*certificate",
    "From m. to m3: .*certificate",
  ];
  await expect.poll(() => why(plan)).toEqual(everywhere(...texts, "No further member may fail"));
});

longTest(
  "a member that was started with an empty directory, as a cluster of its own, is known as a stranger",
  async () => {
    const plan = await planCluster(3);
    onTestFinished(() => plan.directory.remove());
    const [first] = [0, 1, 2].map((at) => start(plan, at));
    await expect.poll(() => why(plan)).toEqual(everywhere("Nothing is wrong"));
    await first!.stop();
    rmSync(first!.plan.dataDir, { recursive: true });
    start({ ...plan, members: [first!.plan] }, 0);
    const texts = [
      "The data of m1 belong to another cluster",
      "may be the only copy",
      "No further member may fail",
    ];
    const [other] = everywhere(...texts);
    const [wiped] = everywhere("The only voter here is m1", "as a member of another cluster");
    await expect.poll(() => why(plan)).toEqual([wiped, other, other]);
  },
);

if (process.platform === "linux")
  longTest(
    "a member is named whose packets are lost in one direction, and not any more when they arrive",
    async () => {
      const plan = await planCluster(3, { withTls: false, behindRelays: true });
      onTestFinished(() => plan.directory.remove());
      const pids = new Map<unknown, number>();
      const links = await Links.openShared(plan.members, (member) => pids.get(member));
      onTestFinished(() => links.close());
      const members = [0, 1, 2].map((at) => start(plan, at));
      for (const member of members) pids.set(member.plan, member.process.pid);
      await expect.poll(() => why(plan)).toEqual(everywhere("Nothing is wrong"));
      const heal = links.cut([
        [2, 0],
        [2, 1],
      ]);
      const texts = ["m3 does not reach the leader", "From m. to m3: ", "No further member may fail"];
      await expect.poll(() => why(plan)).toEqual(everywhere(...texts));
      heal();
      await expect.poll(() => why(plan)).toEqual(everywhere("Nothing is wrong"));
    },
  );
