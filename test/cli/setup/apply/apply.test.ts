/** If this fails, a host gets a version that the directory lacks, or an admin is not told why a member's log is missing. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { HostError, Session } from "../../../../src/cli/setup/apply/session.js";
import { freePortRow } from "../../../support/network/ports.js";
import { parent, read, setup, succeeds, useNewDirectory } from "../offline.js";

beforeEach(useNewDirectory);

test("apply saves a version before a host gets it, and says why the journal of a member that exits cannot be read", async () => {
  await succeeds("cluster", `127.0.0.1:${await freePortRow(3)}`);
  writeFileSync(join(parent, "new.deb"), "!<arch>\ndebian-binary");
  const report = new Map<string, string>();
  const starts: boolean[] = [];
  const request: Session["request"] = async (verb, inputs = {}) => {
    if (verb === "log") throw new HostError("No journal files were found.", false);
    if (verb === "claim") {
      expect(String(inputs["files/history"])).toBe(read("history"));
      const lines = read("history").trim().split("\n");
      report.set("history", `${lines[0]} ${lines.at(-1)}`);
      if ("formed" in inputs) report.set("text formed", btoa(String(inputs.formed)));
    }
    if (verb === "start") {
      starts.push("with-package" in inputs);
      report.set("text settings.env", inputs["files/settings.env"]!.toString("base64"));
      report.set("data", "yes");
    }
    return [...report].map((line) => line.join(" ")).join("\n");
  };
  const open = vi.spyOn(Session, "open").mockResolvedValue({ request } as Session);
  onTestFinished(() => open.mockRestore());
  const { text } = await setup(["apply", `--package=${join(parent, "new.deb")}`]);
  expect(text).toContain("Its log ends with:\nits journal cannot be read: No journal files were found.\n");
  expect([starts, JSON.parse(read("setup.json")).new]).toEqual([[true], undefined]);
  // The host reports no package, and the plan has changed since the first step.
  expect(text.slice(text.indexOf("The hosts now"))).toContain("install the package");
});
