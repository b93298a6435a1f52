/** The demonstration of examples/fleet, as its README runs it. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { run } from "../../support/fakes/fake-host.js";
import { patienceMs } from "../../support/patience.js";
import { runToEnd } from "../../support/processes/child-process.js";
import { repositoryRoot } from "../../support/processes/server-binary.js";
import { SetupCluster } from "../../support/processes/setup-cluster.js";
import { longTest } from "../../support/vitest/long-test.js";

const readme = readFileSync(join(repositoryRoot, "examples/fleet/README.md"), "utf8");

/** The words after `start`, of each line of the README that begins with it. */
function linesOf(start: string): readonly string[][] {
  const lines = readme.split("\n").filter((line) => line.startsWith(`${start} `));
  return lines.map((line) => line.slice(start.length + 1).split(" "));
}

async function expectDemo(args: readonly string[]): Promise<void> {
  const demo = await runToEnd(process.execPath, ["examples/fleet/demo.ts", ...args], { cwd: repositoryRoot });
  expect(demo, demo.stdout).toMatchObject({ code: 0, stderr: "" });
  const [, , bad, good, result] = demo.stdout.split("\n--- ");
  const rebooted = (part = "") => [...part.matchAll(/^(\w): reboots$/gm)].map(([, host]) => host);
  const [first, ...more] = rebooted(bad);
  expect(more).toEqual([]);
  expect(bad).toContain(`The update has stopped at ${first}: HTTP status 503`);
  expect(rebooted(good)[0]).toBe(first);
  expect(rebooted(good).sort()).toEqual(["a", "b", "c"]);
  expect(result).toMatch(/^0 of [1-9]\d* calls have failed/);
}

test("on a cluster of setup, a bad update stops at the first host, the next one reaches all, and no call fails", async () => {
  await using cluster = await SetupCluster.start({ addresses: ["127.0.0.1"] });
  const { ca, cert, key } = cluster.root;
  const root = [`--endpoints=${cluster.endpoints}`, `--cacert=${ca}`, `--cert=${cert}`, `--key=${key}`];
  const reboot = (...args: readonly string[]) =>
    run(["reboot", ...args, ...root, `--command-timeout=${patienceMs}ms`], { program: "quorate" });
  for (const args of linesOf("quorate setup")) await cluster.setup(...args);
  for (const args of linesOf("quorate reboot")) expect(await reboot(...args)).toMatchObject({ exitCode: 0 });
  const [files = []] = linesOf("node examples/fleet/demo.ts");
  await expectDemo(files.map((file) => file.replace("cluster", cluster.directory)));
  expect(String((await reboot("status")).out)).toContain("1 of 1");
});

longTest("the demonstration also starts a store of its own", () => expectDemo([]));
