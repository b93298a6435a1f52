/** If these fail, a member takes strangers for root, or one without a quorum withholds the last copy of the data. */
import { expect, test, vi } from "vitest";
import { emptyBytes } from "../../../src/base/bytes.js";
import { encodeRaftRequest, RequestField } from "../../../src/core/apply/raft-request.js";
import { anonymous, ownServer } from "../../../src/core/auth/caller.js";
import { EntryType } from "../../../src/core/raft/types.js";
import { ClientGate } from "../../../src/member/access/client-gate.js";
import { defaultTimers } from "../fakes.js";

/** A member that has restarted without a quorum, and without authentication. */
function restarted() {
  const [on, onBusyChange] = [vi.fn(), vi.fn()];
  const own = { clientUrls: ["url"] };
  let nowMs = 0;
  const state = {
    auth: { enabled: false, epoch: Symbol() },
    replication: { isResyncing: false },
    membership: { member: () => own },
  };
  const deps = {
    core: { state, ahead: [] as object[] },
    driver: { on, onTick() {} },
    clock: { monotonicMs: () => nowMs, after: () => () => {} },
    cluster: { isCutOff: true },
    intake: { isPaused: false },
    keeper: { busy: false, onBusyChange },
  };
  const gate = new ClientGate({ memberId: 1n, ...defaultTimers }, deps as never);
  const turn = (ms: number, reads: readonly number[] = []): void => {
    nowMs += ms;
    on.mock.lastCall![2]({ reads });
  };
  const setBusy = (busy: boolean): void => {
    deps.keeper.busy = busy;
    onBusyChange.mock.lastCall![0]();
  };
  const known = () => (["current", "stored", "none"] as const).find((needed) => gate.admits(needed));
  return { ...deps, ...state, own, gate, turn, setBusy, known };
}

type Step = (member: ReturnType<typeof restarted>) => unknown;
const data = encodeRaftRequest({
  id: 1n,
  identity: anonymous,
  field: RequestField.AuthEnable,
  body: emptyBytes,
});
const hasLeader: Step = ({ cluster }) => Object.assign(cluster, { isCutOff: false });

test.each<[string, string, Step]>([
  ["has no quorum", "stored", () => {}],
  ["is catching up", "none", hasLeader],
  [
    "has no space to catch up",
    "stored",
    (member) => [hasLeader(member), Object.assign(member.intake, { isPaused: true })],
  ],
  ["has never joined", "none", ({ own }) => own.clientUrls.pop()],
  [
    "has `auth enable` only in its log",
    "none",
    ({ core }) => core.ahead.push({ type: EntryType.Normal, data }),
  ],
])("after an election timeout, a member that %s knows the permissions: %s", (_state, known, prepare) => {
  const member = restarted();
  prepare(member);
  member.turn(999);
  expect([member.known(), member.gate.refusal]).toEqual(["none", undefined]);
  member.turn(1);
  expect([member.known(), member.gate.refusal !== undefined]).toEqual([known, known === "none"]);
  member.turn(0, [1]);
  expect(member.known()).toBe("current");
});

test("a serializable read waits for a short load of a snapshot, and is refused during a long one", async () => {
  const { gate, turn, setBusy, known } = restarted();
  turn(5_000, [1]);
  setBusy(true);
  expect(known()).toBe("none");
  const passed = gate.pass("stored", ownServer);
  setBusy(false);
  await passed;
  setBusy(true);
  turn(1_000);
  await expect(gate.pass("stored", ownServer)).rejects.toThrow("applying a snapshot");
});

test.each<[string, Step]>([
  ["its own log", ({ turn }) => [turn(0), turn(0)]],
  ["a snapshot", ({ setBusy }) => setBusy(false)],
])("a member that hears of `auth enable` from %s has its open calls reviewed, once", (_source, hear) => {
  const member = restarted();
  const review = vi.fn();
  member.turn(0, [1]);
  member.gate.onAuthChange(review);
  Object.assign(member.auth, { enabled: true, epoch: Symbol() });
  hear(member);
  expect(review).toHaveBeenCalledOnce();
});

test("a state that is empty or half replaced says nothing about the users", () => {
  const { gate, turn, setBusy } = restarted();
  expect(gate.knowsPermissions).toBe(false);
  turn(0, [1]);
  expect(gate.knowsPermissions).toBe(true);
  setBusy(true);
  expect(gate.knowsPermissions).toBe(false);
});
