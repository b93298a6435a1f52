/** The fencing rule between running sites. If this fails, two sites accept writes, none does, or a stranger can stop a primary. */
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { GrpcCode } from "../../../src/base/grpc-code.js";
import { silentLogger } from "../../../src/base/logger.js";
import type { QuorateClient } from "../../../src/client/index.js";
import { branch, newTimeline } from "../../../src/core/timelines/timelines.js";
import { quietClock } from "../../../src/embedded/quiet-clock.js";
import type { ServerFlags } from "../../../src/embedded/testing.js";
import { embedMember } from "../../../src/server/embed.js";
import { enableRoot } from "../../support/clients/enable-auth.js";
import { run } from "../../support/fakes/fake-host.js";
import { longTest } from "../../support/vitest/long-test.js";
import { cases } from "../../support/vitest/runs.js";
import {
  caughtUp,
  clientOf,
  lastingSite,
  outcomeOfPut,
  replicated,
  roleOf,
  server,
  siteBehindLink,
  splitBrain,
  typed,
} from "./sites.js";

test.for(cases<"a" | "b">(["a"], ["b"]))(
  "the old primary stops when only the link to site %s returns",
  async (name) => {
    const sites = await splitBrain();
    const { a, b } = sites;
    await a.local.kv.put("probe", "");
    sites[name].link.resume();
    await expect.poll(() => outcomeOfPut(a.local)).toMatch(new RegExp(`handed over.*${b.url}`));
    await b.local.kv.put("probe", "");
  },
);

test("an old primary that is revived by force accepts no write, and wins only when an operator resumes it", async () => {
  const { a, b } = await splitBrain();
  await a.site.stop();
  b.link.resume();
  await server({ ...a.flags, forceNewCluster: true });
  expect(await outcomeOfPut(a.local)).not.toBe("accepted");
  await expect.poll(() => roleOf(a.local)).toBe("handed over");

  await a.local.standby.handOver([], { force: true });
  await expect.poll(() => roleOf(b.local)).toBe("handed over");
  await a.local.kv.put("probe", "");
});

test("an old primary learns of a third site from the standby of that one", async () => {
  const { a, b } = await splitBrain();
  await a.site.stop();
  b.link.resume();
  const c = await server({ standbyOf: [b.url] });
  await caughtUp(b.local, c.client());
  await c.client().standby.promote({ afterLastWrite: true });
  await b.local.standby.begin([c.endpoint]);
  await caughtUp(c.client(), b.local);
  await server(a.flags);
  await expect.poll(() => outcomeOfPut(a.local)).toMatch(new RegExp(`handed over.*${c.endpoint}`));
});

test("of two sites that are restored from one snapshot, the one with the flag follows the other", async () => {
  const original = await server();
  await original.client().kv.put("a", "saved");
  await original.client().timelines.check();
  const [a, b] = [await lastingSite(), await lastingSite()];
  const file = join(a.dataDir!, "backup.db");
  await run(["snapshot", "save", file, `--endpoints=${original.endpoint}`]);
  const restored = async (flags: ServerFlags): Promise<QuorateClient> => {
    const dataDir = join(flags.dataDir!, "restored");
    await run(["snapshot", "restore", file, "--data-dir", dataDir], { program: "etcdutl" });
    return (await server({ ...flags, dataDir })).client();
  };
  const primary = await restored(a);
  const standby = await restored({ ...b, standbyOf: [a.listenClientUrls] });
  expect(await outcomeOfPut(standby)).not.toBe("accepted");
  await primary.kv.put("probe", "");
  await caughtUp(primary, standby);
});

const withPasswords = { bcryptCost: 4, standbyUser: "root:pw" };
const asRoot = { auth: { user: "root", password: "pw" } };

test.for(["it", "a third site"])(
  "with passwords, an old primary meets a site that was demoted in favor of %s",
  async (to) => {
    const a = { ...(await lastingSite()), ...withPasswords };
    const old = await server(a);
    await enableRoot(old.client().auth, "pw");
    const b = await server({ standbyOf: [old.endpoint], ...withPasswords });
    await replicated(old.client(asRoot), b.endpoint);
    await old.stop();
    const { standby } = b.client(asRoot);
    await standby.promote();
    // So it tells nothing, and has to be asked.
    await standby.forget([old.endpoint]);
    const successor = to === "it" ? old.endpoint : (await lastingSite()).listenClientUrls;
    await standby.handOver([successor]);
    const client = (await server(a)).client(asRoot);
    await expect
      .poll(() => outcomeOfPut(client))
      .toMatch(to === "it" ? /^accepted$/ : new RegExp(`handed over.*${successor}`));
  },
);

test.for(cases(["primary"], ["standby"]))(
  "an unrelated %s at a known address gets no password",
  async (role) => {
    const [a, b] = [{ ...(await lastingSite()), ...withPasswords }, await lastingSite()];
    const primary = await server(a);
    const gone = await server({ ...b, standbyOf: [primary.endpoint] });
    await replicated(primary.client(), gone.endpoint);
    await gone.stop();
    await primary.stop();

    const atAddress = { listenClientUrls: b.listenClientUrls };
    const first = await server({ ...withPasswords, ...(role === "primary" ? atAddress : {}) });
    const second = await server({
      ...withPasswords,
      standbyOf: [first.endpoint],
      ...(role === "standby" ? atAddress : {}),
    });
    await enableRoot(first.client().auth, "pw");
    await replicated(first.client(asRoot), second.endpoint);
    if (role === "primary") {
      // A resume asks the other sites for news, and whoever sees that answers.
      await first.client(asRoot).standby.handOver([second.endpoint]);
      await first.client(asRoot).standby.handOver([]);
    }
    await (role === "primary" ? second : first).stop();
    const logins = async (): Promise<string[]> => {
      const metrics = await (await fetch(`${b.listenClientUrls}/metrics`)).text();
      return metrics.match(/^grpc_server_started_total.*"Authenticate".*$/gm) ?? [];
    };
    const before = await logins();
    const again = await server(a);
    await expect.poll(() => typed(again, "why")).toContain("an unrelated cluster answers there");
    await again.stop();
    expect(await logins()).toEqual(before);
  },
);

test("a site that was forgotten cannot stop the primary", async () => {
  const { a, b } = await splitBrain();
  expect(await a.local.standby.forget([b.url])).toBeUndefined();
  await a.local.standby.fence({ status: await b.local.standby.status(), endpoints: [b.url], round: 0n });
  expect(await roleOf(a.local)).toBe("active");
});

longTest("a site that was forgotten is not missed, although the flag still names it", async () => {
  const { a, b } = await splitBrain();
  expect(await typed(b, "standby", "forget", a.url)).toContain("Forgot");
  await b.site.stop();
  await server(b.flags);
  // A member that knows a site is "fenced", and later "primary".
  expect((await b.local.standby.status()).memberRole).toBe("standalone");
  await b.local.kv.put("probe", "");
  expect(await typed(b, "why")).toContain("Nothing is wrong");
});

longTest("a flag that was left behind does not join two separated sites again", async () => {
  const { a, b } = await splitBrain();
  await a.local.standby.forget([b.url]);
  await b.local.standby.forget([a.url]);
  // The later promotion would win.
  await a.local.standby.handOver([(await lastingSite()).listenClientUrls]);
  await a.local.standby.handOver([], { force: true });
  const c = await server({ standbyOf: [b.endpoint] });
  await replicated(b.local, c.endpoint);
  await c.stop();
  await b.site.stop();
  a.link.resume();
  await server(b.flags);
  await expect.poll(() => outcomeOfPut(b.local)).toBe("accepted");
  expect(await typed(b, "why")).not.toContain(a.url);
});

test.for([
  ["follows its successor", false, "standby"],
  ["ignores a successor that it forgot", true, "primary"],
] as const)("an old primary with the flag %s", async ([, isForgotten, role]) => {
  const a = await lastingSite();
  const old = await server(a);
  const b = await server({ standbyOf: [old.endpoint] });
  await replicated(old.client(), b.endpoint);
  if (isForgotten) {
    // Only a primary that knows a site asks after its start.
    await replicated(old.client(), (await server({ standbyOf: [old.endpoint] })).endpoint);
    await old.client().standby.forget([b.endpoint]);
  }
  await old.stop();
  await b.client().standby.promote();
  const client = (await server({ ...a, standbyOf: [b.endpoint] })).client();
  const rivals = isForgotten ? [b.endpoint] : [];
  await expect.poll(() => client.standby.status()).toMatchObject({ memberRole: role, rivals });
});

longTest(
  "a second standby that still follows the demoted site reports that, and ages from the demotion",
  async () => {
    const a = await server();
    const [b, c] = [await server({ standbyOf: [a.endpoint] }), await server({ standbyOf: [a.endpoint] })];
    for (const standby of [b, c]) await caughtUp(a.client(), standby.client());
    await b.client().standby.promote({ afterLastWrite: true });
    const promotedMs = Date.now();
    const { standby } = c.client();
    const completeUntilMs = async (): Promise<number> => {
      const { nowMs, ageMs } = await standby.status();
      return Number(nowMs - ageMs);
    };
    await expect.poll(async () => (await standby.status()).timeMs).toBeGreaterThan(promotedMs + 100);
    await expect.poll(completeUntilMs).toBeLessThan(promotedMs + 50);
    expect(await typed(c, "why")).toContain("following a demoted site");

    await standby.begin([b.endpoint]);
    await a.stop();
    await expect.poll(completeUntilMs).toBeGreaterThan(promotedMs + 100);
    expect(await typed(c, "why")).not.toContain("following a demoted site");
  },
);

test("a primary that was frozen for 2 s holds the first write that it reads, before any timer has run", async () => {
  const { dataDir = "", listenClientUrls: endpoint } = await lastingSite();
  let frozenMs = 0;
  const primary = await embedMember(
    { "data-dir": dataDir, "listen-client-urls": endpoint, "advertise-client-urls": "http://127.0.0.1:1" },
    {
      clock: { ...quietClock, monotonicMs: () => quietClock.monotonicMs() + frozenMs },
      ...{ logger: silentLogger, holdsProcess: false, alone: true, guardsMemory: false },
      turned: () => {},
      reach: (connect) => connect,
    },
  );
  onTestFinished(() => primary.abort());
  const a = clientOf([endpoint]);
  const b = await siteBehindLink({ standbyOf: [endpoint] });
  await replicated(a, b.url);
  await b.site.stop();
  frozenMs = 2_001;
  expect(await outcomeOfPut(a)).not.toBe("accepted");
  await expect.poll(() => outcomeOfPut(a)).toBe("accepted");
});

test("only root can tell a primary that it was replaced, and only with a related timeline", async () => {
  const primary = await server({ bcryptCost: 4 });
  const { auth, kv, timelines, standby } = primary.client();
  await kv.put("a", "1");
  await timelines.check();
  const known = await server({ standbyOf: [primary.endpoint] });
  await replicated(primary.client(), known.endpoint);
  await known.stop();
  for (const user of ["root", "other"]) await auth.userAdd(user, { password: "pw" });
  await auth.userGrantRole("root", "root");
  await auth.enable();
  const as = (user: string) => primary.client({ auth: { user, password: "pw" } });
  const own = await standby.status();
  const histories = branch({ timelines: own.histories, revision: 2 }, newTimeline("next"), 1);
  const request = { status: { ...own, histories }, endpoints: [known.endpoint], round: 0n };

  await expect(standby.fence(request)).rejects.toThrow("user name is empty");
  await expect(as("other").standby.fence(request)).rejects.toMatchObject({ code: GrpcCode.PermissionDenied });
  const root = as("root");
  await root.standby.fence({ ...request, status: { ...own, histories: histories.slice(1) } });
  await root.standby.fence({ ...request, endpoints: [] });
  expect(await roleOf(root)).toBe("active");
  await root.standby.fence(request);
  expect(await roleOf(root)).toBe("handed over");
});
