/** The log of a busy etcd cluster is short. If this fails, a member can join only a cluster that nobody writes to. */
import { rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { describe, expect, test } from "vitest";
import type { QuorateClient } from "../../../src/client/index.js";
import { run } from "../../support/made-once.js";
import { patienceMs } from "../../support/patience.js";
import { advertisedPeerUrl, type MemberPlan, type RunningMember } from "../../support/processes/cluster.js";
import { lateElectionFlags, shortLogFlags } from "../../support/processes/etcd-flags.js";
import {
  addLearner,
  eventually,
  lead,
  peerHash,
  prepareMixed,
  promoteLearner,
  startMixed,
} from "../../support/processes/mixed-cluster.js";
import type { ProcessCluster } from "../../support/processes/process-cluster.js";
import { findProgram, requireOurBinary, type ServerBinary } from "../../support/processes/server-binary.js";
import { type EtcdRelease, etcdOf, etcdReleases, goTool } from "../../support/tools/go-tools.js";
import { leaveOut } from "../../support/vitest/leave-out.js";
import { cases, isLongRun } from "../../support/vitest/runs.js";
import { within } from "../../support/within.js";

const titleOf = (release: string): string =>
  `a learner that needs a snapshot of etcd ${release} has its content and goes on from it`;
const bumpedTitle = "so has one whose cluster was restored with a higher revision";

async function binaryOf(release: EtcdRelease): Promise<ServerBinary> {
  const etcd = await etcdOf(release);
  if ("missing" in etcd) throw new Error(etcd.missing);
  return etcd;
}

/** Writes to the only member, lets a learner join it, and compares. */
async function expectEqualLearner(cluster: ProcessCluster): Promise<void> {
  const [old, learner] = cluster.plans;
  const client = cluster.clientOf(old!);
  const write = async (count: number): Promise<number> => {
    for (let at = 0; at < count; at++) await client.kv.put(`key ${at % 7}`, `value ${at}`);
    return Number((await client.kv.get("key 0")).header!.revision);
  };
  const expectEqualHash = (revision: number) =>
    eventually("equal hash", async () =>
      expect(await peerHash(learner!, revision)).toEqual(await peerHash(old!, revision)),
    );
  await client.leases.grant(600, { id: 5n });
  await write(300);
  const running = await addLearner(cluster, requireOurBinary(), learner!, old!);
  await appliesSnapshot(running);
  const revision = await write(10);
  await expectEqualHash(revision);
  await client.kv.compact(revision, { physical: true });
  await expectEqualHash(await write(1));
}

/** The data of the stopped member are replaced by those that an operator of etcd restores from them. */
async function restoreAsOperator(cluster: ProcessCluster): Promise<void> {
  const [member] = cluster.plans;
  const { name, dataDir } = member!;
  await cluster.running.get(member!)!.stop();
  const peer = advertisedPeerUrl(member!);
  const place = [
    "--name",
    name,
    "--initial-cluster",
    `${name}=${peer}`,
    "--initial-advertise-peer-urls",
    peer,
  ];
  const bump = ["--bump-revision=1000", "--mark-compacted", "--skip-hash-check"];
  const restored = ["--data-dir", `${dataDir}.restored`, ...place, ...bump];
  await run(
    await goTool("etcdutl"),
    ["snapshot", "restore", join(dataDir, "member/snap/db"), ...restored],
    ".",
  );
  await rm(dataDir, { recursive: true });
  await rename(`${dataDir}.restored`, dataDir);
}

/** A leader keeps the log for a member that has answered within the last second. */
const forgottenAfterMs = 3_000;
const outTitleOf = (release: string): string =>
  `an etcd ${release} that was away gets a snapshot from our leader, and starts and changes users with it`;

const firstLeaders = ["etcd", "ours"] as const;
const lateTitleOf = (release: string, first: string): string =>
  `an etcd ${release} that comes late to a new cluster starts again with our snapshot, if ${first} led first`;

/** The writes begin when the leader has forgotten the member. So they cut its log several times, however slow the machine is. */
async function writeUntilCut(client: QuorateClient): Promise<void> {
  await pause(forgottenAfterMs);
  for (let at = 0; at < 600; at++) await client.kv.put(`key ${at % 150}`, `${at}`);
}

async function appliesSnapshot({ process: { stderr } }: RunningMember): Promise<void> {
  const applied = stderr.waitFor("a snapshot", (line) => line.includes("applied snapshot"));
  await within(patienceMs, "a snapshot", applied).catch((error: unknown) => {
    throw new Error(`no snapshot was applied:\n${stderr.tail(40)}`, { cause: error });
  });
}

/** Until all members were heard, the cluster has version 3.0 if an etcd led first, and otherwise none. */
async function expectLateStart(
  release: EtcdRelease,
  first: (typeof firstLeaders)[number],
  cluster: ProcessCluster,
): Promise<void> {
  const members = cluster.plans;
  const [theirs, ours, late] = members as [MemberPlan, MemberPlan, MemberPlan];
  const [etcd, flags] = [await binaryOf(release), shortLogFlags(release)];
  const waits = (who: typeof first) => (who === first ? [] : lateElectionFlags);
  const initialMembers = [
    cluster.startMember(etcd, theirs, members, [...flags, ...waits("etcd")]),
    cluster.startMember(requireOurBinary(), ours, members, [...shortLogFlags("3.7"), ...waits("ours")]),
  ];
  await Promise.all(initialMembers.map((member) => member.healthy()));
  if (first === "etcd")
    await eventually("a version", async () =>
      expect((await initialMembers[1]!.get("/version")).body).not.toContain("not_decided"),
    );
  const client = cluster.clientOf(ours);
  await lead(ours, [client, cluster.clientOf(theirs)]);
  await writeUntilCut(client);
  const joined = cluster.startMember(etcd, late, members, flags);
  await appliesSnapshot(joined);
  await joined.healthy();
  await joined.stop();
  const again = cluster.startMember(etcd, late, members, flags);
  await again.healthy();
  await eventually("the version of its release", async () =>
    expect((await again.get("/version")).body).toContain(`"etcdcluster":"${release}.0"`),
  );
  const revision = Number((await client.kv.put("a", "")).header!.revision);
  expect(await peerHash(late, revision)).toEqual(await peerHash(ours, revision));
}

/** One etcd is away while ours leads and the log is cut. */
async function expectEqualAfterAbsence(release: EtcdRelease, cluster: ProcessCluster): Promise<void> {
  const [old, away, ours] = cluster.plans;
  const clients = cluster.plans.map((member) => cluster.clientOf(member));
  const client = clients[0]!;
  const [etcd, flags] = [await binaryOf(release), shortLogFlags(release)];
  const restart = () =>
    cluster.startMember(etcd, away!, cluster.plans, ["--initial-cluster-state=existing", ...flags]);
  const expectEqualHashes = async () => {
    const { header } = await client.kv.put("a", "");
    const hashes = cluster.plans.map((member) => peerHash(member, Number(header!.revision)));
    const [first, ...others] = await Promise.all(hashes);
    for (const other of others) expect(other).toEqual(first);
  };
  const joined = await addLearner(cluster, requireOurBinary(), ours!, old!, shortLogFlags("3.7"));
  await promoteLearner(client);
  await joined.healthy();
  await lead(ours!, clients);
  await cluster.running.get(away!)!.process.kill();
  await writeUntilCut(client);
  const back = restart();
  await appliesSnapshot(back);
  await back.healthy();
  await client.auth.userAdd("first", { password: "word" });
  await expectEqualHashes();
  // It must also accept its own files.
  await back.stop();
  await restart().healthy();
  await client.auth.userAdd("second", { password: "word" });
  await expectEqualHashes();
  cluster.expectAllRun();
}

const releases = Object.keys(etcdReleases) as EtcdRelease[];
// Together, the short forms have each release and each first leader.
const absences = cases<EtcdRelease>(["3.6"], ["3.5", "3.7"]);
const lateStarts = isLongRun
  ? releases.flatMap((release) => firstLeaders.map((first) => [release, first] as const))
  : ([
      ["3.5", "etcd"],
      ["3.7", "ours"],
    ] as const);

describe.concurrent("a snapshot from our leader", () => {
  if (findProgram("go") === undefined) {
    const titles = [
      ...absences.map(outTitleOf),
      ...lateStarts.map(([release, first]) => lateTitleOf(release, first)),
    ];
    leaveOut(titles, "go is not in PATH");
    return;
  }
  for (const release of absences)
    test(outTitleOf(release), async () => {
      const cluster = await startMixed(await binaryOf(release), 2, 3, shortLogFlags(release));
      await expectEqualAfterAbsence(release, cluster).finally(() => cluster.destroy());
    });
  for (const [release, first] of lateStarts)
    test(lateTitleOf(release, first), async () => {
      const cluster = await prepareMixed(3);
      await expectLateStart(release, first, cluster).finally(() => cluster.destroy());
    });
});

describe.concurrent("a snapshot from an etcd leader", () => {
  if (findProgram("go") === undefined) {
    leaveOut([...releases.map(titleOf), bumpedTitle], "go is not in PATH");
    return;
  }
  for (const release of releases) {
    test(titleOf(release), async () => {
      const cluster = await startMixed(await binaryOf(release), 1, 2, shortLogFlags(release));
      await expectEqualLearner(cluster).finally(() => cluster.destroy());
    });
  }

  test(bumpedTitle, async () => {
    const [etcd, flags] = [await binaryOf("3.7"), shortLogFlags("3.7")];
    await using cluster = await startMixed(etcd, 1, 2, flags);
    const [member] = cluster.plans;
    await cluster.clientOf(member!).kv.put("before", "");
    await restoreAsOperator(cluster);
    await cluster.startMember(etcd, member!, [member!], flags).healthy();
    await expectEqualLearner(cluster);
  });
});
