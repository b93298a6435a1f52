/** Clients that know both sites. If this fails, a switchover or the loss of a site is an outage for them. */
import { status } from "@grpc/grpc-js";
import { expect, test } from "vitest";
import { Mutex, openSession } from "../../../src/client/recipes/index.js";
import {
  HealthCheckRequest,
  HealthCheckResponse,
  HealthCheckResponse_ServingStatus,
} from "../../../src/gen/health.js";
import { startProxy } from "../../client/breaking-proxy.js";
import { noDeadline, openChannel } from "../../support/clients/open-channel.js";
import { RawClient } from "../../support/clients/watch-session.js";
import { run } from "../../support/fakes/fake-host.js";
import { longTest } from "../../support/vitest/long-test.js";
import { DailyWork } from "./daily-work.js";
import { caughtUp, clientOf, startSites, type TwoSites } from "./sites.js";

const orders: readonly (readonly [string, (sites: TwoSites) => readonly string[]])[] = [
  ["the old site", ({ first, standby }) => [first.endpoint, standby.endpoint]],
  ["the new site", ({ first, standby }) => [standby.endpoint, first.endpoint]],
];

test.for(orders)("a client whose list begins with %s works on through a switchover", async ([, listOf]) => {
  const sites = await startSites();
  const work = await DailyWork.begin(clientOf(listOf(sites)));
  await work.goOn();
  await sites.standby.client().standby.promote({ afterLastWrite: true });
  await work.goOn();
  await work.end();
});

longTest("a client that knows one name goes where it leads after a switchover", async () => {
  const { first, standby } = await startSites();
  using name = await startProxy(new URL(first.endpoint).host);
  const work = await DailyWork.begin(clientOf([name.endpoint]));
  await work.goOn();
  name.leadTo(new URL(standby.endpoint).host);
  await standby.client().standby.promote({ afterLastWrite: true });
  await work.goOn();
  await work.end();
});

longTest("a client whose sites change back and forth loses nothing", async () => {
  const { first, standby } = await startSites();
  const work = await DailyWork.begin(clientOf([first.endpoint, standby.endpoint]));
  await standby.client().standby.promote({ afterLastWrite: true });
  await work.goOn();
  await first.client().standby.begin([standby.endpoint]);
  await caughtUp(standby.client(), first.client());
  await first.client().standby.promote({ afterLastWrite: true });
  await work.goOn();
  await work.end();
});

test("a client continues when the primary is gone and its standby was promoted", async () => {
  const { first, standby } = await startSites();
  const client = clientOf([first.endpoint, standby.endpoint]);
  const copy = await client.live("app/");
  const held = await new Mutex(await openSession(client, { ttlSeconds: 10 }), "lock").lock();
  await client.kv.put("app/a", "1");
  await caughtUp(first.client(), standby.client());
  await first.stop();
  const put = client.kv.put("app/b", "2", { timeoutMs: 30_000 });
  await standby.client().standby.promote();
  await put;
  await expect.poll(() => [...copy.keys()].sort()).toEqual(["a", "b"]);
  expect((await client.txn().if(held.isOwner()).commit()).succeeded).toBe(true);
});

test("a member of a standby is healthy for etcdctl, and so is its container", async () => {
  const { standby } = await startSites();
  const { out, exitCode } = await run(["endpoint", "health", `--endpoints=${standby.endpoint}`]);
  expect([out.toString(), exitCode]).toEqual([expect.stringContaining("is healthy"), 0]);
});

test("load balancers find the site that accepts writes, and nobody restarts a member because of its role", async () => {
  const { first, standby } = await startSites();
  const statusOf = async ({ endpoint }: TwoSites["first"]): Promise<readonly unknown[]> => {
    const paths = ["/health", "/readyz", "/livez", "/readyz?exclude=takes_writes"];
    const answers = await Promise.all(paths.map((path) => fetch(`${endpoint}${path}`)));
    const channel = await openChannel(new URL(endpoint).host);
    const request = HealthCheckRequest.encode({ service: "" }).finish();
    const answer = await channel.unary("/grpc.health.v1.Health/Check", request, noDeadline);
    channel.close();
    return [...answers.map(({ status }) => status), HealthCheckResponse.decode(answer).status];
  };
  const { SERVING, NOT_SERVING } = HealthCheckResponse_ServingStatus;
  expect(await statusOf(first)).toEqual([200, 200, 200, 200, SERVING]);
  expect(await statusOf(standby)).toEqual([503, 503, 200, 200, NOT_SERVING]);
  await standby.client().standby.promote({ afterLastWrite: true });
  expect(await statusOf(first)).toEqual([503, 503, 200, 200, NOT_SERVING]);
  expect(await statusOf(standby)).toEqual([200, 200, 200, 200, SERVING]);
});

test("a client that knows only the old site is told the new one", async () => {
  const { first, standby } = await startSites();
  await standby.client().standby.promote({ afterLastWrite: true });
  await expect(first.client().kv.put("k", "")).rejects.toThrow(`has handed over, and takes no writes`);
  await expect(first.client().kv.put("k", "")).rejects.toThrow(standby.endpoint);
});

const rawClientOf = ({ endpoint }: TwoSites["first"]): RawClient => new RawClient(new URL(endpoint).host);

test("a switchover ends the watches at the old primary, which accepts no new ones", async () => {
  const { first, standby } = await startSites();
  const client = rawClientOf(first);
  const open = client.watch();
  open.create("k");
  await open.take();
  await standby.client().standby.promote({ afterLastWrite: true });
  for (const session of [open, client.watch()]) {
    const { code, details } = await session.ended;
    expect([code, details]).toEqual([status.UNAVAILABLE, expect.stringContaining(standby.endpoint)]);
  }
});

test("a standby that is cut off ends the watches that ask for a leader, and keeps the others", async () => {
  const { first, standby } = await startSites();
  const client = rawClientOf(standby);
  const wanting = client.watch({ hasleader: "true" });
  const content = client.watch();
  for (const session of [wanting, content]) {
    session.create("k");
    await session.take();
  }
  await first.stop();
  for (const session of [wanting, client.watch({ hasleader: "true" })]) {
    const { code, details } = await session.ended;
    expect([code, details]).toEqual([status.UNAVAILABLE, "etcdserver: no leader"]);
  }
  content.create("k");
  expect((await content.take()).created).toBe(true);
});

test("before its stream ends, only a watch with progress_notify hears that it is past a compaction, by its own id", async () => {
  const { first, standby } = await startSites();
  const client = rawClientOf(first);
  const session = client.watch();
  for (const progressNotify of [false, true]) {
    session.create("k", { progressNotify });
    await session.take();
  }
  const revision = await client.put("other", "");
  await client.compact(revision);
  await standby.client().standby.promote({ afterLastWrite: true });
  await session.ended;
  expect(session.untaken).toMatchObject([{ watchId: 1n, header: { revision: BigInt(revision) } }]);
});
