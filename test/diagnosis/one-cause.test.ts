/** Three members from `quorate setup`, with TLS and logins. If this fails, whoever is on call reads seven findings to learn of one cause. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect, onTestFinished, test } from "vitest";
import type { Finding } from "../../src/diagnosis/causes.js";
import { run } from "../support/fakes/fake-host.js";
import { SetupCluster, untilReady } from "../support/processes/setup-cluster.js";
import { forAllTests } from "../support/vitest/fixtures.js";

const cluster = forAllTests(() => SetupCluster.write(), "stop");
const skewedClock = new URL("../support/processes/skewed-clock.mjs", import.meta.url);
const clockFile = (at: number) => join(cluster.directory, `clock-${at}`);

beforeAll(async () => {
  const members = cluster.hosts.map((host, at) => {
    const clock = { QUORATE_CLOCK_RATE: "1", QUORATE_CLOCK_FILE: clockFile(at) };
    return cluster.startMember(host, { env: { ...clock, NODE_OPTIONS: `--import=${skewedClock}` } });
  });
  await Promise.all(members.map(untilReady));
});

function advanceClocks(...days: readonly number[]): void {
  for (const [at, count] of days.entries()) writeFileSync(clockFile(at), String(count * 86_400_000));
  onTestFinished(() => days.forEach((_, at) => void writeFileSync(clockFile(at), "0")));
}

async function why(...flags: readonly string[]): Promise<string> {
  const { ca, cert, key } = cluster.root;
  const access = [`--endpoints=${cluster.endpoints}`, `--cacert=${ca}`, `--cert=${cert}`, `--key=${key}`];
  return String((await run(["why", ...access, ...flags], { program: "quorate" })).out);
}

/** Without what a busy host brings about. */
async function findings(): Promise<readonly Finding[]> {
  const { problems }: { problems: Finding[] } = JSON.parse(await why("-w", "json"));
  return problems.filter(({ code }) => !/slow|cpu|degraded/.test(code));
}

const codes = (...all: readonly string[]) => all.map((code) => ({ code }));

test("certificates that were issued together expire in one finding, which names each", async () => {
  advanceClocks(350, 350, 350);
  await expect
    .poll(findings)
    .toMatchObject([{ code: "certificate_expiring", severity: "warning", members: { length: 3 } }]);
  expect(await why()).toMatch(/^! The certificate .*\n {2}Run this .*\n( {2}Also: The certificate .*\n)+/m);
  expect(await why()).toContain("Also: The certificate of the user root");
});

test("a wrong clock makes no certificate look expired", async () => {
  advanceClocks(0, 0, 400);
  await expect.poll(findings).toMatchObject([{ code: "clock_skewed", members: { length: 1 } }]);
});

test("a stopped member is one finding, and so is a lost quorum", async () => {
  const [, second, third] = cluster.members.values();
  await third!.kill();
  await expect
    .poll(findings)
    .toMatchObject([{ code: "member_down", members: { length: 1 }, related: codes("low_tolerance") }]);
  await second!.kill();
  const related = codes("quorum_lost", "member_down", "member_down");
  await expect
    .poll(findings)
    .toMatchObject([{ code: "no_leader", severity: "critical", members: { length: 2 }, related }]);
  expect(await why()).toContain("quorate member force");
});
