/** etcdctl 3.7: defragmentation and downgrade. Debian's etcdctl does not have all of it. */
import { describe, expect } from "vitest";
import { findProgram, isAtLeast } from "../../support/processes/server-binary.js";
import { goTool } from "../../support/tools/go-tools.js";
import { leaveOut } from "../../support/vitest/leave-out.js";
import { type Cases, describeCases } from "../targets.js";
import { Etcdctl } from "./etcdctl.js";

interface Status {
  readonly Status: {
    readonly storageVersion: string;
    readonly downgradeInfo: { readonly enabled?: boolean; readonly targetVersion?: string };
  };
}

async function statuses(ctl: Etcdctl): Promise<readonly Status["Status"][]> {
  const all = JSON.parse(await ctl.ok(["-w", "json", "endpoint", "status"])) as Status[];
  return all.map(({ Status: status }) => status);
}

const cases: Cases<Etcdctl> = {
  "defrag answers for each member": async (ctl, { memberCount }) => {
    const lines = (await ctl.ok(["defrag", "--cluster"])).trim().split("\n");
    expect(lines.length).toBe(memberCount);
    for (const line of lines) expect(line).toMatch(/^Finished defragmenting etcd member\[http.*\]\. took /);
  },
  "a downgrade is checked, enabled and cancelled": async (ctl, { binary }) => {
    if (!isAtLeast(binary.version, 3, 7)) return;
    const refused = async (...args: readonly string[]) => ctl.fails(["downgrade", ...args]);
    expect(await refused("validate", "x")).toContain("wrong downgrade target version format");
    expect(await refused("enable", "3.5")).toContain("invalid downgrade target version");
    expect(await ctl.ok(["downgrade", "validate", "3.6"])).toMatch(
      /^Downgrade validate success, cluster version 3\.7/,
    );
    expect(await ctl.ok(["downgrade", "enable", "3.6.0"])).toMatch(/^Downgrade enable success/);
    const storageVersions = async () => new Set((await statuses(ctl)).map((status) => status.storageVersion));
    await expect.poll(storageVersions).toEqual(new Set(["3.6.0"]));
    for (const { downgradeInfo } of await statuses(ctl))
      expect(downgradeInfo).toEqual({ enabled: true, targetVersion: "3.6.0" });
    expect(await refused("enable", "3.5")).toContain("cluster has a downgrade job in progress");
    await ctl.ok(["put", "during the downgrade", "1"]);
    expect(await ctl.ok(["downgrade", "cancel"])).toMatch(/^Downgrade cancel success, cluster version 3\.6/);
    await expect.poll(storageVersions).toEqual(new Set(["3.7.0"]));
    expect(await ctl.ok(["downgrade", "cancel"])).toMatch(/^Downgrade cancel success, cluster version 3\.7/);
  },
};

describe("etcdctl 3.7", () => {
  if (findProgram("go") === undefined) leaveOut(Object.keys(cases), "go is not in PATH");
  else
    describeCases(
      cases,
      async (cluster) => new Etcdctl(await goTool("etcdctl"), cluster),
      async () => undefined,
    );
});
