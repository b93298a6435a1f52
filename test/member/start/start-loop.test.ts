/** If these fail, any call makes a copy ignore --force-new-cluster, or a survivor ignores it for data that nobody can use. */
import { expect, test } from "vitest";
import { silentLogger } from "../../../src/base/logger.js";
import type { Disk } from "../../../src/core/start/disk.js";
import { StartLoop } from "../../../src/member/start/start-loop.js";
import { member } from "../../core/start/heard.js";

/** It has the flag, and hears a member of its cluster. It is stopped when it first waits. */
function forcing(kind: Disk["kind"]): StartLoop {
  const stop = new AbortController();
  const place = {
    memberId: 1n,
    peerUrls: ["http://a:1"],
    isAdvertised: true,
    hasOwnList: false,
    flagUse: "fresh" as const,
    unlistedUrls: [],
  };
  const options = { state: "auto", name: "a", initialMembers: [], forceNewCluster: true, place };
  return new StartLoop(options as never, { kind, hasFiles: true }, {
    clock: { monotonicMs: () => 0, after: () => stop.abort("waits") },
    logger: silentLogger,
    stopSignal: stop.signal,
    newDataId: () => "a",
    hear: async () => ({ answers: [member("b")] }),
  } as never);
}

test.each([
  [["copy:1"], "force_copy"],
  [["a:1"], "force_ambiguous"],
  [["a:1", "service:1"], "force_ambiguous"],
])("only a call to the stored URL shows that a process is the member: %j, %s", async (authorities, code) => {
  const loop = forcing("intact");
  for (const authority of authorities) loop.noteCall(authority);
  const reason = await loop.run().then(
    (step) => step.kind === "start" && step.warning,
    () => loop.waiting,
  );
  expect(reason).toMatchObject({ code });
});

test.each([
  ["intact", false],
  ["damaged", true],
  ["rolledBack", true],
] as const)("a process whose data are %s tells the others that they are unusable: %s", (kind, isDamaged) => {
  expect(forcing(kind).process).toMatchObject({ hasData: true, isDamaged });
});
