/** What the tools that deploy and watch etcd expect of a member. If these fail, a pod never starts, loses its data, or alerts for ever. */
import { join } from "node:path";
import { afterEach, describe, expect, test } from "vitest";
import { connect } from "../../src/client/index.js";
import { run } from "../support/fakes/fake-host.js";
import {
  advertisedPeerUrl,
  type ClusterPlan,
  planCluster,
  type RunningMember,
  startMember,
} from "../support/processes/cluster.js";
import { requireOurBinary } from "../support/processes/server-binary.js";

let plan: ClusterPlan;
let started: RunningMember[] = [];

afterEach(async () => {
  await Promise.all(started.map(({ process }) => process.kill()));
  started = [];
  await plan.directory.remove();
});

function start(at: number, ...extraArgs: readonly string[]): RunningMember {
  const member = startMember(requireOurBinary(), plan.members[at]!, { members: plan.members, extraArgs });
  started.push(member);
  return member;
}

async function startAll(count: number, ...extraArgs: readonly string[]): Promise<readonly RunningMember[]> {
  plan = await planCluster(count);
  const members = plan.members.map((_member, at) => start(at, ...extraArgs));
  await Promise.all(members.map((member) => member.healthy()));
  return members;
}

/** Returns the id of the removed member, as in metrics. */
async function remove({ plan: { name } }: RunningMember, through: RunningMember): Promise<string> {
  await using client = connect({ endpoints: [through.endpoint] });
  const { ID } = (await client.cluster.memberList()).members.find((member) => member.name === name)!;
  await client.cluster.memberRemove(ID);
  return ID.toString(16);
}

const lenient = "--strict-reconfig-check=false";

/** At each restart, the script of Bitnami's image reads the log up to one of these texts. After any but the first, it deletes the data. */
describe("the log of a restarted member says", () => {
  const established = "established TCP streaming connection with remote peer";
  const removed = "the member has been permanently removed from the cluster";
  const otherMember = "ignored streaming request; ID mismatch";
  const otherCluster = '"error":"cluster ID mismatch"';
  const fatal = '"level":"fatal"';
  const logs = ({ process }: RunningMember, text: string) =>
    process.stderr.waitFor(text, (line) => line.includes(text));
  const reasonsToDelete = ({ process }: RunningMember) =>
    [removed, otherMember, otherCluster, fatal].filter((text) => process.stderr.text.includes(text));

  test("that it has reached a peer, and nothing else, also when a member of another cluster calls", async () => {
    const [, second] = await startAll(2);
    await second!.stop();
    const restarted = start(1);
    await logs(restarted, established);
    // It dials its peers before its own peer port is open.
    await logs(restarted, "ready to serve client requests");
    const headers = { "X-Etcd-Cluster-ID": "bad", "X-Server-From": "1", "X-Server-Version": "3.7.1" };
    const answer = await fetch(`${advertisedPeerUrl(restarted.plan)}/raft/stream/message/1`, { headers });
    expect(await answer.text()).toContain("cluster ID mismatch");
    await logs(restarted, "request cluster ID mismatch");
    expect(reasonsToDelete(restarted)).toEqual([]);
  });

  test("that it was removed", async () => {
    const [first, , third] = await startAll(3, lenient);
    await third!.stop();
    await remove(third!, first!);
    await logs(start(2), removed);
  });

  test("that its data belongs to another cluster", async () => {
    plan = await planCluster(2);
    start(0, "--initial-cluster-token=new");
    const refused = start(1, "--initial-cluster-token=old");
    await logs(refused, otherCluster);
    // Hydra warns its user after this line.
    const line = /"level":"error".*"msg":"request sent was ignored due to cluster ID mismatch"/;
    await refused.process.stderr.waitFor("etcd's error", (text) => line.test(text));
  });

  test("that its peers take it for another member", async () => {
    const [first, second, third] = await startAll(3);
    await Promise.all([second!.stop(), third!.stop()]);
    const moved = start(2, `--listen-peer-urls=${advertisedPeerUrl(second!.plan)}`);
    await logs(moved, otherMember);
    expect(reasonsToDelete(first!)).toEqual([]);
  });

  test("that it cannot start", async () => {
    await startAll(1);
    await logs(start(0), fatal);
  });
});

test("the series of a member go with it", async () => {
  const [first, , third] = await startAll(3, lenient);
  const peerSeries = async () =>
    (await first!.get("/metrics")).body.match(/^etcd_network_.*(Remote|To|From)=.*/gm)!;
  await expect
    .poll(async () => (await peerSeries()).filter((line) => /active_peers.* 1$/.test(line)))
    .toHaveLength(2);
  const id = await remove(third!, first!);
  await third!.process.exited;
  expect((await peerSeries()).filter((line) => line.includes(id))).toEqual([]);
  expect((await peerSeries()).filter((line) => line.includes("active_peers"))).toHaveLength(1);
});

test("the first serializable read after the crash of a single member has the last acknowledged write", async () => {
  let [member] = await startAll(1);
  const post = (path: string, body: object) =>
    fetch(member!.url(`/v3/kv/${path}`), { method: "POST", body: JSON.stringify(body) });
  for (const value of ["MQ==", "Mg==", "Mw=="]) {
    // Values of some size make the replay last.
    await Promise.all(
      Array.from({ length: 50 }, () => post("put", { key: "Yg==", value: "AAAA".repeat(4_000) })),
    );
    expect((await post("put", { key: "YQ==", value })).status).toBe(200);
    await member!.process.kill();
    member = start(0);
    let answer: Response | undefined;
    // Without a pause, to come before the first election.
    while (answer === undefined && member.process.running)
      answer = await post("range", { key: "YQ==", serializable: true }).catch(() => undefined);
    expect(await answer!.json()).toMatchObject({ kvs: [{ value }] });
  }
});

test("a restore from member/snap/db says what to do instead", async () => {
  const [member] = await startAll(1);
  await member!.stop();
  const { dataDir } = member!.plan;
  const file = join(dataDir, "member/snap/db");
  for (const command of [
    ["restore", file, "--skip-hash-check", `--data-dir=${dataDir}.new`],
    ["status", file],
  ]) {
    const { exitCode, error } = await run(["snapshot", ...command], { program: "etcdutl" });
    expect([exitCode, error]).toEqual([
      1,
      expect.stringContaining(`--data-dir ${dataDir} --force-new-cluster`),
    ]);
  }
});
