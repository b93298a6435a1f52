/** If these fail, people who search the log of a slow cluster for etcd's words find nothing. */

import { expect, test } from "vitest";
import { silentLogger } from "../../src/base/logger.js";
import type { MemberCore } from "../../src/core/member/core.js";
import { RaftWarnings } from "../../src/member/upkeep/raft-warnings.js";
import { fakeDriver } from "./fakes.js";

function warningsOf(state: object, core: object = {}) {
  const lines: string[] = [];
  const note = (_caller: string, message: string): void => void lines.push(message);
  const all = { readsRepeated: 0, ...core, raft: { state } };
  const driver = fakeDriver();
  const warnings = new RaftWarnings(
    { memberId: 0xan, heartbeatMs: 100 },
    { core: all as unknown as MemberCore, driver, logger: { ...silentLogger, info: note, warn: note } },
  );
  return { warnings, driver, lines, core: all };
}

test("changes of the leader are logged, each once", () => {
  const state = { leader: 0n, term: 1 };
  const { driver, lines } = warningsOf(state);
  for (const next of [
    { leader: 0xbn, term: 2 },
    { leader: 0xbn, term: 2 },
    { leader: 0xan, term: 3 },
    { leader: 0n, term: 4 },
  ]) {
    Object.assign(state, next);
    driver.report({ leaderChanged: true });
  }
  expect(lines).toEqual([
    "raft.node: a elected leader b at term 2",
    "raft.node: a changed leader from b to a at term 3",
    "raft.node: a lost leader a at term 4",
  ]);
});

test("a leader says when it is late with its heartbeats, and a follower does not", () => {
  for (const role of ["leader", "follower"]) {
    const { warnings, driver, lines } = warningsOf({ role, tracker: { progress: { size: 3 } } });
    for (const nowMs of [1_000, 1_100, 1_290, 1_800]) driver.passTick(nowMs);
    expect(warnings.lateHeartbeats).toBe(role === "leader" ? 1 : 0);
    expect(lines.map((line) => line.slice(0, 46))).toEqual(
      role === "leader" ? ["leader failed to send out heartbeat on time; t"] : [],
    );
  }
});

test("reads that the leader does not confirm are logged once for each question", () => {
  const { driver, lines, core } = warningsOf({ role: "follower", tracker: { progress: { size: 3 } } });
  core.readsRepeated = 1;
  for (const nowMs of [100, 200]) driver.passTick(nowMs);
  expect(lines).toEqual(["waiting for ReadIndex response took too long, retrying"]);
});
