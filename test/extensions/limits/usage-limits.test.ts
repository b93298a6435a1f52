/** Limits in a cluster with users. If this fails, members differ in what they refuse, or a restart forgets the limits. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { connect, GrpcCode, isClientError, type QuorateClient } from "../../../src/client/index.js";
import { run } from "../../support/fakes/fake-host.js";
import { startMember } from "../../support/processes/cluster.js";
import { ProcessCluster } from "../../support/processes/process-cluster.js";
import { requireOurBinary } from "../../support/processes/server-binary.js";
import { forAllTests } from "../../support/vitest/fixtures.js";

const binary = requireOurBinary();
const clients: QuorateClient[] = [];

/** The defaults of a few seconds are too short for a log-in on a loaded machine. */
const patience = ["--dial-timeout=20s", "--command-timeout=20s"];

const limit = (line: string, user: string) =>
  run(
    ["limit", ...line.split(" "), `--user=${user}:pw`, `--endpoints=${cluster.endpoints[0]}`, ...patience],
    {
      program: "quorate",
    },
  );

const cluster = forAllTests(
  () => ProcessCluster.start(binary, { count: 3, extraArgs: ["--bcrypt-cost=4"] }),
  "destroy",
);
beforeAll(async () => {
  const root = connect({
    endpoints: [...cluster.endpoints],
    learnEndpoints: false,
    auth: { user: "root", password: "pw" },
  });
  for (const name of ["root", "app"]) {
    await root.auth.userAdd(name, { password: "pw" });
    await root.auth.roleAdd(name);
    await root.auth.userGrantRole(name, name);
  }
  await root.auth.roleGrantPermission("app", "readwrite", "app/", { prefix: true });
  await root.auth.enable();
  const auth = { user: "app", password: "pw" };
  clients.push(
    root,
    ...cluster.endpoints.map((endpoint) => connect({ endpoints: [endpoint], learnEndpoints: false, auth })),
  );
});
afterAll(() => Promise.all(clients.map((client) => client.close())));

test("writes through all members at once stop exactly at the limit, which only root may change", async () => {
  expect(await limit("set user app --keys 10", "app")).toMatchObject({ exitCode: 1 });
  expect(await limit("set user app --keys 10 --bytes 1KiB", "root")).toMatchObject({ exitCode: 0 });
  // A wrong name would limit nobody.
  expect(await limit("set user nobody --keys 1", "root")).toMatchObject({
    exitCode: 1,
    error: expect.stringContaining("user name not found"),
  });
  const [root, ...apps] = clients;
  const refused = (error: unknown): string => {
    expect(isClientError(error, GrpcCode.ResourceExhausted)).toBe(true);
    return (error as Error).message;
  };
  const put = (client: QuorateClient, key: string) => client.kv.put(key, "v").then(() => "done", refused);
  const outcomes = await Promise.all(
    apps.flatMap((app, at) => Array.from({ length: 8 }, (_, key) => put(app, `app/${at}${key}`))),
  );
  expect(outcomes.filter((outcome) => outcome === "done")).toHaveLength(10);
  expect(new Set(outcomes.filter((outcome) => outcome !== "done"))).toEqual(
    new Set([expect.stringContaining('the limit of 10 keys for the user "app" is reached')]),
  );
  // The limit is for the user, not for the keys that it may write.
  expect(await put(root!, "app/of root")).toBe("done");

  // Anybody may read the metrics.
  for (const one of cluster.members) expect((await one.get("/metrics")).body).not.toContain('"app"');

  const [member] = cluster.members;
  await member!.stop();
  await using again = startMember(binary, member!.plan, {
    members: cluster.members.map(({ plan }) => plan),
    extraArgs: ["--metrics-name-clients"],
  });
  await again.healthy();
  const { out } = await limit("list -w json", "root");
  const listed = { kind: "user", name: "app", keys: 11, keysMax: 10, bytes: 82, bytesMax: 1024 };
  expect(JSON.parse(out.toString())).toEqual({ limits: [listed] });
  expect(await put(apps[0]!, "app/new")).toContain("the limit of 10 keys");
  const { body } = await again.get("/metrics");
  expect(body).toContain('quorate_limit_used{kind="user",name="app",unit="keys"} 11\n');
  expect(body).toContain('quorate_limit{kind="user",name="app",unit="bytes"} 1024\n');
});
