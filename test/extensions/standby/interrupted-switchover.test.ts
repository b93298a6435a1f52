/** A switchover that stops halfway. If this fails, an operator waits for writes that never resume, or a revision gets two meanings. */
import { expect, onTestFinished, test, vi } from "vitest";
import { switchOver } from "../../../cluster-test/scenarios/standby/standby.js";
import { repeatSwitchover } from "../../../cluster-test/scenarios/standby/standby-crashes.js";
import { standbyLimits } from "../../../src/extensions/standby/limits.js";
import { Switchover } from "../../../src/extensions/standby/switchover.js";
import { advised, type } from "../../support/manual/advice.js";
import { longTest } from "../../support/vitest/long-test.js";
import { lastingSite, outcomeOfPut, roleOf, server, startSites, typed } from "./sites.js";

test("the repeated command says how to continue when the primary was demoted", async () => {
  const { first, standby } = await startSites();
  const repeat = () => typed(standby, "standby", "promote", "--after-last-write");
  await first.client().standby.handOver(["http://127.0.0.1:1"]);
  expect(await repeat()).toContain("quorate standby follow http://127.0.0.1:1");
  await first.client().standby.handOver([standby.endpoint]);
  expect(await repeat()).toContain(
    "if no other site was promoted since, complete the switchover: quorate standby promote",
  );
});

test.for([
  ["paused", { id: "interrupted" }],
  ["demoted", {}],
] as const)("the runbook completes a switchover that has %s the primary", async ([, step]) => {
  const { first, standby } = await startSites();
  await first.client().standby.handOver([standby.endpoint], step);
  await repeatSwitchover(standby.client());
  await expect.poll(() => outcomeOfPut(standby.client())).toBe("accepted");
  await expect.poll(() => outcomeOfPut(first.client())).toContain("has handed over");
});

test("a switchover is refused while the standby lags, and succeeds when it is repeated later", async () => {
  const { first, standby } = await startSites();
  const { nearMsMax } = standbyLimits;
  const catchUp = (): void => void Object.assign(standbyLimits, { nearMsMax });
  onTestFinished(catchUp);
  Object.assign(standbyLimits, { nearMsMax: -1 });
  const client = standby.client();
  const promote = vi.spyOn(client.standby, "promote");
  const switched = switchOver(client);
  await expect(promote.mock.results[0]!.value).rejects.toThrow("the primary still accepts writes");
  await first.client().kv.put("still", "accepted");
  catchUp();
  await switched;
  await expect.poll(() => outcomeOfPut(client)).toBe("accepted");
});

longTest(
  "the repeated command and `why` advise a promotion, however long ago the primary was demoted",
  async () => {
    const { first, standby } = await startSites();
    await first.client().standby.handOver([standby.endpoint]);
    const client = standby.client();
    await expect
      .poll(async () => (await client.standby.status()).ageMs)
      .toBeGreaterThan(standbyLimits.nearMsMax);
    const refusal = await typed(standby, "standby", "promote", "--after-last-write");
    expect(refusal).toContain("has handed over already");
    expect(await typed(standby, "why")).toContain("if no site is one, complete the switchover");
    await type((await advised(refusal, "if no other site was promoted since")).command, standby.endpoint);
    await expect.poll(() => outcomeOfPut(client)).toBe("accepted");
  },
);

test.for([
  ["starts a timeline during the pause", false, "active", 2],
  ["does not undo the demotion", true, "handed over", 1],
] as const)("--force-new-cluster %s", async ([, isFinal, role, timelines]) => {
  const flags = await lastingSite();
  const primary = await server(flags);
  const successors = ["http://127.0.0.1:1"];
  await primary.client().standby.handOver(successors, { id: "switchover" });
  await primary.client().standby.handOver(successors, { id: "switchover", isFinal });
  await primary.stop();
  const forced = (await server({ ...flags, forceNewCluster: true })).client();
  expect((await forced.standby.status()).histories).toHaveLength(timelines);
  expect(await roleOf(forced)).toBe(role);
});

test("a switchover whose client leaves after the demotion still promotes the standby", async () => {
  const { standby } = await startSites();
  const leaving = new AbortController();
  const demote = vi.spyOn(Switchover.prototype, "demotePrimary");
  demote.mockImplementation(async function (this: Switchover, caller) {
    demote.mockRestore();
    const isDemoted = await this.demotePrimary(caller);
    leaving.abort();
    await expect.poll(() => caller.call?.cancelled).toBe(true);
    return isDemoted;
  });
  const client = standby.client();
  const body = JSON.stringify({ after_last_write: true });
  await expect(
    fetch(`${standby.endpoint}/v3/standby/promote`, { method: "POST", body, signal: leaving.signal }),
  ).rejects.toThrow();
  await expect.poll(() => roleOf(client)).toBe("active");
});
