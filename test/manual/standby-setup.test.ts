/** Types "A standby with setup" of docs/recover/standby.md with one member at each site. If this fails, a standby has no data or cannot rotate its keys. */
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { connect } from "../../src/client/index.js";
import { run } from "../support/fakes/fake-host.js";
import { commandsOf } from "../support/manual/page-commands.js";
import { freePortRow } from "../support/network/ports.js";
import { patienceMs } from "../support/patience.js";
import { runToEnd, type TestProcess } from "../support/processes/child-process.js";
import { repositoryRoot } from "../support/processes/server-binary.js";
import {
  readVariables,
  SetupCluster,
  startFromFolder,
  untilReady,
} from "../support/processes/setup-cluster.js";

/** Stands in for `apply`. It restarts a member with the files of its folder. */
function restarter(folder: string, dataDir: string): () => Promise<unknown> {
  let member: TestProcess | undefined;
  onTestFinished(async () => void (await member?.kill()));
  return async () => {
    await member?.kill();
    const env = readVariables(join(folder, "../../members.env"));
    // A write at the standby would then reach the primary.
    member = startFromFolder(folder, dataDir, { ...env, ETCD_STANDBY_FORWARD: "true" });
    return untilReady(member);
  };
}

test("a standby serves its applications, and rotates its keys without changing the primary's users", async () => {
  const primary = await SetupCluster.write({ addresses: ["127.0.0.1"] });
  onTestFinished(() => primary.stop());
  const [cwd, port] = [dirname(primary.directory), await freePortRow(3)];
  const script = commandsOf("recover/standby.md", "A standby with setup")
    .map(({ text }) => text)
    .filter((line) => !/^quorate setup (?:app|apply) /.test(line))
    .join("\n")
    .replace("10.1.0.1 10.1.0.2 10.1.0.3", `127.0.0.1:${port}`)
    .replace(/https:\S+/, primary.endpoints[0]!);
  const env = { PATH: `${repositoryRoot}/bin:${process.env.PATH}` };
  expect(await runToEnd("bash", ["-ec", script], { cwd, env })).toMatchObject({ code: 0 });
  const restartPrimary = restarter(primary.folderOf(primary.hosts[0]!), join(cwd, "a"));
  await restartPrimary();
  await primary.addApp("app");
  const restart = restarter(join(cwd, `standby/hosts/127.0.0.1_${port}`), join(cwd, "b"));
  await restart();

  const setup = async (...args: readonly string[]): Promise<string> => {
    const flags = [`--dir=${cwd}/standby`, `--command-timeout=${patienceMs}ms`];
    const { out, error } = await run(["setup", ...args, ...flags], { program: "quorate" });
    return `${out}${error}`;
  };
  const clientOf = (
    endpoint: string,
    folder: string,
    pair: string,
    auth?: { user: string; password: string },
  ) => {
    const [caPem, certPem, keyPem] = ["ca.crt", `${pair}.crt`, `${pair}.key`].map((name) =>
      readFileSync(join(cwd, folder, name)),
    );
    const client = connect({ endpoints: [endpoint], tls: { caPem, certPem, keyPem }, auth });
    onTestFinished(() => client.close());
    return client;
  };
  expect(await setup("app", "app")).toContain("Set up app");
  expect(await setup("app", "other")).toContain("this cluster is a standby");
  expect(await setup("revoke", "app")).toContain("this cluster is a standby");
  await setup("rotate");
  const sharing = script.split("\n").filter((line) => line.startsWith("share"));
  expect(await runToEnd("bash", ["-ec", sharing.join("\n")], { cwd })).toMatchObject({ code: 0 });
  await restartPrimary();
  for (const phase of ["second phase", "last phase", "The rotation is complete"]) {
    await restart();
    expect(await setup("rotate", "--continue")).toContain(phase);
  }

  const password = readFileSync(join(primary.directory, "root-password"), "utf8").trim();
  await clientOf(primary.endpoints[0]!, "cluster/admin", "root", { user: "root", password }).kv.put(
    "app/k",
    "v",
  );
  const { kv } = clientOf(`https://127.0.0.1:${port}`, "standby/apps/app", "client");
  await expect.poll(async () => (await kv.get("app/k", { serializable: true })).kvs.length).toBe(1);
});
