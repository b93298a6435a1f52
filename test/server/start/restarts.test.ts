/** If this fails, a member beside damaged peers restarts again and again, or leaves a working cluster to force another one. */
import "../../support/vitest/own-modules.js";
import { expect, test, vi } from "vitest";
import { nextTurn } from "../../../src/base/async/next-turn.js";
import { silentLogger } from "../../../src/base/logger.js";
import { noMember } from "../../../src/core/raft/message.js";
import { watchForRemoval } from "../../../src/member/start/survey.js";
import { startServer } from "../../../src/server/compose.js";
import type { Restart } from "../../../src/server/start/decide-start.js";
import { startMember } from "../../../src/server/start/restarts.js";
import { waiting } from "../../core/start/heard.js";
import { configOf } from "../flags/loaded.js";

vi.mock("../../../src/server/compose.js", () => ({ startServer: vi.fn() }));
vi.mock("../../../src/member/start/survey.js", () => ({ watchForRemoval: vi.fn() }));

interface Scenario {
  readonly hasFlag?: boolean;
  readonly restart?: Restart;
  readonly leader?: bigint;
  readonly isTwin?: boolean;
}

test.each<[string, Scenario, Restart[]]>([
  ["has ignored --force-new-cluster", {}, [{ kind: "undecided" }]],
  ["lacks that flag", { hasFlag: false }, []],
  ["has decided twice", { restart: { kind: "undecided" } }, []],
  ["has a leader", { leader: 3n }, []],
  ["is a copy", { isTwin: true }, []],
])("whether a member that %s restarts when a peer finds damage", async (_name, scenario, expected) => {
  const { hasFlag = true, restart, leader = noMember, isTwin = false } = scenario;
  const parts = { core: { raft: { state: { leader } } }, identity: { isTwin, origin: { dataId: "a" } } };
  const never = new Promise(() => {});
  vi.mocked(startServer).mockResolvedValue({ member: { parts }, ready: never, forced: never } as never);
  const config = await configOf([
    "--initial-cluster-state=auto",
    "--initial-cluster=default=http://localhost:2380",
    `--force-new-cluster=${hasFlag}`,
  ]);
  const restarts: Restart[] = [];
  const { forced } = await startMember(config, {} as never, silentLogger, restart);
  void forced.then((one) => restarts.push(one));
  const onRound = vi.mocked(watchForRemoval).mock.lastCall![3];
  onRound([waiting("b", { hasData: true, isDamaged: true })]);
  await nextTurn();
  expect(restarts).toEqual(expected);
});
