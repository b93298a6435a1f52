/** If this fails, a member that is being rebuilt holds the calls of its clients, or one that waits for an operator hides that from them. */
import { expect, onTestFinished, test, vi } from "vitest";
import { emptyBytes } from "../../src/base/bytes.js";
import { MetricRegistry } from "../../src/base/etcd/metrics.js";
import { silentLogger } from "../../src/base/logger.js";
import { DegradedPolicy } from "../../src/net/api/routing/degraded.js";
import { openRouting } from "../../src/server/compose-routing.js";
import { nodeClock } from "../../src/server/process/node-clock.js";
import { patientCall } from "../support/fakes/callers.js";
import { configOf } from "./flags/loaded.js";

test.each([true, false])(
  "a learner that has not caught up redirects calls only if it awaits its promotion: %s",
  async (awaitsPromotion) => {
    const member = {
      memberId: 1n,
      health: { canServe: true, mitigates: true, onChange: () => () => {} },
      gate: { admits: () => false, onChange() {} },
      cluster: { isLearner: true, awaitsPromotion, members: () => [{ id: 1n, peerUrls: ["http://m1:1"] }] },
      parts: { keeper: {} },
    };
    const deps = { clock: nodeClock, logger: silentLogger, registry: new MetricRegistry(), instances: [] };
    const listened = vi.spyOn(DegradedPolicy.prototype, "onChange");
    onTestFinished(() => listened.mockRestore());
    onTestFinished(openRouting(await configOf([]), member as never, deps as never).close);
    const decision = (listened.mock.contexts[0] as DegradedPolicy).routes({
      method: { kind: "unary", path: "/etcdserverpb.KV/Put" },
      call: { ...patientCall, metadata: (key) => (key === "client-api-version" ? "3.7" : undefined) },
      ...{ need: "primary", request: emptyBytes, isForwarded: false },
    });
    expect(decision?.redirect === true).toBe(awaitsPromotion);
  },
);
