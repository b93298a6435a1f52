/** The checker of `npm run cluster-test -- kubernetes` finds what Kubernetes would suffer from: a lost object or event. */
import { describe, expect, test } from "vitest";
import { checkHistory, type History } from "../../../cluster-test/scenarios/kubernetes/config-maps.js";
import type { KubeWatchEvent } from "../../../cluster-test/scenarios/kubernetes/objects.js";

function event(type: KubeWatchEvent["type"], name: string, count: string, version: number): KubeWatchEvent {
  return { type, object: { metadata: { name, resourceVersion: String(version) }, data: { count } } };
}

/** One object is changed twice and stays, the other is deleted. */
const right: History = {
  changes: [
    { name: "kept", count: "1", version: 5 },
    { name: "gone", count: "1", version: 6 },
    { name: "kept", count: "2", version: 7 },
    { name: "gone", count: undefined, version: undefined },
  ],
  events: [
    event("ADDED", "kept", "1", 5),
    event("ADDED", "gone", "1", 6),
    event("MODIFIED", "kept", "2", 7),
    event("DELETED", "gone", "1", 8),
  ],
  stored: new Map([["kept", "2"]]),
};

function withoutEvent(at: number): History {
  return { ...right, events: right.events.filter((_, other) => other !== at) };
}

describe("the history of an API server", () => {
  test("is right if the list and the watch show all changes", () => {
    expect(() => checkHistory(right)).not.toThrow();
  });

  test.each<[string, History, string]>([
    ["an object is lost", { ...right, stored: new Map() }, "the list has kept at undefined, not at 2"],
    ["a change is lost", { ...right, stored: new Map([["kept", "1"]]) }, "the list has kept at 1, not at 2"],
    [
      "a deleted object comes back",
      { ...right, stored: new Map([...right.stored, ["gone", "1"]]) },
      "the list has gone at 1, not at undefined",
    ],
    ["the newest event is lost", withoutEvent(2), "the watch has kept at 1, not at 2"],
    ["an event between others is lost", withoutEvent(0), "the watch has no event for kept 1 5"],
    ["the event of a deletion is lost", withoutEvent(3), "the watch has gone at 1, not at undefined"],
  ])("is wrong if %s", (_, history, message) => {
    expect(() => checkHistory(history)).toThrow(message);
  });
});
