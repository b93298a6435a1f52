/** If these fail, a member does not start with the flags that `why` advises, or they change nothing. */
import { randomBytes } from "node:crypto";
import { rename } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { problemText } from "../../src/cli/top/plain-table.js";
import { findingsOf } from "../../src/diagnosis/causes.js";
import type { MemberPace } from "../../src/diagnosis/cluster-view.js";
import { startCluster } from "../../src/embedded/testing.js";
import { writeTlsFiles } from "../support/certificates/certificates.js";
import { advised, type, whyAt } from "../support/manual/advice.js";
import { longTest } from "../support/vitest/long-test.js";
import { cases } from "../support/vitest/runs.js";
import { planMembers } from "./members.js";

async function single(state: "new" | "auto" = "new", ...flags: readonly string[]) {
  const { all, bootstrap, path } = await planMembers(state, 1);
  await bootstrap(...flags);
  return { member: all[0], path };
}

function withValues(flags: readonly string[], ...values: readonly string[]): readonly string[] {
  expect(flags).toHaveLength(values.length);
  return flags.map((flag, at) => `${flag}=${values[at]}`);
}

test("the advice for production ends with its flags", async () => {
  const { member, path } = await single();
  const { ca, server } = await writeTlsFiles(path(""));
  const url = member.url.replace("http", "https");
  const compaction = await advised(member.why, "Set --auto-compaction-retention 1h");
  const backups = await advised(compaction.text, "Set --backup-dir");
  const tls = await advised(compaction.text, "Use https in --listen-client-urls");
  await member.start(
    ...withValues(compaction.flags, "1h"),
    ...withValues(backups.flags, path("backups")),
    ...withValues(tls.flags, url, url, server.cert, server.key),
  );
  await expect.poll(() => whyAt(url, `--cacert=${ca}`)).toMatch(/^A peer port serves without TLS/);
});

test.each(cases([0], [1]))("a peer port that admits clients is closed in way %d", async (way) => {
  const { all, path } = await planMembers("auto", 1);
  const [member] = all;
  const { ca, server, client, stranger } = await writeTlsFiles(path(""));
  const [url, peerUrl] = [member.url, member.peerUrl].map((one) => one.replace("http", "https"));
  const flags = [
    ...[`--listen-client-urls=${url}`, `--listen-peer-urls=${peerUrl}`, `--initial-cluster=m0=${peerUrl}`],
    ...[`--cert-file=${server.cert}`, `--key-file=${server.key}`, `--trusted-ca-file=${ca}`],
    ...[`--peer-cert-file=${server.cert}`, `--peer-key-file=${server.key}`, `--peer-trusted-ca-file=${ca}`],
    ...["--client-cert-auth", "--peer-client-cert-auth"],
  ];
  const login = [`--cacert=${ca}`, `--cert=${client.cert}`, `--key=${client.key}`];
  const why = () => whyAt(url!, ...login);
  await member.start(...flags);
  const [ownCa, allowedCn] = (await advised(why, "Use peer TLS with a --peer-trusted-ca-file")).flags;
  const ownFiles = [`--peer-cert-file=${stranger.server.cert}`, `--peer-key-file=${stranger.server.key}`];
  await member.start(
    ...flags,
    ...(way === 0 ? [`${ownCa}=${stranger.ca}`, ...ownFiles] : [`${allowedCn}=server`]),
  );
  await expect.poll(why).toMatch(/^Auto-compaction is off/);
});

longTest("a store that fills up gets space from a higher quota, and from a compaction", async () => {
  const [quotaBytes, valueBytes] = [400_000, 30_000];
  const { member } = await single("new", `--quota-backend-bytes=${quotaBytes}`);
  const fill = () =>
    member.type(`put large/${randomBytes(4).toString("hex")} ${randomBytes(valueBytes / 2).toString("hex")}`);
  await expect.poll(() => fill().catch(String)).toContain("database space exceeded");
  const full = await advised(member.why, "compact, or raise --quota-backend-bytes");
  const size = await advised(full.text, "What takes the space");
  expect(await type(size.command, member.url)).toContain("large/");
  const sizeInUse = async () =>
    Number(/"DBSizeInUse" : (\d+)/.exec(await member.type("endpoint status -w fields"))![1]);
  // The quota counts a write at once, and the status only after the next flush.
  await expect.poll(sizeInUse).toBeGreaterThan(quotaBytes - valueBytes);
  const usedBytes = await sizeInUse();
  await member.start(...withValues(full.flags, String(2 * usedBytes)));
  await member.put("raised");
  await member.start(`--quota-backend-bytes=${Math.round(usedBytes / 0.9)}`);
  await expect.poll(member.why).toMatch(/% full\n.*quorate size/);
  await member.type("del large/ --prefix");
  await member.type(`compaction ${/"Revision" : (\d+)/.exec(await member.type("get any -w fields"))![1]}`);
  await expect.poll(member.why).toMatch(/^Auto-compaction is off/);
});

test("a store that history has filled accepts writes again, and keeps its last minutes", async () => {
  await using cluster = await startCluster({
    members: 1,
    clock: "virtual",
    flags: { quotaBackendBytes: 400_000 },
  });
  const { endpoint } = cluster.members[0]!;
  const { kv } = cluster.client();
  const put = () => kv.put("key", randomBytes(30_000));
  for (let count = 0; count < 10; count++) await put();
  await cluster.advance({ seconds: 602 });
  const { header } = await put();
  await expect.poll(() => put().catch(String)).toContain("database space exceeded");
  await type((await advised(() => whyAt(endpoint), "If it is history, run")).command, endpoint);
  await expect.poll(() => cluster.advance({ seconds: 1 }).then(put).catch(String)).toHaveProperty("header");
  expect((await kv.get("key", { revision: header!.revision - 1n })).count).toBe(1n);
});

/** The measurements are made up, because a real load would take a core. The advice is typed at a real member. */
test("the advice for a busy member and a slow disk works", async () => {
  const { member, path } = await single();
  const adviceFor = (pace: Partial<MemberPace>, name = "busy/") => {
    const members = [{ id: "1", name: "m0", urls: [member.url], pace: { requestsPerSecond: 10, ...pace } }];
    const callers = [{ kind: "prefix", name, bytes: Buffer.from(name), requestsPerSecond: 10 }];
    return problemText(findingsOf({ members, callers, alarms: [] } as never));
  };
  const limits = {
    "busy/": await advised(adviceFor({ cpuShare: 1 }), "quorate limit set … … --requests N"),
    "-busy/": await advised(adviceFor({ cpuShare: 1 }, "-busy/"), "quorate limit set --requests N -- … …"),
  };
  for (const [prefix, { command }] of Object.entries(limits)) {
    await type(command.with(command.indexOf("N"), "1"), member.url);
    await expect
      .poll(() => member.type(`put -- ${prefix}key value`).catch(String))
      .toContain("the limit of 1 requests");
  }

  const profile = await advised(adviceFor({ cpuShare: 1 }), "(with --enable-pprof)");
  const disk = await advised(
    adviceFor({ syncP99Ms: 500 }),
    "move member/wal there, and name it in --wal-dir",
  );
  await member.stop();
  await rename(join(member.dataDir, "member/wal"), path("log"));
  await member.start(...profile.flags, ...withValues(disk.flags, path("log")));
  await member.serves("old");
  const response = await fetch(`${/go tool pprof (\S+)/.exec(profile.text)![1]}?seconds=1`);
  expect(response.status).toBe(200);
  await response.arrayBuffer();
});
