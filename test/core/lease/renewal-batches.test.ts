/** Keep-alives forwarded to the leader. If these fail, clients of a follower lose leases that they keep alive. */
import { expect, test } from "vitest";
import { nextTurn } from "../../../src/base/async/next-turn.js";
import { limits } from "../../../src/base/limits.js";
import type { RenewalOutcome } from "../../../src/core/lease/renewal.js";
import type { PeerAsker } from "../../../src/core/ports/peer-rpcs.js";
import { RenewalBatches } from "../../../src/member/leases/renewal-batches.js";

interface Call {
  readonly leader: bigint;
  readonly leases: readonly bigint[];
  readonly answer: (answers: readonly RenewalOutcome[]) => void;
  readonly fail: (error: Error) => void;
}

/** Collects the calls, so that the test decides when they are answered. */
class SlowPeers {
  readonly calls: Call[] = [];

  readonly ask = ((leader: bigint, question: string, leases: readonly bigint[]) => {
    expect(question).toBe("renewLeases");
    return new Promise<readonly RenewalOutcome[]>((answer, fail) =>
      this.calls.push({ leader, leases, answer, fail }),
    );
  }) as PeerAsker["ask"];
}

test("keep-alives of one turn are sent in one call, and each gets its own answer", async () => {
  const peers = new SlowPeers();
  const batches = new RenewalBatches({ timeoutMs: 1_000 }, { peers });
  const asked = [1n, 2n, 3n].map((lease) => batches.renew(9n, lease));
  await nextTurn();
  expect(peers.calls.map(({ leases }) => leases)).toEqual([[1n, 2n, 3n]]);
  peers.calls[0]!.answer([10, "gone", "notLeader"]);
  expect(await Promise.all(asked)).toEqual([10, "gone", "notLeader"]);
});

test("a failed call fails all keep-alives in it, and no others", async () => {
  const peers = new SlowPeers();
  const batches = new RenewalBatches({ timeoutMs: 1_000 }, { peers });
  const lost = batches.renew(9n, 1n).catch((error: Error) => error.message);
  await nextTurn();
  const kept = batches.renew(9n, 2n);
  await nextTurn();
  peers.calls[0]!.fail(new Error("no link"));
  peers.calls[1]!.answer([5]);
  expect([await lost, await kept]).toEqual(["no link", 5]);
});

test("after a change of leader, no keep-alive waits for the old leader", async () => {
  const peers = new SlowPeers();
  const batches = new RenewalBatches({ timeoutMs: 60_000 }, { peers });
  const atOld = batches.renew(9n, 1n);
  await nextTurn();
  const gathering = batches.renew(9n, 2n);
  batches.leaderChanged(8n);
  expect(await Promise.all([atOld, gathering])).toEqual(["notLeader", "notLeader"]);
  const atNew = batches.renew(8n, 1n);
  await nextTurn();
  batches.leaderChanged(8n);
  peers.calls.at(-1)!.answer([7]);
  expect(await atNew).toBe(7);
});

test("calls to an old leader that hangs keep no place from those to the next leader", async () => {
  const peers = new SlowPeers();
  const batches = new RenewalBatches({ timeoutMs: 60_000 }, { peers });
  for (let at = 0; at < limits.renewalCallsMax; at++) {
    void batches.renew(9n, BigInt(at));
    await nextTurn();
  }
  batches.leaderChanged(8n);
  void batches.renew(8n, 1_001n);
  await nextTurn();
  expect(peers.calls.at(-1)).toMatchObject({ leader: 8n, leases: [1_001n] });
});

test("at most renewalCallsMax calls are under way, and later keep-alives are sent together", async () => {
  const peers = new SlowPeers();
  const batches = new RenewalBatches({ timeoutMs: 1_000 }, { peers });
  for (let at = 0; at < limits.renewalCallsMax; at++) {
    void batches.renew(9n, BigInt(at));
    await nextTurn();
  }
  const late = [batches.renew(9n, 1_001n), batches.renew(9n, 1_002n)];
  await nextTurn();
  expect(peers.calls).toHaveLength(limits.renewalCallsMax);
  peers.calls[0]!.answer([1]);
  await nextTurn();
  await nextTurn();
  expect(peers.calls.at(-1)!.leases).toEqual([1_001n, 1_002n]);
  peers.calls.at(-1)!.answer([3, 4]);
  expect(await Promise.all(late)).toEqual([3, 4]);
});

test("keep-alives wait no longer than a tick behind calls that the leader does not answer", async () => {
  const peers = new SlowPeers();
  const batches = new RenewalBatches({ timeoutMs: 1_000 }, { peers });
  for (let at = 0; at < limits.renewalCallsMax + 2; at++) {
    void batches.renew(9n, BigInt(at));
    await nextTurn();
  }
  batches.tick();
  batches.tick();
  expect(peers.calls.slice(limits.renewalCallsMax).map(({ leases }) => leases.length)).toEqual([2]);
});
