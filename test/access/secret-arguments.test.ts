/** If this fails, each user of a host can read a password or a token in the process list, or in a member's log. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import type { CommandSpec } from "../../src/cli/command.js";
import { rootCommand } from "../../src/cli/commands/index.js";
import { shownCommand } from "../../src/cli/find-command.js";
import { gateway, grpcProxy } from "../../src/extensions/proxy/flags.js";
import { extensions } from "../../src/server/extensions.js";
import { FlagTable } from "../../src/server/flags/flag-table.js";
import { loadConfig } from "../../src/server/flags/load-config.js";
import { httpGet } from "../support/clients/http-get.js";
import { TestProcess } from "../support/processes/child-process.js";
import { planCluster, startMember } from "../support/processes/cluster.js";
import { repositoryRoot, requireOurBinary } from "../support/processes/server-binary.js";

async function everyCommand(spec: CommandSpec): Promise<readonly CommandSpec[]> {
  const below = (spec.children ?? []).map(async (child) => everyCommand(await child.load()));
  return [spec, ...(await Promise.all(below)).flat()];
}

const programs = ["quorate", "etcdctl", "etcdutl"] as const;
const commands = (await Promise.all(programs.map((name) => everyCommand(rootCommand(name))))).flat();
const suspect =
  /passw|passphrase|token|secret|credential|log-?in|bearer|(?:api|access|private).key|shell command/i;

test("each flag that speaks of a secret is marked as one, or takes only a path or a name", () => {
  const flags = [
    ...commands.flatMap(({ flags = [], sharedFlags = [] }) => [...flags, ...sharedFlags]),
    ...gateway.flags,
    ...grpcProxy.flags,
    ...new FlagTable(extensions).flags,
  ];
  const unmarked = flags
    .filter(({ kind, isSecret }) => ["string", "strings"].includes(kind) && isSecret !== true)
    .filter(({ name, help }) => suspect.test(`${name} ${help}`))
    .filter(({ name, help }) => !name.endsWith("-file") && !/^file /i.test(help));
  const paths = ["auth-token", "discovery-key", "key", "restore-request-dir"];
  const names = ["discovery-token", "initial-cluster-token", "ssh-user"];
  expect(new Set(unmarked.map(({ name }) => name))).toEqual(new Set([...paths, ...names]));
});

test("each command that takes a secret, a value or another command line marks it", () => {
  const takers = commands.filter(({ use }) => suspect.test(use) || /<value>|exec-command/.test(use));
  expect(takers).not.toEqual([]);
  expect(takers.filter((spec) => spec.secretArgumentsFrom === undefined).map(({ use }) => use)).toEqual([]);
});

test.each([
  ["--auth-jwt-token s3cret get key --prefix", "--auth-jwt-token * get key --prefix"],
  ["-w json us ad bob:s3cret", "-w json us ad *"],
  ["user append bob:s3cret", "user * *"],
  ["put --lease 1 db/password s3cret", "put --lease 1 db/password *"],
  ["lock name -- etcdctl user add bob:s3cret", "lock name -- * * * *"],
  ["audit --user=root:s3cret", "audit --user=*"],
])("the command %j is shown as %j", async (line, expected) => {
  const shown = await shownCommand(rootCommand("quorate"), line.split(" "));
  expect(shown.join(" ").replaceAll("(not shown)", "*")).toBe(expected);
});

const url = "http://ann:s3cret@127.0.0.1:2379";

test.each([
  { args: [`--advertise-client-urls=${url}`], environment: {} },
  { args: [], environment: { ETCD_ADVERTISE_CLIENT_URLS: url } },
])("a member refuses a URL with credentials, and does not repeat them: %j", async (sources) => {
  const result = JSON.stringify(await loadConfig({ ...sources, defaultHost: undefined, extensions }));
  expect(result).toContain("remove the credentials");
  expect(result).not.toContain("s3cret");
});

test("a member's secret is not in its title, its log or its debug pages, nor is a command's in its title", async () => {
  const { members, directory } = await planCluster(1);
  onTestFinished(() => directory.remove());
  const extraArgs = ["--enable-pprof", "--discovery-user", "ann:s3cret", "--discovery-password=s3cret"];
  const member = startMember(requireOurBinary(), members[0]!, { members, extraArgs });
  onTestFinished(async () => void (await member.process.kill()));
  await member.ready();
  const titleOf = ({ pid }: TestProcess): string => readFileSync(`/proc/${pid}/cmdline`, "utf8");
  const pages = ["/debug/vars", "/debug/pprof/cmdline"].map((path) => httpGet(member.url(path)));
  const bodies = (await Promise.all(pages)).map(({ body }) => body);
  for (const text of [titleOf(member.process), member.process.stderr.text, ...bodies]) {
    expect(text).toContain("--discovery-password=(not shown)");
    expect(text).not.toContain("s3cret");
  }

  // A stopped member keeps the command waiting.
  member.process.signal("SIGSTOP");
  const args = ["--endpoints", member.endpoint, "--command-timeout=1h", "user", "add"];
  const command = new TestProcess(join(repositoryRoot, "bin/etcdctl"), [...args, "bob:s3cret"]);
  onTestFinished(async () => void (await command.kill()));
  await expect.poll(() => titleOf(command)).toMatch(/^etcdctl/);
  expect(titleOf(command).replaceAll("\0", "")).toBe(`etcdctl ${args.join(" ")} (not shown)`);
});
