/** A member that was started with `nohup` must outlive its terminal, and no signal may open a debugger. */
import { afterEach, expect, test } from "vitest";
import { postJson } from "../../support/clients/http-post.js";
import { TestProcess } from "../../support/processes/child-process.js";
import { type ClusterPlan, clientUrl, memberArgs, planCluster } from "../../support/processes/cluster.js";
import { requireOurBinary } from "../../support/processes/server-binary.js";

let plan: ClusterPlan;
let member: TestProcess;
afterEach(async () => {
  await member.kill();
  await plan.directory.remove();
});

/** Starts a member by way of a shell, which can ignore a signal as `nohup` does. */
async function start(before: string): Promise<void> {
  plan = await planCluster(1);
  const binary = requireOurBinary();
  const args = [
    "-c",
    `${before} exec "$@"`,
    "sh",
    binary.path,
    ...memberArgs(binary, plan.members[0]!, plan.members),
  ];
  member = new TestProcess("/bin/sh", args);
  await member.stderr.waitFor("a ready member", (line) => line.includes("ready to serve client requests"));
}

const put = () => postJson(`${clientUrl(plan.members[0]!)}/v3/kv/put`, { key: "YQ==", value: "YQ==" });

test("a member that ignores SIGHUP goes on when its terminal closes", async () => {
  await start('trap "" HUP;');
  member.signal("SIGHUP");
  // The signals are handled in their order, so this one ends the member only if the first did not.
  member.signal("SIGTERM");
  expect(await member.exited).toMatchObject({ signal: "SIGTERM" });
  expect(member.stderr.text).not.toContain("hangup");
});

test("a member that does not ignore SIGHUP stops in order, and logs why", async () => {
  await start("");
  member.signal("SIGHUP");
  expect(await member.exited).toMatchObject({ signal: "SIGHUP" });
  expect(member.stderr.text).toContain('"signal":"hangup"');
  expect(member.stderr.text).toContain("closed etcd server");
});

test("SIGUSR1 does not open the debugger of Node.js", async () => {
  await start("");
  member.signal("SIGUSR1");
  await put();
  member.signal("SIGTERM");
  await member.exited;
  expect(member.stderr.text).not.toContain("Debugger");
});
