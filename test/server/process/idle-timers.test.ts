/** If this fails, an idle member wakes up more often, and costs CPU time and battery on hosts where it has nothing to do. */
import { expect, onTestFinished, test } from "vitest";
import { silentLogger } from "../../../src/base/logger.js";
import type { Clock } from "../../../src/core/ports/clock.js";
import { ClusterTime } from "../../../src/embedded/cluster-time.js";
import { embedMember, type RunningServer } from "../../../src/server/embed.js";
import { tempPathForTest } from "../../support/vitest/fixtures.js";

const seconds = 60;

test("an idle member fires few timers, and none for a standby that it does not have", async () => {
  const servers: RunningServer[] = [];
  const time = new ClusterTime("virtual", () => servers);
  /** For each timer that has fired, the stack that set it. */
  const fired: string[] = [];
  const counted = (fire: () => void): (() => void) => {
    const { stack = "" } = new Error();
    return () => {
      fired.push(stack);
      fire();
    };
  };
  const clock: Clock = {
    nowMs: () => time.clock.nowMs(),
    monotonicMs: () => time.clock.monotonicMs(),
    every: (intervalMs, fire) => time.clock.every(intervalMs, counted(fire)),
    after: (delayMs, fire) => time.clock.after(delayMs, counted(fire)),
  };
  const path = await tempPathForTest("idle");
  const url = "http://127.0.0.1:0";
  const server = await embedMember(
    { "data-dir": path, "listen-client-urls": url, "advertise-client-urls": url },
    {
      ...{ clock, logger: silentLogger, holdsProcess: false, alone: true, guardsMemory: false },
      turned: () => {},
      reach: (connect) => connect,
    },
  );
  onTestFinished(() => server.abort());
  servers.push(server);
  await time.pass(server.ready);
  await time.advance(15_000);

  fired.length = 0;
  await time.advance(1_000 * seconds);
  expect(fired.filter((stack) => /replication.standby|switch-store/.test(stack))).toEqual([]);
  expect(fired.length / seconds).toBeGreaterThan(1);
  expect(fired.length / seconds).toBeLessThan(11);
});
