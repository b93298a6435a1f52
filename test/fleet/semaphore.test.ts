/** If these texts change, airlock and locksmith misread the store, and machines reboot together. */
import { execFileSync } from "node:child_process";
import { describe, expect, test } from "vitest";
import { readMachineIds, zincatiId } from "../../src/fleet/machine-ids.js";
import { readIdentity } from "../../src/fleet/rules/identity.js";
import {
  airlockKey,
  airlockValue,
  groupOfKey,
  locksmithKey,
  locksmithValue,
  parseAirlock,
  parseLocksmith,
  RebootDataError,
  withHolder,
} from "../../src/fleet/rules/semaphore.js";
import { isWindowOpen, windowProblem } from "../../src/fleet/rules/windows.js";
import { findProgram } from "../support/processes/server-binary.js";

describe("keys and values", () => {
  test("are those that airlock and locksmith write", () => {
    expect(airlockKey("default")).toBe("com.coreos.airlock/groups/default/v1/semaphore");
    expect(locksmithKey("")).toBe("coreos.com/updateengine/rebootlock/semaphore");
    expect(locksmithKey("a b*é")).toBe("coreos.com/updateengine/rebootlock/groups/a+b%2A%C3%A9/semaphore");
    for (const group of ["", "a b*é"])
      expect(groupOfKey(locksmithKey(group))).toEqual({ kind: "locksmith", group });
    expect(airlockValue({ slots: 2, holders: ["a<b", "c"] })).toBe(
      '{"total_slots":2,"holders":["a\\u003cb","c"]}',
    );
    expect(locksmithValue({ slots: 1, holders: ["a", "b"] })).toBe(
      '{"semaphore":-1,"max":1,"holders":["a","b"]}',
    );
    const first = '{"semaphore":1,"max":1,"holders":null}';
    expect(locksmithValue(parseLocksmith("k", first))).toBe(first);
  });

  test("holders stand in byte order, which is not the order of JavaScript", () => {
    const holders = ["\u{1f600}", "\uff5e", "b", "B"];
    const semaphore = holders.reduce(withHolder, { slots: 4, holders: [] });
    expect(semaphore.holders).toEqual(["B", "b", "\uff5e", "\u{1f600}"]);
  });

  test.each([["{"], ["[]"], ["null"], ['{"total_slots":"1"}'], ['{"total_slots":1,"holders":[1]}']])(
    "%s is damage, and the error names the key",
    (value) => {
      expect(() => parseAirlock("some/key", value)).toThrow(RebootDataError);
      expect(() => parseAirlock("some/key", value)).toThrow("some/key");
    },
  );

  test("a machine id gives the id that Zincati sends", () => {
    expect(zincatiId("0123456789abcdef0123456789abcdef")).toBe("583627a932274834a8ebd99f4ed41c0d");
    const systemd = findProgram("systemd-id128");
    const own = readMachineIds();
    if (systemd === undefined || own === undefined) return;
    const application = "--app-specific=de35106b6ec24688b63afddaa156679b";
    const expected = execFileSync(systemd, ["machine-id", application], { encoding: "utf8" });
    expect(own.zincati).toBe(expected.trim());
  });
});

describe("requests", () => {
  const body = (id: unknown, group: unknown): string => JSON.stringify({ client_params: { id, group } });

  test("need an id and a group that a key can have", () => {
    expect(readIdentity(body("A", "workers.1"))).toEqual({ id: "A", group: "workers.1" });
    expect(readIdentity("{")).toMatchObject({ kind: "decode_error" });
    const wrongIds = ["", 1, "\ud800", "i".repeat(300)].map((id) => body(id, "g"));
    const wrongGroups = ["", null, "a b", "g".repeat(300)].map((group) => body("i", group));
    for (const text of [...wrongIds, ...wrongGroups, "null", "{}"])
      expect(readIdentity(text), text).toMatchObject({ kind: "invalid_client_identity" });
  });
});

describe("windows", () => {
  // On Sunday, 2026-03-29, the clocks in Berlin go from 02:00 to 03:00.
  test.each([
    ["Mon-Fri 22:00-04:00", "2026-03-27T21:30:00Z", true],
    ["Mon-Fri 22:00-04:00", "2026-03-28T02:30:00Z", true],
    ["Mon-Fri 22:00-04:00", "2026-03-28T03:30:00Z", false],
    ["Mon-Fri 22:00-04:00", "2026-03-28T21:30:00Z", false],
    ["Sat-Mon 00:00-24:00", "2026-03-30T21:59:00Z", true],
    ["Sat-Mon 00:00-24:00", "2026-03-30T22:00:00Z", false],
    ["sun 03:00-05:00", "2026-03-29T01:00:00Z", true],
    ["sun 03:00-05:00", "2026-03-29T00:59:00Z", false],
    ["03:00-05:00", "2026-03-31T01:30:00Z", true],
  ])("%s at %s in Berlin: %s", (window, at, open) => {
    expect(isWindowOpen([window], "Europe/Berlin", Date.parse(at))).toBe(open);
  });

  test("say what is wrong with them", () => {
    expect(windowProblem("Mon 22:00-04:00")).toBeUndefined();
    const wrong = [
      "",
      "Mon",
      "Foo 01:00-02:00",
      "25:00-26:00",
      "01:70-02:00",
      "01:00-01:00",
      "Mon 1:00-2:00",
    ];
    for (const text of wrong) expect(windowProblem(text), text).toBeDefined();
    expect(isWindowOpen([], "UTC", 0)).toBe(true);
  });
});
