/** If these fail, a machine is told to reboot although that costs the store its quorum, or a member hides why it cannot know. */
import { expect, onTestFinished, test } from "vitest";
import { machinesPrefix } from "../../../src/fleet/rules/quorum.js";
import { planMembers } from "../../advice/members.js";
import { fleetLock } from "../../support/clients/fleet-lock-client.js";
import { run } from "../../support/fakes/fake-host.js";
import { startProxy } from "../proxy/start-proxy.js";

const logins = [
  ...["user add root:r", "user grant-role root root", "user add fleet:f", "role add fleet"],
  ...["role grant-permission fleet readwrite com.coreos.airlock/ --prefix", "user grant-role fleet fleet"],
  "auth enable",
];

/** Three members with logins, of which the third is down. Only the first serves FleetLock. The lock has never been used. */
async function degraded(...commands: readonly string[]) {
  const { all, initial } = await planMembers("new");
  await Promise.all(
    initial.map((member, at) =>
      member.start(
        ...["--bcrypt-cost=4", `--fleetlock-machine-id=host${at}`],
        ...(at === 0 ? ["--fleetlock-user=fleet"] : []),
      ),
    ),
  );
  for (const member of initial) await member.put("value");
  for (const line of [...commands, ...logins]) await all[0].type(line);
  await all[2].stop();
  await expect.poll(() => all[0].type("put key value --user=root:r")).toBe("OK\n");
  const command = async (line: string, endpoint = all[0].url): Promise<string> => {
    const words = [`--endpoints=${endpoint}`, "--user=fleet:f", "reboot", ...line.split(" ")];
    const { out, error } = await run(words, { program: "quorate" });
    return out + error;
  };
  const ask = (id: string) => fleetLock(`${all[0].url}/fleetlock`, "pre-reboot", { id, group: "default" });
  return { all, command, ask };
}

test("with logins, the first requests for a slot protect the quorum, and other machines get theirs", async () => {
  const { all, command, ask } = await degraded();
  expect(await command("lock host1")).toContain("its quorum");
  await expect.poll(() => command("lock host1")).toMatch(/would lose its quorum.*: m2\n/);
  await expect.poll(() => ask("host0")).toMatchObject({ status: 423, value: expect.stringMatching(/: m2$/) });
  const proxy = await startProxy([`--endpoints=${all[0].url}`]);
  onTestFinished(() => proxy.process.kill().then(() => {}));
  expect(await command("lock host1", proxy.endpoint)).toMatch(/would lose its quorum.*: m2\n/);
  expect(await command("lock worker", proxy.endpoint)).toBe("worker may reboot\n");
  await command("unlock worker");
  // Its reboot may be the cure.
  await expect.poll(() => ask("host2")).toMatchObject({ status: 200 });
});

test("members that a limit keeps from recording their machines log that, and no slot is granted", async () => {
  const { all, command, ask } = await degraded(`limit set prefix ${machinesPrefix} --keys 0`);
  const [answer, text] = await Promise.all([ask("host1"), command("lock host1")]);
  expect(answer).toMatchObject({ status: 423, kind: "failed_lock_store_quorum" });
  expect(text).toContain("have not recorded their machines");
  await expect
    .poll(all[1].logged)
    .toMatch(/failed to record the machine of this member.*\n.*limit of 0 keys/);
});
