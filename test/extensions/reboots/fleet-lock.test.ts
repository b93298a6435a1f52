/** FleetLock on real members, as machines, people and scripts use it. */
import { setTimeout } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { connect, type QuorateClient } from "../../../src/client/index.js";
import { machinesPrefix } from "../../../src/fleet/rules/quorum.js";
import { airlockKey, locksmithKey } from "../../../src/fleet/rules/semaphore.js";
import { airlockStep } from "../../support/clients/airlock-steps.js";
import {
  type FleetLockAnswer,
  type FleetLockCall,
  fleetLock,
} from "../../support/clients/fleet-lock-client.js";
import { httpGet } from "../../support/clients/http-get.js";
import { openPost } from "../../support/clients/http-post.js";
import { run } from "../../support/fakes/fake-host.js";
import { freePorts } from "../../support/network/ports.js";
import { planCluster, type RunningMember, startMember } from "../../support/processes/cluster.js";
import { requireOurBinary } from "../../support/processes/server-binary.js";
import { forAllTests } from "../../support/vitest/fixtures.js";

let members: readonly RunningMember[];
let client: QuorateClient;
let ownUrl: string;

const plan = forAllTests(() => planCluster(3), Symbol.asyncDispose);
beforeAll(async () => {
  const [ownPort] = await freePorts(1);
  ownUrl = `http://127.0.0.1:${ownPort}`;
  members = plan.members.map((member, at) => {
    const own = at === 0 ? [`--listen-fleetlock-urls=${ownUrl}`, "--fleetlock-user=fleet"] : [];
    const shared = [
      "--fleetlock-groups=workers=2,idle=4",
      `--fleetlock-machine-id=host${at}`,
      "--bcrypt-cost=4",
    ];
    return startMember(requireOurBinary(), member, { members: plan.members, extraArgs: [...shared, ...own] });
  });
  await Promise.all(members.map((member) => member.healthy()));
  client = connect({ endpoints: members.map(({ endpoint }) => endpoint) });
});
afterAll(async () => {
  await client.close();
  await Promise.all(members.map((member) => member.process.kill()));
});

/** Asks member `at`. */
function ask(at: number, call: FleetLockCall, id: string, group = "default"): Promise<FleetLockAnswer> {
  return fleetLock(members[at]!.url("/fleetlock"), call, { id, group });
}

async function command(line: string, flags: readonly string[] = []): Promise<string> {
  const endpoints = `--endpoints=${members.map(({ endpoint }) => endpoint).join(",")}`;
  const { out, error } = await run([endpoints, ...flags, ...line.split(" ")], { program: "quorate" });
  return out.toString() + error;
}

const granted = { status: 200, kind: "", value: "" };

describe("a machine", () => {
  test("has its slot at every member, and gives it back at any", async () => {
    expect(await ask(0, "pre-reboot", "a")).toEqual(granted);
    expect(await ask(1, "pre-reboot", "a")).toEqual(granted);
    expect(await ask(2, "pre-reboot", "b")).toMatchObject({
      status: 423,
      kind: "failed_lock_semaphore_full",
    });
    expect(await ask(2, "steady-state", "a")).toEqual(granted);
    expect(await ask(0, "steady-state", "a")).toEqual(granted);
    expect(await ask(1, "pre-reboot", "b")).toEqual(granted);
    expect(await ask(1, "steady-state", "b")).toEqual(granted);
  });

  test("may ask on a port with airlock's paths, which also has the metrics", async () => {
    for (const id of ["a", "b"])
      expect(await fleetLock(ownUrl, "pre-reboot", { id, group: "workers" })).toEqual(granted);
    const third = { id: "c", group: "workers" };
    expect(await fleetLock(ownUrl, "pre-reboot", third)).toMatchObject({ status: 423 });
    const { body } = await httpGet(`${ownUrl}/metrics`);
    expect(body).toContain('\nairlock_database_semaphore_lock_holders{group="workers"} 2\n');
    expect(body).toContain('\nquorate_reboot_waiting_machines{group="workers"} 1\n');
    expect((await httpGet(`${ownUrl}/-/healthy`)).status).toBe(200);
    expect((await httpGet(`${ownUrl}/version`)).status).toBe(404);
    for (const id of ["a", "b"]) await fleetLock(ownUrl, "steady-state", { id, group: "workers" });
  });

  test("keeps its slot when a report from before, which nobody waits for any more, comes late", async () => {
    const machine = { id: "quick", group: "default" };
    expect(await ask(0, "pre-reboot", machine.id)).toEqual(granted);
    const others = members.slice(1).map(({ process }) => process);
    for (const process of others) process.signal("SIGSTOP");
    const late = fleetLock(members[0]!.url("/fleetlock"), "steady-state", machine, 300);
    await expect(late).rejects.toThrow();
    for (const process of others) process.signal("SIGCONT");
    const isEnd = (line: string): boolean =>
      line.includes("request canceled") || (line.includes("is back") && line.includes(machine.id));
    await members[0]!.process.stderr.waitFor("the end of the report", isEnd);
    expect(await ask(1, "pre-reboot", "b")).toMatchObject({ status: 423 });
    expect(await ask(0, "steady-state", machine.id)).toEqual(granted);
  });

  test("gets one slot, however many ask at the same moment", async () => {
    const ids = Array.from({ length: 12 }, (_, at) => `at-once-${at}`);
    const answers = await Promise.all(ids.map((id, at) => ask(at % 3, "pre-reboot", id)));
    expect(answers.filter(({ status }) => status === 200).length).toBe(1);
    expect(answers.filter(({ status }) => status === 423).length).toBe(11);
    await Promise.all(ids.map((id, at) => ask(at % 3, "steady-state", id)));
  });
});

test("beside airlock, the machines of both share the slots, and all have their turn", async () => {
  const key = airlockKey("workers");
  const until = async (step: () => Promise<boolean>): Promise<void> => {
    while (!(await step())) await setTimeout(20 * Math.random());
  };
  let away = 0;
  let awayMax = 0;
  const reboot = async (): Promise<void> => {
    away++;
    awayMax = Math.max(awayMax, away);
    await setTimeout(20);
    away--;
  };
  const byAirlock = async (id: string): Promise<void> => {
    await until(() => airlockStep(client, key, "lock", id));
    await reboot();
    await until(() => airlockStep(client, key, "unlock", id));
  };
  const byFleetLock = async (id: string, at: number): Promise<void> => {
    await until(async () => (await ask(at % 3, "pre-reboot", id, "workers")).status === 200);
    await reboot();
    await until(async () => (await ask(at % 3, "steady-state", id, "workers")).status === 200);
  };
  const ids = Array.from({ length: 8 }, (_, at) => `shared-${at}`);
  await Promise.all(ids.map((id, at) => (at % 2 === 0 ? byAirlock(id) : byFleetLock(id, at))));
  expect(awayMax).toBeLessThanOrEqual(2);
  const [semaphore] = (await client.kv.get(key)).kvs;
  expect(Buffer.from(semaphore!.value).toString()).toBe('{"total_slots":2,"holders":[]}');
});

describe("a bad request", () => {
  const header = { "fleet-lock-protocol": "true" };
  const body = (id: string, group: string): string => JSON.stringify({ client_params: { id, group } });

  test.each([
    ["no JSON", "{", header, "decode_error"],
    ["a long body", "x".repeat(100_000), header, "decode_error"],
    ["no id", body("", "default"), header, "invalid_client_identity"],
    ["an unknown group", body("a", "nobody"), header, "unknown_group"],
    ["no header", body("a", "default"), {}, "missing_header"],
  ])("with %s gets its kind of error, and the log names the reason", async (_, text, headers, kind) => {
    const response = await openPost(members[1]!.url("/fleetlock/v1/pre-reboot"), text, { headers });
    expect(response.statusCode).toBe(400);
    expect(JSON.parse(Buffer.concat(await response.toArray()).toString())).toMatchObject({ kind });
    await members[1]!.process.stderr.waitFor(kind, (line) => line.includes(`"kind":"${kind}"`));
  });

  test("and a damaged key stop nothing else", async () => {
    expect((await members[0]!.get("/fleetlock/v1/pre-reboot")).status).toBe(405);
    await client.kv.put(airlockKey("damaged"), "no JSON");
    const refused = await ask(0, "pre-reboot", "a", "damaged");
    expect(refused).toEqual({
      status: 500,
      kind: "internal_error",
      value: `the value of ${airlockKey("damaged")} is no JSON`,
    });
    expect(await command("reboot status")).toContain(refused.value);
    expect(await ask(0, "pre-reboot", "a")).toEqual(granted);
    expect(await ask(0, "steady-state", "a")).toEqual(granted);
    await client.kv.delete(airlockKey("damaged"));
  });
});

describe("a person", () => {
  test("sees who is away and why others wait, and frees slots of FleetLock and locksmith", async () => {
    await client.kv.put(locksmithKey(""), '{"semaphore":0,"max":1,"holders":["lost"]}');
    await ask(0, "pre-reboot", "lost");
    await ask(0, "pre-reboot", "next");
    const status = await command("reboot status");
    expect(status).toMatch(/^default +0 of 1 +lost +reboots +20\S+Z +\S+s\n/m);
    expect(status).toMatch(/^default +0 of 1 +next +waits .* locked, by lost \(for \S+s\)/m);
    expect(status).toMatch(/^locksmith +0 of 1 +lost +reboots/m);
    expect(await command("reboot unlock lost")).toBe(
      "freed the slot in group default\nfreed the slot in locksmith\n",
    );
    const [semaphore] = (await client.kv.get(locksmithKey(""))).kvs;
    expect(Buffer.from(semaphore!.value).toString()).toBe('{"semaphore":1,"max":1,"holders":null}');
    expect(await command("reboot lock next")).toBe("next may reboot\n");
    expect(await command("reboot lock other")).toContain("locked, by next");
    expect(await command("reboot unlock next")).toContain("freed");
    expect(await command("reboot history")).toMatch(
      /lost +got a slot\n.*lost +was unlocked.*\n.*next +got a slot/,
    );
  });

  test("sees the groups of the members' flags before a machine has asked", async () => {
    await expect.poll(() => command("reboot status")).toMatch(/^idle +4 of 4 /m);
  });

  test("changes slots and rules of a group, and the members follow them at once", async () => {
    expect(await command("reboot set-max 3")).toBe("Old-Max: 1\nMax: 3\n");
    for (const id of ["a", "b", "c"]) expect(await ask(1, "pre-reboot", id)).toEqual(granted);
    expect(await command("reboot group set default --pause 1h")).toBe("Group default updated\n");
    expect(await ask(2, "steady-state", "a")).toEqual(granted);
    expect(await ask(0, "pre-reboot", "d")).toMatchObject({ status: 423, kind: "failed_lock_pause" });
    expect(await command("reboot lock d --any-time")).toBe("d may reboot\n");
    expect(await command("reboot group delete default")).toContain("machines hold slots: b, c, d");
    for (const id of ["b", "c", "d"]) await ask(0, "steady-state", id);
    expect(await command("reboot group delete default")).toBe("Group default deleted\n");
    expect(await command("reboot group set bad --window 25:00-26:00")).toContain("does not exist");
  });
});

test("machines of members reboot only while the store keeps its quorum", async () => {
  await command("reboot group set default --slots 3");
  // Each member writes down its machine soon after the first group exists.
  for await (const { events } of client.watch(machinesPrefix, { prefix: true, startRevision: 1 })) {
    if (events.length > 0 && (await client.kv.get(machinesPrefix, { prefix: true })).kvs.length === 3) break;
  }
  expect(await ask(1, "pre-reboot", "host0")).toEqual(granted);
  const refused = await ask(2, "pre-reboot", "host1", "workers");
  expect(refused).toMatchObject({ status: 423, kind: "failed_lock_store_quorum" });
  expect(refused.value).toContain("others are down or about to reboot: m1");
  expect(await command("reboot lock host1")).toContain("lose its quorum");
  expect(await command("reboot lock host1 --ignore-quorum")).toBe("host1 may reboot\n");
  expect(await command("reboot history")).toMatch(
    /host1 +got a slot by an override, although the store would lose/,
  );
  await command("reboot unlock host1");
  expect(await ask(1, "pre-reboot", "worker")).toEqual(granted);
  for (const id of ["host0", "worker"]) await ask(1, "steady-state", id);
  expect(await ask(2, "pre-reboot", "host1")).toEqual(granted);
  await ask(2, "steady-state", "host1");
  // The command also asks the members that are not among its endpoints.
  const line = [`--endpoints=${members[0]!.endpoint}`, "reboot", "lock", "host0"];
  expect((await run(line, { program: "quorate" })).error).toBe("");
  await ask(0, "steady-state", "host0");
});

test("with authentication, requests need a user that may change the groups", async () => {
  for (const line of ["user add root:r", "user add fleet:f", "user grant-role root root", "auth enable"])
    await command(line);
  const root = ["--user=root:r"];
  expect(await ask(1, "pre-reboot", "a")).toEqual({
    status: 403,
    kind: "permission_denied",
    value: "authentication is on, and this member has no --fleetlock-user or --fleetlock-secret-file",
  });
  expect(await ask(0, "pre-reboot", "a")).toMatchObject({ status: 403, kind: "permission_denied" });
  await command("role add fleet", root);
  await command("role grant-permission fleet read com.coreos.airlock/ --prefix", root);
  await command("user grant-role fleet fleet", root);
  expect(await ask(0, "pre-reboot", "a")).toMatchObject({ status: 403, kind: "permission_denied" });
  await command("role grant-permission fleet readwrite com.coreos.airlock/ --prefix", root);
  expect(await ask(0, "pre-reboot", "a")).toEqual(granted);
  expect(await command("reboot status", ["--user=fleet:f"])).toMatch(/^default .* a +reboots/m);
});
