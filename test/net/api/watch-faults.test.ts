/** Watches while members are killed, paused and restored. If this fails, caches that follow the store miss changes. */
import * as grpc from "@grpc/grpc-js";
import { afterEach, describe, expect, test } from "vitest";
import { recordedAnswer } from "../../../cluster-test/checkers/recorded-answer.js";
import { checkWatches, type RecordedWatch } from "../../../cluster-test/checkers/watch-checker.js";
import { httpGet } from "../../support/clients/http-get.js";
import { postJson } from "../../support/clients/http-post.js";
import { facts, RawClient, type WatchSession } from "../../support/clients/watch-session.js";
import type { RunningMember } from "../../support/processes/cluster.js";
import { ProcessCluster } from "../../support/processes/process-cluster.js";
import { requireOurBinary } from "../../support/processes/server-binary.js";
import { savesSnapshotAfter } from "../../support/processes/server-log.js";

/** Entries that the leader keeps when it cuts its log (--snapshot-catchup-entries). */
const keptEntries = 5;

let cluster: ProcessCluster | undefined;
const clients: RawClient[] = [];

afterEach(async () => {
  for (const client of clients.splice(0)) client.close();
  await cluster?.destroy();
  cluster = undefined;
});

async function start(count: number, extraArgs: readonly string[]): Promise<readonly RunningMember[]> {
  const binary = requireOurBinary();
  cluster = await ProcessCluster.start(binary, { count, extraArgs });
  return cluster.members;
}

function clientOf(member: RunningMember): RawClient {
  const client = new RawClient(member.endpoint);
  clients.push(client);
  return client;
}

async function isLeader(member: RunningMember): Promise<boolean> {
  const { body } = await httpGet(member.url("/metrics"));
  return /^etcd_server_is_leader 1$/m.test(body);
}

async function leaderOf(members: readonly RunningMember[]): Promise<RunningMember> {
  for (;;) for (const member of members) if (await isLeader(member)) return member;
}

/** Watches all keys of the test. The returned function resolves with the recorded answers, up to a put of "end". */
async function watchAll(client: RawClient, startRevision = 0): Promise<() => Promise<RecordedWatch>> {
  const session = client.watch();
  session.create("k", { rangeEnd: "l", startRevision: BigInt(startRevision), prevKv: true });
  const first = recordedAnswer(await session.take());
  return async () => {
    const answers = [first];
    while (!answers.at(-1)!.events.some(({ pair }) => pair.value === "end")) {
      answers.push(recordedAnswer(await session.take()));
    }
    session.close();
    const completeTo = answers.at(-1)!.revision;
    const name = `watch at ${client.endpoint}`;
    return {
      name,
      key: "k",
      rangeEnd: "l",
      startRevision,
      prevKv: true,
      noPut: false,
      noDelete: false,
      answers,
      completeTo,
    };
  };
}

/** Expects that the watches got the same events as a later watch of the whole history, on the member of `reader`. */
async function expectComplete(watches: readonly RecordedWatch[], reader: RawClient): Promise<void> {
  const history = await (await watchAll(reader, 1))();
  const events = history.answers.flatMap((answer) => answer.events);
  expect(events.length).toBeGreaterThan(50);
  expect(checkWatches([...watches, history], { events, compactedRevision: 0 })).toEqual([]);
}

/** Repeats a put until a member has acknowledged it. */
async function putSurely(client: RawClient, key: string, value: string): Promise<void> {
  for (;;) {
    try {
      await client.put(key, value);
      return;
    } catch {
      // The put may have been applied. A second one is harmless, because watches must report both.
    }
  }
}

interface Status {
  readonly header: { readonly member_id: string };
  readonly raftIndex: string;
}

async function statusOf(member: RunningMember): Promise<Status> {
  return (await postJson(member.url("/v3/maintenance/status"), {})).body as Status;
}

/**
 * Pauses a follower until it needs a snapshot, and returns the revision of the last put that it missed. The leader keeps the log for
 * a follower that is active, so the first put comes when the leader has given it up.
 */
async function pauseUntilCut(
  follower: RunningMember,
  leader: RunningMember,
  writer: RawClient,
): Promise<number> {
  const id = BigInt((await statusOf(follower)).header.member_id).toString(16);
  follower.process.signal("SIGSTOP");
  const metrics = async (): Promise<string> => (await httpGet(leader.url("/metrics"))).body;
  await expect.poll(metrics).toMatch(new RegExp(`^etcd_network_active_peers\\{.*Remote="${id}"\\} 0$`, "m"));
  const firstMissed = Number((await statusOf(leader)).raftIndex) + 1;
  const isCut = savesSnapshotAfter(firstMissed + keptEntries);
  let revision = 0;
  for (let n = 0; !leader.process.stderr.lines.some(isCut); n++)
    revision = await writer.put(`k${n % 5}`, `${n}`);
  return revision;
}

describe("watches", () => {
  test("continue after the death of the leader, without a gap", async () => {
    const members = await start(3, ["--election-timeout", "500", "--heartbeat-interval", "50"]);
    const leader = await leaderOf(members);
    const [one, other] = members.filter((member) => member !== leader).map(clientOf);
    const watches = [await watchAll(one!), await watchAll(other!)];
    for (let n = 0; n < 100; n++) {
      if (n === 50) await leader.process.kill();
      await putSurely(n % 2 === 0 ? one! : other!, `k${n % 5}`, `${n}`);
    }
    await putSurely(one!, "k", "end");
    const recorded = [await watches[0]!(), await watches[1]!()];
    await expectComplete(recorded, other!);
  });

  // Known bug (watches): Watches lost when a follower was restored from a snapshot.
  test("at a follower restored from a snapshot get the missed events, or end because these are compacted", async () => {
    const flags = ["--snapshot-count", "60", "--snapshot-catchup-entries", `${keptEntries}`];
    const members = await start(3, flags);
    const leader = await leaderOf(members);
    const follower = members.find((member) => member !== leader)!;
    const writer = clientOf(leader);
    const watcher = clientOf(follower);
    await writer.put("k", "0");
    await watcher.revision();
    const finish = await watchAll(watcher);
    const compacted = watcher.watch();
    const future = watcher.watch();
    future.create("k", { rangeEnd: "l", startRevision: 10_000n });
    await future.take();
    await pauseUntilCut(follower, leader, writer);
    follower.process.signal("SIGCONT");
    await follower.process.stderr.waitFor("a snapshot", (line) => line.includes('"applied snapshot"'));
    await writer.put("k", "end");
    await expectComplete([await finish()], writer);
    // This time the history is compacted before the follower has received it.
    compacted.create("k", { rangeEnd: "l" });
    await compacted.take();
    const last = await pauseUntilCut(follower, leader, writer);
    await writer.compact(last);
    follower.process.signal("SIGCONT");
    const ended = await takeCanceled(compacted);
    expect(facts(ended)).toMatchObject({ watchId: 0n, compactRevision: BigInt(last) });
    expect(future.untaken).toEqual([]);
  });

  test("with hasleader end when there is no leader, and the others continue", async () => {
    const members = await start(3, ["--election-timeout", "500", "--heartbeat-interval", "50"]);
    const [survivor, ...dead] = members;
    const client = clientOf(survivor!);
    const wanting = client.watch({ hasleader: "true" });
    const content = client.watch();
    for (const session of [wanting, content]) {
      session.create("k");
      await session.take();
    }
    await Promise.all(dead.map((member) => member.process.kill()));
    const { code, details } = await wanting.ended;
    expect([code, details]).toEqual([grpc.status.UNAVAILABLE, "etcdserver: no leader"]);
    content.create("k");
    expect((await content.take()).created).toBe(true);
    const refused = await client.watch({ hasleader: "true" }).ended;
    expect([refused.code, refused.details]).toEqual([grpc.status.UNAVAILABLE, "etcdserver: no leader"]);
  });

  test("with progress_notify get notifications at intervals while their keys do not change", async () => {
    const [member] = await start(1, ["--watch-progress-notify-interval", "300ms"]);
    const client = clientOf(member!);
    const session = client.watch();
    session.create("idle", { progressNotify: true });
    session.create("idle");
    await session.takeMany(2);
    const revision = await client.put("other", "v");
    const notices = await session.takeMany(3);
    expect(notices.map((answer) => [answer.watchId, answer.events.length])).toEqual([
      [0n, 0],
      [0n, 0],
      [0n, 0],
    ]);
    expect(notices.at(-1)!.header!.revision).toBe(BigInt(revision));
    await client.put("idle", "v");
    const events: string[] = [];
    while (events.length < 2)
      for (const { kv } of (await session.take()).events) events.push(`${kv!.modRevision}`);
    expect(events).toEqual([`${revision + 1}`, `${revision + 1}`]);
    const { body } = await httpGet(member!.url("/metrics"));
    const metric = (name: string) => new RegExp(`^etcd_debugging_mvcc_${name} (.*)$`, "m").exec(body)?.[1];
    expect(["watcher_total", "watch_stream_total", "slow_watcher_total", "events_total"].map(metric)).toEqual(
      ["2", "1", "0", "2"],
    );
  });
});

async function takeCanceled(session: WatchSession) {
  for (;;) {
    const answer = await session.take();
    if (answer.canceled) return answer;
  }
}
