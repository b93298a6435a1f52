/** Registrars and the reboot lock on a real member. If these fail, a sick instance vanishes, or a reboot costs a service its callers. */
import { hostname } from "node:os";
import { describe, expect, onTestFinished, test } from "vitest";
import { connect, GrpcCode } from "../../../src/client/index.js";
import { RebootLock, type RegisterOptions, Services } from "../../../src/client/recipes/index.js";
import { startServer } from "../../../src/embedded/testing.js";
import { serviceFolder } from "../../../src/fleet/rules/instances.js";
import { fleetLock } from "../../support/clients/fleet-lock-client.js";
import { httpGet } from "../../support/clients/http-get.js";
import { run } from "../../support/fakes/fake-host.js";

async function startFleet(flags: Parameters<typeof startServer>[0] = {}) {
  const server = await startServer({ fleetlockMachineId: "store", bcryptCost: 4, ...flags });
  const { endpoint } = server;
  const client = connect({ endpoints: [endpoint] });
  const services = new Services(client);
  const closing: AsyncDisposable[] = [server, client];
  onTestFinished(async () => {
    for (const one of closing.toReversed()) await one[Symbol.asyncDispose]();
  });
  const command = async (line: string): Promise<string> => {
    const { out, error } = await run([`--endpoints=${endpoint}`, ...line.split(" ")], { program: "quorate" });
    return out + error;
  };
  await command("reboot group set default --slots 2 --drain 0s");
  /** An instance of shop on the machine `host<number>`. Its check fails while it has a `problem`. */
  const host = async (number: number, options: RegisterOptions = {}) => {
    const state = { problem: "", checks: 0 };
    const check = async () => {
      state.checks++;
      if (state.problem !== "") throw new Error(`${state.problem} ${state.checks}`);
    };
    const all = {
      check,
      checkIntervalMs: 10,
      checkTimeoutMs: 60_000,
      ttlSeconds: 600,
      machine: `host${number}`,
      ...options,
    };
    const entry = await services.register("shop", `10.0.0.${number}:80`, all);
    closing.push(entry);
    return Object.assign(state, { entry });
  };
  const resolved = async () => (await services.resolve("shop")).map(({ host }) => host.at(-1)).join();
  const metrics = async () => (await httpGet(`${endpoint}/metrics`)).body;
  return { endpoint, client, services, command, host, resolved, metrics };
}

describe("an instance whose check fails", () => {
  test("stays listed with its host, reason and time, and nothing is written while that lasts", async () => {
    const { client, services, command, host, resolved, metrics } = await startFleet();
    const one = await host(1);
    const startedMs = Date.now();
    one.problem = "disk\nfull";
    await expect.poll(async () => (await services.list())[0]?.unavailable).toHaveLength(1);
    const [shop] = await services.list();
    expect([await resolved(), shop!.instances]).toEqual(["", []]);
    expect(shop!.unavailable![0]).toMatchObject({
      address: "10.0.0.1:80",
      state: "unhealthy",
      machine: "host1",
      hostName: "host1",
    });
    expect(shop!.unavailable![0]!.sinceMs).toBeGreaterThanOrEqual(startedMs);
    expect(await command("service list")).toMatch(
      /^shop 10.0.0.1:80 unhealthy on \S+ since 20\S+: disk\\x0afull \d+\n$/,
    );
    await expect.poll(metrics).toMatch(/^quorate_services_down(\{service=""\})? 1$/m);
    expect(await metrics()).not.toContain("shop");

    const revision = async () => (await client.kv.get("any")).header.revision;
    const [before, checks] = [await revision(), one.checks];
    await expect.poll(() => one.checks).toBeGreaterThan(checks + 5);
    expect(await revision()).toBe(before);
    await one.entry.close();
    expect(await services.list()).toEqual([]);
  });

  test("does not hide the healthy ones of a format that is not searched", async () => {
    const { client, command } = await startFleet();
    const services = new Services(client, { formats: ["grpc"] });
    await using _a = await services.register("mail", "a:1");
    await using _b = await services.register("mail", "b:1", {
      check: () => Promise.reject(new Error("down")),
    });
    expect(await command("service list")).toMatch(/^mail a:1\nmail b:1 unhealthy /);
  });

  test("changes its state only after enough results in a row", async () => {
    const { host } = await startFleet();
    const results = [..."++-+++--+---+-+++"];
    const changes: number[] = [];
    let at = 0;
    const check = async () => (results[at++] === "-" ? Promise.reject(new Error("down")) : undefined);
    // The state changes between two checks, so each next one waits for it.
    const expected = new Map([
      [6, true],
      [12, false],
      [17, true],
    ]);
    const paced = async () => {
      if (expected.has(at)) await expect.poll(() => one.entry.isAnnounced).toBe(expected.get(at));
      return check();
    };
    const one = await host(1, {
      check: paced,
      checkPasses: 3,
      checkFailures: 3,
      onChange: (problem) => problem || changes.push(at),
    });
    await expect.poll(() => at).toBeGreaterThan(results.length);
    expect(changes).toEqual([6, 17]);
  });
});

describe("a machine with a service", () => {
  test("leaves discovery before it may reboot, and a bad update stops at it", async () => {
    const { endpoint, client, command, host, resolved, metrics } = await startFleet({
      metricsNameClients: true,
    });
    const [first] = [await host(1), await host(2), await host(3)];
    const zincati = (call: "pre-reboot" | "steady-state", id: string) =>
      fleetLock(`${endpoint}/fleetlock`, call, { id, group: "default" });
    expect(await zincati("pre-reboot", "host1")).toMatchObject({ status: 200 });
    expect(await resolved()).toBe("2,3");
    await first.entry.close();
    let problem: Error | undefined = new Error("no database");
    await host(1, { check: async () => problem && Promise.reject(problem) });
    expect(await zincati("steady-state", "host1")).toMatchObject({ status: 200 });

    const reason = "shop at 10.0.0.1:80 is unhealthy: no database";
    expect(await zincati("pre-reboot", "host2")).toMatchObject({ status: 423, kind: "failed_lock_service" });
    expect((await zincati("pre-reboot", "host2")).value).not.toContain("no database");
    expect(await command("reboot lock host2")).toContain(reason);
    expect(await new RebootLock(client, { machine: "host3" }).tryLock()).toMatchObject({ mayReboot: false });
    expect(await command("reboot status")).toMatch(new RegExp(` host1 +recovers .*${reason}`));
    await expect.poll(metrics).toContain('host="host1",problem="unhealthy",service="shop"}');

    // No machine says that it has recovered.
    problem = undefined;
    await expect.poll(() => command("reboot status")).toMatch(/^default +2 of 2 /m);
    expect(await command("reboot lock host2")).toContain("host2 may reboot");
    expect(await resolved()).toBe("1,3");
  });

  test("serves again if it does not reboot, or stops waiting for its drain", async () => {
    const { client, command, host, resolved } = await startFleet();
    await Promise.all([host(1), host(2)]);
    const lock = new RebootLock(client, { machine: "host1" });
    await lock.lock();
    expect(await lock.unlock()).toEqual([{ group: "default", awaited: ["shop has not registered again"] }]);
    await expect.poll(resolved).toBe("1,2");

    await command("reboot group set default --drain 1h");
    const stop = new AbortController();
    const locking = lock.lock({ signal: stop.signal });
    await expect.poll(resolved).toBe("2");
    // One that starts now stays out too.
    expect((await host(3, { machine: "host1" })).entry.isAnnounced).toBe(false);
    stop.abort();
    await expect(locking).rejects.toMatchObject({ code: GrpcCode.Canceled });
    await expect.poll(resolved).toBe("1,2,3");
    expect(await command("reboot history")).toMatch(/without a reboot: its request was canceled\n$/);
  });

  test("is known by its host name, unless several have it", async () => {
    const { command, host, resolved } = await startFleet();
    const one = await host(1, { machine: "1".repeat(32) });
    expect(await command(`reboot lock ${hostname()}`)).toContain("may reboot");
    expect(await resolved()).toBe("");
    await one.entry.close();
    expect(await command(`reboot unlock ${hostname()} --when-healthy`)).toContain(
      "shop has not registered again",
    );
    expect(await command(`reboot unlock ${hostname()}`)).toMatch(
      /^freed the slot in group default\nalthough shop has not/,
    );
    expect(await command("reboot history")).toContain("was unlocked by a person, although shop has not");
    for (const number of [1, 2]) await host(number, { machine: String(number).repeat(32) });
    expect(await command(`reboot lock ${hostname()}`)).toContain("2 machines have the host name");
    expect(await command("reboot lock host1.example")).toContain(
      "Warning: no service is registered on a machine named host1.example",
    );
  });
});

test("with logins, each user gets as far as its rights reach, and a refusal names the key", async () => {
  const { endpoint, command } = await startFleet();
  const rights = {
    old: ["shop/", "/skydns/local/skydns/shop"],
    reboots: ["com.coreos.airlock/"],
    none: ["other/"],
  };
  for (const [name, prefixes] of Object.entries(rights)) {
    for (const line of [`user add ${name}:pw`, `role add ${name}`, `user grant-role ${name} ${name}`])
      await command(line);
    for (const prefix of prefixes)
      await command(`role grant-permission ${name} readwrite ${prefix} --prefix`);
  }
  for (const line of ["user add root:pw", "user grant-role root root", "auth enable"]) await command(line);
  const as = (user: string) => connect({ endpoints: [endpoint], auth: { user, password: "pw" } });
  await using old = as("old");
  await using root = as("root");
  await using none = as("none");

  // A role from before the records.
  const warnings: Error[] = [];
  await using _ = await new Services(old).register("shop", "10.0.0.9:80", {
    onWarning: (one) => warnings.push(one),
  });
  expect(warnings).toMatchObject([
    { message: expect.stringContaining("the user needs to read com.coreos.airlock/quorate/drains/") },
  ]);
  expect(await command("service list --user=old:pw")).toBe("shop 10.0.0.9:80\n");
  expect(await new Services(old).list("shop")).toMatchObject([{ name: "shop" }]);
  expect((await root.kv.get(serviceFolder("shop"), { prefix: true })).kvs).toEqual([]);

  expect(await command("service list --user=none:pw")).toContain(
    "permission denied: the user needs to read /skydns/local/skydns/",
  );
  await expect(new Services(none).resolve("shop")).rejects.toMatchObject({
    problem: "permission-denied",
    message: expect.stringMatching(/read \S*shop/),
  });
  await expect(new Services(none).register("shop", "a:1", { onWarning() {} })).rejects.toThrow(
    "write shop/a:1 and /skydns/",
  );

  // A role from before the guard.
  await using _a = await new Services(root).register("mail", "a:1", { machine: "a" });
  await using _b = await new Services(root).register("mail", "b:1", { machine: "b" });
  expect(await command("reboot lock a --user=reboots:pw")).toContain("a may reboot");
  expect(await command("reboot lock b --user=reboots:pw")).toContain(
    "the service mail would have 0 healthy instances",
  );
});
