/** If this fails, a copy runs beside its member, or a member stops for a process that is no copy of it. */
import { expect, test } from "vitest";
import { isTwin, type ProcessIdentity } from "../../../src/core/identity/origin.js";

const own = { dataId: "d", forcedId: "", processId: "p" };

test.each<[string, Partial<ProcessIdentity>, boolean]>([
  ["another process with the same data", { processId: "q" }, true],
  ["the process itself", {}, false],
  ["a process with other data", { dataId: "e", processId: "q" }, false],
  ["a copy that was forced", { forcedId: "f", processId: "q" }, false],
])("whether %s is a twin", (_name, change, expected) => {
  expect(isTwin({ ...own, ...change }, own)).toBe(expected);
});
