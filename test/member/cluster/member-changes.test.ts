/** How a member brings changes of the members to a leader. If this fails, a repaired member can be missing for good. */
import { expect, test } from "vitest";
import { isStoreError, storeError } from "../../../src/base/etcd/errors.js";
import type { MemberChange } from "../../../src/core/membership/change.js";
import type { Clock } from "../../../src/core/ports/clock.js";
import type { ChangeDecision, ChangeRequest } from "../../../src/core/ports/peer-rpcs.js";
import { LeaderWatch } from "../../../src/member/cluster/leader-watch.js";
import { MemberChanges } from "../../../src/member/cluster/member-changes.js";
import { patientClient } from "../../support/fakes/callers.js";
import { defaultTimers, type Parts } from "../fakes.js";

const noEtcd = { runsEtcd: () => false, members: () => [] };

/** Two leaders, one after the other. The first one is lost when it has made half of the change, after 3 s. */
class TwoLeaders {
  nowMs = 0;
  readonly call = { cancelled: false };
  readonly requests: ChangeRequest[] = [];
  private readonly leaders = new LeaderWatch({ electionMs: 1_000, startedMs: 0 });

  change(change: MemberChange, untilMs: number): Promise<unknown> {
    const clock: Clock = {
      nowMs: () => this.nowMs,
      monotonicMs: () => this.nowMs,
      every: () => () => {},
      after: (delayMs, fire) => {
        const timer = setImmediate(() => {
          this.nowMs += delayMs;
          fire();
        });
        return () => clearImmediate(timer);
      },
    };
    this.leaders.changed(1n, 0);
    const decide = async (request: ChangeRequest): Promise<ChangeDecision> => {
      this.requests.push(request);
      if (this.requests.length > 1) return { kind: "done", changed: { id: 4n, members: [] }, index: 5 };
      this.nowMs += 3_000;
      this.call.cancelled = true;
      throw storeError("TimeoutDueToLeaderFail");
    };
    const changes = new MemberChanges({ ...defaultTimers, memberId: 1n, requestTimeoutMs: 7_000 }, {
      core: { applied: 5, state: { membership: noEtcd } },
      decisions: { decide, checkCutOff: () => {}, steadyMembers: () => [] },
      selfManaged: { checkChange() {} },
      leaders: this.leaders,
      peers: { ask: () => expect.unreachable() },
      clock,
    } as unknown as Parts);
    return changes.change(change, { ...patientClient, untilMs, call: this.call });
  }
}

test("a repair is finished by the next leader, also when its caller has given up", async () => {
  const cluster = new TwoLeaders();
  const repair: MemberChange = { kind: "repair", id: 3n, peerUrls: ["http://127.0.0.1:1"] };
  expect(await cluster.change(repair, 2_000)).toMatchObject({ id: 4n });
  expect(cluster.requests.map(({ isRepeated }) => isRepeated)).toEqual([false, true]);
});

test("other changes end with their caller", async () => {
  const cluster = new TwoLeaders();
  await expect(cluster.change({ kind: "remove", id: 3n }, 2_000)).rejects.toSatisfy((error) =>
    isStoreError(error, "Timeout"),
  );
  expect(cluster.requests).toHaveLength(1);
});

test("a cancelled change does not go to the next leader", async () => {
  const cluster = new TwoLeaders();
  await expect(cluster.change({ kind: "remove", id: 3n }, 9_000)).rejects.toThrow("Canceled");
  expect(cluster.requests).toHaveLength(1);
});
