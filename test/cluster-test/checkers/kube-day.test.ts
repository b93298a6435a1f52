/** The judges of `npm run cluster-test -- kube-day` find each broken promise, and accept a day that keeps them. */
import { describe, expect, test } from "vitest";
import {
  checkLead,
  type LeadFigures,
  leadFigures,
  type Renewal,
} from "../../../cluster-test/scenarios/kubernetes/leads.js";
import type { Deployment, KubeObject, Pod } from "../../../cluster-test/scenarios/kubernetes/objects.js";
import {
  checkOutcome,
  type Outcome,
  type Views,
} from "../../../cluster-test/scenarios/kubernetes/outcome.js";

function node(name: string, version: number): KubeObject {
  return { metadata: { name, resourceVersion: `${version}` } };
}

function deployment(roll: string, status: Deployment["status"] = {}): Deployment {
  return {
    metadata: { name: "web", resourceVersion: "9", generation: 2 },
    spec: { replicas: 2, template: { metadata: { labels: { app: "web", roll } } } },
    status: { observedGeneration: 2, replicas: 2, updatedReplicas: 2, availableReplicas: 2, ...status },
  };
}

function pod(name: string, version: number, roll = "1", phase = "Running"): Pod {
  return {
    metadata: { name, resourceVersion: `${version}`, labels: { app: "web", roll } },
    status: { phase },
  };
}

/** List, watch and store all show these. */
function agreed<Item extends KubeObject>(...listed: readonly Item[]): Views<Item> {
  const stored = new Map(listed.map(({ metadata }) => [metadata.name, metadata.resourceVersion!]));
  return { listed, watched: listed, stored };
}

describe("the end of a day", () => {
  const [a, b] = [pod("a", 7), pod("b", 8)];
  const pods = agreed(a, b);
  const right: Outcome = {
    acknowledged: { nodes: ["one", "two"], replicas: 2, rolls: new Map([["web", "1"]]) },
    nodes: agreed(node("one", 2), node("two", 3)),
    deployments: agreed(deployment("1")),
    pods,
  };
  const withStatus = (status: Deployment["status"]): Partial<Outcome> => ({
    deployments: agreed(deployment("1", status)),
  });

  test("is right if all that was acknowledged is there and runs", () => {
    expect(() => checkOutcome(right)).not.toThrow();
  });

  test.each<[string, Partial<Outcome>, string]>([
    ["a node is lost", { nodes: agreed(node("one", 2)) }, "two is lost"],
    ["a deployment is lost", { deployments: agreed() }, "deployments has web at undefined, not at 1"],
    ["a roll is lost", { deployments: agreed(deployment("0")) }, "deployments has web at 0, not at 1"],
    ["the controller has not seen a roll", withStatus({ observedGeneration: 1 }), "web is not complete"],
    ["a roll is stuck", withStatus({ updatedReplicas: 1 }), "web is not complete"],
    ["a pod is not available", withStatus({ availableReplicas: 1 }), "web is not complete"],
    ["a deployment counts an old pod", withStatus({ replicas: 3 }), "web is not complete"],
    ["a pod is lost", { pods: agreed(a) }, "web (roll 1, Running) at 1, not at 2"],
    ["a deleted pod comes back", { pods: agreed(a, b, pod("old", 4, "0")) }, "web (roll 0, Running) at 1"],
    [
      "the status of a pod is lost",
      { pods: agreed(pod("a", 6, "1", "Pending"), b) },
      "(roll 1, Pending) at 1",
    ],
    [
      "the watch misses a change",
      { pods: { ...pods, watched: [pod("a", 6), b] } },
      "the watch of pods has a at 6, not at 7",
    ],
    [
      "the watch misses a deletion",
      { pods: { ...pods, watched: [a, b, pod("old", 4)] } },
      "the watch of pods has old at 4",
    ],
    [
      "only the cache of the API server has a pod",
      { pods: { ...pods, stored: agreed(a).stored } },
      "the store of pods has b at undefined, not at 8",
    ],
  ])("is wrong if %s", (_, change, message) => {
    expect(() => checkOutcome({ ...right, ...change })).toThrow(message);
  });
});

describe("the lead of a controller", () => {
  function renewals(holder: string, ...seconds: readonly number[]): readonly Renewal[] {
    return seconds.map((second) => ({ holder, atMs: 1_000 * second }));
  }
  const steady = leadFigures({ renewals: renewals("first", 0, 2, 4, 6), exits: 0 });
  const held = (untilSecond: number): LeadFigures =>
    leadFigures({ renewals: renewals("first", 0, 2, untilSecond, untilSecond + 2), exits: 0 });
  const lost = (untilSecond: number): LeadFigures =>
    leadFigures({ renewals: [...renewals("first", 0, 2), ...renewals("second", untilSecond)], exits: 1 });

  test("counts an exit and the takeover after it as one loss, which lasts from the last renewal", () => {
    expect(lost(30)).toEqual({ losses: 1, longestGapMs: 28_000 });
  });

  test("is lost if only the Lease or only the process shows it", () => {
    const takenOver = [...renewals("first", 0), ...renewals("second", 2)];
    expect(leadFigures({ renewals: takenOver, exits: 0 }).losses).toBe(1);
    expect(leadFigures({ renewals: renewals("first", 0, 2), exits: 1 }).losses).toBe(1);
  });

  test("cannot be judged without renewals", () => {
    expect(() => leadFigures({ renewals: renewals("first", 0), exits: 0 })).toThrow("never renewed");
  });

  test.each<[string, LeadFigures, LeadFigures]>([
    ["one renewal got no answer", held(11), steady],
    ["it was lost as with etcd", lost(30), lost(28)],
    ["it was lost only with etcd", steady, lost(28)],
  ])("is good enough if %s", (_, ours, etcd) => {
    expect(() => checkLead("scheduler", ours, etcd)).not.toThrow();
  });

  test.each<[string, LeadFigures, LeadFigures, string]>([
    ["renewals failed for longer", held(11.5), steady, "for 9500 ms, with etcd for 2000 ms"],
    ["it was lost, and with etcd only almost", lost(18), held(13), "more often: 1, with etcd 0"],
    ["it was lost for longer", lost(40), lost(28), "for 38000 ms, with etcd for 26000 ms"],
  ])("is worse than with etcd if %s", (_, ours, etcd, message) => {
    expect(() => checkLead("scheduler", ours, etcd)).toThrow(message);
  });
});
