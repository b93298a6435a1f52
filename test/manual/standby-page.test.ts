/**
 * Types the commands of the standby's pages in docs/recover at two sites, as an operator does on the worst day. If this fails, a page is wrong
 * that is read when nobody has time.
 */
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { afterAll, beforeAll, expect, test } from "vitest";
import { connect, type QuorateClient } from "../../src/client/index.js";
import {
  commandsOf,
  type PageCommand,
  startsMember,
  withOurProgram,
} from "../support/manual/page-commands.js";
import { patienceMs } from "../support/patience.js";
import { runToEnd, TestProcess } from "../support/processes/child-process.js";
import { clientEndpoint, type MemberPlan, planCluster, startMember } from "../support/processes/cluster.js";
import { requireOurBinary } from "../support/processes/server-binary.js";
import { forAllTests } from "../support/vitest/fixtures.js";

const repeatPauseMs = 300;
/** Of the page: the primary, its standby, and the copy for a drill. */
const addresses = ["10.0.0.1:23", "10.1.0.1:23", "127.0.0.1:33"] as const;

let first: QuorateClient;
let second: QuorateClient;
const running = new Map<MemberPlan, TestProcess>();

const plan = forAllTests(() => planCluster(3), Symbol.asyncDispose);
beforeAll(() => {
  const [a, b] = plan.members.map((member) => connect({ endpoints: [clientEndpoint(member)] }));
  [first, second] = [a!, b!];
});
afterAll(async () => {
  await Promise.all([first.close(), second.close()]);
  await Promise.all([...running.values()].map((process) => process.kill()));
});

/** The command with the programs, addresses and directories of this test. */
function adapted({ text }: PageCommand): string {
  let here = withOurProgram(text);
  for (const [at, address] of addresses.entries()) {
    const member = plan.members[at]!;
    here = here
      .replaceAll(`${address}79`, clientEndpoint(member))
      .replaceAll(`${address}80`, `127.0.0.1:${member.peerPort}`);
  }
  return here
    .replaceAll("/var/lib/quorate", plan.members[1]!.dataDir)
    .replaceAll("/tmp/drill", join(plan.directory.path, "drill"));
}

/** Types all commands of a section, each until it works: the page says when that is. */
async function type(heading: string, page = "failover"): Promise<string> {
  let output = "";
  for (const command of commandsOf(`recover/${page}.md`, heading)) {
    const text = adapted(command);
    if (startsMember(command)) {
      running.set(
        plan.members[command.machine === undefined ? 2 : 1]!,
        new TestProcess("bash", ["-c", `exec ${text}`]),
      );
      continue;
    }
    const untilMs = Date.now() + patienceMs;
    while (true) {
      const { code, stdout, stderr } = await runToEnd("bash", ["-c", text]);
      output += stdout;
      if (code === 0) break;
      if (Date.now() > untilMs) throw new Error(`${command.text}\n${stdout}${stderr}`);
      await delay(repeatPauseMs);
    }
  }
  return output;
}

/** Resolves when it knows its role: a cluster that accepts no writes is not healthy. */
async function startFirst(role: string): Promise<void> {
  const [member] = plan.members;
  const { process } = startMember(requireOurBinary(), member!, {
    members: [member!],
    extraArgs: [],
  });
  running.set(member!, process);
  await expect.poll(async () => (await first.standby.status()).role).toBe(role);
}

async function valueAt(client: QuorateClient, key: string): Promise<string | undefined> {
  const { kvs } = await client.kv.get(key, { serializable: true });
  return kvs[0]?.value.toString();
}

test("the page starts a standby, runs a drill, and brings both sites through a failover and a split brain", async () => {
  await startFirst("active");
  await first.kv.put("a", "1");
  await type("Start a standby", "standby");
  expect(await type("Writes that must survive", "standby")).toContain(
    "the standby has revision".toUpperCase(),
  );
  expect(await valueAt(second, "payment/17")).toBe("done");
  expect(await type("Drill")).toContain("promoted");
  await running.get(plan.members[2]!)!.kill();
  await rm(join(plan.directory.path, "drill"), { recursive: true });
  expect((await second.standby.status()).role).toBe("standby");

  await running.get(plan.members[0]!)!.kill();
  expect(await type("Failover")).toContain("promoted");
  await second.kv.put("a", "2");
  await startFirst("handed over");
  expect(await type("Failback")).toContain("promoted");
  expect(await valueAt(first, "a")).toBe("2");
  await first.kv.put("a", "3");

  // The second site is the standby again, and is promoted by mistake.
  await expect.poll(() => valueAt(second, "a")).toBe("3");
  await second.standby.promote();
  await expect.poll(async () => (await first.standby.status()).role).toBe("handed over");
  await second.kv.put("a", "of the second site");
  await type("Split brain");
  await expect.poll(() => valueAt(first, "a")).toBe("of the second site");
});
