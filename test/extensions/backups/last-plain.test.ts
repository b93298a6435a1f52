/**
 * The limits of the rule that rollback.test.ts shows at work. If these fail, a restore reads logs that it does not need, or an expired
 * backup stays.
 */
import "../../support/vitest/own-modules.js";
import { expect, test, vi } from "vitest";
import { silentLogger } from "../../../src/base/logger.js";
import { Candidates, type RestoreTarget } from "../../../src/extensions/backups/candidates.js";
import { Catalog } from "../../../src/extensions/backups/catalog.js";
import { ClusterBackups } from "../../../src/extensions/backups/cluster-backups.js";
import { lastPlaintextBackup } from "../../../src/extensions/backups/log-order.js";
import type { BackupFiles } from "../../../src/extensions/backups/storage/backup-files.js";

// The log of the backup "first" reaches furthest.
vi.mock("../../../src/extensions/backups/log-end.js", () => ({
  endOfLog: async () => ({ backup: "first" }),
}));

function backup(name: string, at: number, kind: "plain" | "encrypted"): BackupFiles {
  const series = kind === "plain" ? undefined : "s";
  const segments = [{ firstIndex: 10 * at, writer: "m1" }];
  return { name, member: "m1", series, savedMs: at, earliestMs: at, snapshot: name, segments } as never;
}

const first = backup("first", 1, "plain");
const seriesOf = (...backups: BackupFiles[]) => ({ backups, ids: [], timelines: [] });

test("release 0.3 continues no backup without a log", () => {
  expect(lastPlaintextBackup([first, { ...backup("second", 2, "plain"), segments: [] }])).toBe(first);
});

const time: RestoreTarget = { kind: "time", timeMs: 9 };

test.each([
  ["a time", "encrypted", time, ["second", "first"]],
  ["a time", "plain", time, ["second"]],
  ["the newest state", "encrypted", { kind: "newest" }, ["second"]],
] as const)("which logs a restore to %s reads after a snapshot that is %s", (_name, kind, target, names) => {
  const line = [seriesOf(first, backup("second", 2, kind))] as never;
  const [candidate] = new Candidates(line, line, target, { positionOf() {} } as never).newestFirst();
  expect(candidate!.backups.map(({ name }) => name)).toEqual(names);
});

const [encrypted, plain] = [backup("second", 2, "encrypted"), backup("second", 2, "plain")];

test.each([
  ["an encrypted backup", [seriesOf(first, encrypted)], []],
  ["a plain backup", [seriesOf(first, plain)], ["first"]],
  [
    "a backup of the next timeline, whose indexes say nothing",
    [seriesOf(first), seriesOf(encrypted)],
    ["first"],
  ],
])("whether an expired backup is deleted whose log passes that of %s", async (_name, all, deleted) => {
  vi.spyOn(Catalog.prototype, "list").mockResolvedValue(all as never);
  const remove = vi.fn(async (_files: BackupFiles) => {});
  const archive = { remove, async discardUnfinished() {} };
  const backups = new ClusterBackups({ archive, clock: { nowMs: () => 9 }, logger: silentLogger } as never);
  Object.assign(backups, { isContinued: async (series: object, own: object) => series !== own });
  await backups.removeOld("second", { kept: 1, ageMsMax: 0 });
  expect(remove.mock.calls.map(([{ name }]) => name)).toEqual(deleted);
});
