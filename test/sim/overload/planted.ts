/** Bugs that a run can put into the rules against overload. Each function plants one, and returns the function that removes it. */
import { AdmissionQueue } from "../../../src/core/admission/queue.js";
import type { Caller } from "../../../src/core/auth/caller.js";
import type { RaftNode } from "../../../src/core/raft/node.js";
import { type Handshake, Handshakes } from "../../../src/loop/handshakes.js";
import type { LoopSource } from "../../../src/loop/port.js";
import { HealthMonitor } from "../../../src/member/health/health-monitor.js";
import { LeaseTiming } from "../../../src/member/leases/lease-timing.js";
import type { Proposal } from "../../../src/member/requests/proposal.js";
import { MemberRequests } from "../../../src/member/requests/requests.js";
import { WritesInFlight } from "../../../src/member/requests/writes-in-flight.js";
import { replaceMethod } from "../../support/planted/replace-method.js";
import { requestTimeoutMs } from "../machine/process.js";

const answering = (owner: { prototype: object }, method: string, answer: unknown) => () =>
  replaceMethod(owner.prototype, method, () => () => answer);

const bugs = {
  "a timeout that cuts every deadline": () =>
    replaceMethod(
      MemberRequests.prototype,
      "untilMs",
      () => (nowMs: number, caller: Caller) => Math.min(caller.untilMs, nowMs + requestTimeoutMs),
    ),
  "a slow disk that is taken for a queue": answering(HealthMonitor, "quorumDiskMs", 0),
  "handshakes that starve, and delay every expiry": () => {
    type Parts = { source: LoopSource; waiting: Set<Handshake> };
    const removals = [
      replaceMethod(
        Handshakes.prototype,
        "serveOthers",
        () =>
          async function (this: Parts) {
            for (let turns = 0; turns < 2; turns++) await this.source.nextTurn();
          },
      ),
      replaceMethod(
        Handshakes.prototype,
        "backlogMs",
        () =>
          function (this: Parts) {
            const [oldest] = this.waiting;
            return oldest === undefined ? 0 : this.source.nowMs() - oldest.sinceMs;
          },
      ),
    ];
    return () => {
      for (const remove of removals) remove();
    };
  },
  "a window without a bound": answering(WritesInFlight, "room", "any"),
  "a queue that starts calls at their last moment": answering(AdmissionQueue, "refuses", false),
  "a queue that refuses all who wait": answering(AdmissionQueue, "refuses", true),
  "a refused write that takes effect": () =>
    replaceMethod(
      AdmissionQueue.prototype,
      "refuses",
      (usual) =>
        function (this: { capacity: { deps: { core: { raft: RaftNode } } } }, ...call: never[]) {
          const isRefused = usual.apply(this, call);
          if (isRefused) this.capacity.deps.core.raft.propose([(call[0]! as Proposal).data!.slice()]);
          return isRefused;
        },
    ),
  /** A run without rules has this one. */
  "no delay of expiry": answering(LeaseTiming, "reportBacklog", undefined),
};

export type OverloadBug = keyof typeof bugs;

export async function planted<Result>(
  bug: OverloadBug | undefined,
  run: () => Promise<Result>,
): Promise<Result> {
  const remove = bug && bugs[bug]();
  try {
    return await run();
  } finally {
    remove?.();
  }
}
