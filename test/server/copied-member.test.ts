/** How a server connects the guards against copies. If these fail, a guard that its own test proves is never asked. */
import { expect, onTestFinished, test, vi } from "vitest";
import { Later } from "../../src/base/async/later.js";
import { nextTurn } from "../../src/base/async/next-turn.js";
import { silentLogger } from "../../src/base/logger.js";
import { twinConflict } from "../../src/core/identity/conflicts.js";
import { startCluster, type TestMember } from "../../src/embedded/testing.js";
import { checkData } from "../../src/server/compose-member.js";
import type { RunningServer } from "../../src/server/embed.js";
import { patienceMs } from "../support/patience.js";
import { configOf } from "./flags/loaded.js";

const runningOf = (member: TestMember) => (member as unknown as { server: RunningServer }).server.member;

async function pair() {
  const cluster = await startCluster({ members: 2, clock: "virtual" });
  onTestFinished(() => {
    vi.restoreAllMocks();
    return cluster.stop();
  });
  const [one, two] = [runningOf(cluster.members[0]!), runningOf(cluster.members[1]!)];
  const record = two.cluster.members().find(({ id }) => id === two.memberId)!;
  const callTwo = () =>
    one.parts.peers.askUnlinked({ id: record.id, urls: record.peerUrls }, "vitals", undefined, patienceMs);
  return { cluster, one, two, record, callTwo };
}

test("a peer's call ends the wait for the own URL, and tells which URL it has dialled", async () => {
  const { two, record, callTwo } = await pair();
  const [admit, noteCall] = [
    vi.spyOn(two.parts.links, "admit"),
    vi.spyOn(two.parts.reachability, "noteCall"),
  ];
  await callTwo();
  expect(admit).toHaveBeenCalled();
  expect(noteCall).toHaveBeenCalledWith(new URL(record.peerUrls[0]!).host);
});

test("a process that a peer refuses as a copy stops serving, and accepts no call of a member", async () => {
  const { one, two, callTwo } = await pair();
  vi.spyOn(one.parts.peers, "isTwin").mockResolvedValue(true);
  // It connects again, and is checked.
  two.parts.peers.setPeers([]);
  two.parts.peers.setPeers(two.cluster.members().map(({ id, peerUrls: urls }) => ({ id, urls })));
  await expect.poll(() => two.identity.stopReason).toContain("it is a copy");
  vi.restoreAllMocks();
  await expect(callTwo()).rejects.toThrow("the called process is a copy");
});

test("a copy of a member is no reason to refuse its repair", async () => {
  const { cluster, one, record } = await pair();
  vi.spyOn(one.identity, "conflicts").mockReturnValue([twinConflict(record, [])]);
  vi.spyOn(one.cluster, "members").mockReturnValue([]);
  // The next check refuses, so that the cluster stays as it is.
  await expect(cluster.members[0]!.client().cluster.memberRepair(record.id)).rejects.toThrow(
    "member not found",
  );
});

test("a member compares its data with those of its peers only once it may have links to them", async () => {
  const { two } = await pair();
  const checked = new Later<void>();
  vi.spyOn(two.parts.links, "checked").mockImplementation(async () => checked);
  const compare = vi.spyOn(two.parts.checks, "checkAtStart").mockResolvedValue();
  const config = await configOf(["--name=m2", "--feature-gates=InitialCorruptCheck=true"]);
  const checking = checkData(config, two, silentLogger);
  await nextTurn();
  expect(compare).not.toHaveBeenCalled();
  checked.resolve();
  await checking;
  expect(compare).toHaveBeenCalledOnce();
});
