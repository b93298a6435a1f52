/**
 * If this fails, a stalled disk freezes a member that could serve. strace lists the system calls of the member's main thread, so
 * those of native modules and of Node.js itself count too.
 */
import { appendFileSync, readdirSync, readFileSync, statSync, utimesSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { connect } from "../../src/client/client.js";
import { TestProcess } from "../support/child-process.js";
import { clientUrl, memberArgs, planCluster, RunningMember, startMember } from "../support/cluster.js";
import { leaveOut } from "../support/leave-out.js";
import { patienceMs } from "../support/patience.js";
import { findProgram, requireOurBinary } from "../support/server-binary.js";

const title =
  "after its start, a member with other voters uses no disk on the event loop, except to read stored values";
/** The one exception: reads of LevelDB's tables and of the files of large blocks. */
const readsStoredValue =
  /^(openat|pread64|mmap|close|\w*stat\w*)\(.*\/store\/[\w-]+\/(\d+\.ldb|blocks\/\d+\.blocks)[">]/;
/** A path as an argument, or that of a descriptor. /proc, /sys and /dev are no disks. */
const namesFile = /["<]\/(?!proc\/|sys\/|dev\/)/;

const strace = findProgram("strace");
if (strace === undefined) leaveOut([title], "strace is not in PATH");
else test(title, () => check(strace));

async function check(tracer: string): Promise<void> {
  const binary = requireOurBinary();
  const plan = await planCluster(3, { withTls: true });
  const at = (name: string): string => join(plan.directory.path, name);
  const [first, second, third] = plan.members;
  const extraArgs = ["--bcrypt-cost=4", "--election-timeout=3000"];
  const features = [
    ...[`--log-outputs=${at("m1.log")}`, "--log-level=debug", "--enable-log-rotation"],
    '--log-rotation-config-json={"maxsize":1,"maxbackups":1,"compress":true}',
    ...[`--audit-log=${at("audit.log")}`, `--backup-dir=${at("backups")}`, "--backup-interval=1s"],
  ];
  // -D: the member is the child. -y: paths of descriptors. -s0: no data.
  const traced = ["-D", "-y", "-s0", "-e", "trace=%file,%desc", "-o", at("trace"), binary.path];
  const args = [...traced, ...memberArgs(binary, first!, plan.members), ...extraArgs, ...features];
  const member = new RunningMember(first!, new TestProcess(tracer, args));
  const members = [member, startMember(binary, second!, { members: plan.members, extraArgs })];
  onTestFinished(async () => {
    await Promise.all(members.map(({ process }) => process.kill()));
    await plan.directory.remove();
  });
  await member.healthy();
  const startBytes = statSync(at("trace")).size;
  // The next line rotates the log.
  appendFileSync(at("m1.log"), Buffer.alloc(1024 * 1024, "\n"));

  // A peer that the member has not met, and renewed certificates.
  members.push(startMember(binary, third!, { members: plan.members, extraArgs }));
  await members[2]!.healthy();
  const { ca, server } = plan.tls!;
  utimesSync(server.cert, new Date(), new Date());
  const tls = {
    caPem: readFileSync(ca),
    certPem: readFileSync(server.cert),
    keyPem: readFileSync(server.key),
  };
  const client = connect({ endpoints: [clientUrl(first!)], tls, timeouts: { callMs: patienceMs } });
  onTestFinished(() => client.close());
  // More than a segment of the write-ahead log, in files of large blocks.
  let revision = 0n;
  for (let count = 0; count < 10; count++) {
    await client.kv.put(`key${count % 3}`, Buffer.alloc(1_000_000, count));
    revision = (await client.kv.put("small", `${count}`)).header!.revision;
  }
  await client.kv.compact(revision, { physical: true });
  await client.maintenance.defragment();
  await client.auth.userAdd("alice", { password: "secret" });
  for (const path of ["/metrics", "/readyz", "/version", "/dashboard/"]) await member.get(path);
  const hasBackup = () =>
    readdirSync(plan.directory.path, { recursive: true }).some((name) => /^backups.*\.db$/.test(`${name}`));
  await expect.poll(hasBackup).toBe(true);

  const calls = readFileSync(at("trace"), "latin1").slice(startBytes).split("\n").slice(1, -1);
  expect(calls.length).toBeGreaterThan(100);
  const onDisk = calls.filter((call) => namesFile.test(call.replace(/AT_FDCWD<[^>]*>/, "")));
  expect(onDisk.filter((call) => !readsStoredValue.test(call))).toEqual([]);
}
