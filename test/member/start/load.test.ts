/** If this fails, a crash during `member force` leaves a cluster that its old members take for diverged, and never join. */
import { expect, test } from "vitest";
import { nextTurn } from "../../../src/base/async/next-turn.js";
import { KnownPeers } from "../../../src/core/identity/lineage.js";
import type { MemberPorts } from "../../../src/member/ports.js";
import type { AssembleOptions } from "../../../src/member/settings.js";
import { foundingLog } from "../../../src/member/start/bootstrap.js";
import { loadState } from "../../../src/member/start/load.js";
import { Dice } from "../../support/dice.js";
import { stateOf } from "../../support/fakes/archived-member.js";
import { MemoryOrderedStore } from "../../support/fakes/memory-ordered-store.js";
import { testMemory } from "../../support/fakes/test-memory.js";
import { openOn } from "../../support/store-fixture.js";

test("a forced start saves its forced id before it changes the log", async () => {
  const steps: string[] = [];
  const members = [1n, 2n, 3n].map((id) => ({ id, name: `m${id}`, peerUrls: [`http://m${id}:2380`] }));
  const record = { dataId: "d1", backupId: "", inLog: true, known: {} };
  const opened = {
    log: { append: async () => steps.push("log appended") },
    recovered: { ...foundingLog(members), snapshotRecord: { index: 0, term: 0 } },
    identity: { memberId: 1n },
    knownPeers: new KnownPeers(record, () => steps.push("lineage changed")),
    lineageSaved: () => nextTurn().then(() => steps.push("lineage saved")),
  };
  const ports = {
    log: Promise.resolve(opened),
    store: await openOn(new MemoryOrderedStore()),
    memory: testMemory,
    clock: { nowMs: Date.now },
    headroom: { logIsLarge: false },
    random: Dice.of(1, "ids").random,
  };
  await loadState({ forceNewCluster: true } as AssembleOptions, ports as unknown as MemberPorts, stateOf);
  expect(steps).toEqual(["lineage changed", "lineage saved", "log appended"]);
});
