/**
 * A standby often reads a copy of the backups, which a tool such as rsync replaces file by file. If these fail, it stops at a copy, for up to
 * a day, or has other data than its primary.
 */

import { copyFile, readdir, readFile, rename, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { utf8Bytes } from "../../../src/base/bytes.js";
import { silentLogger } from "../../../src/base/logger.js";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import type { Clock } from "../../../src/core/ports/clock.js";
import { type LogPosition, nowhere } from "../../../src/core/timelines/role.js";
import { branch, newTimeline } from "../../../src/core/timelines/timelines.js";
import { startServer } from "../../../src/embedded/testing.js";
import { directoryArchive } from "../../../src/extensions/backups/storage/open-archive.js";
import { DirectorySource } from "../../../src/extensions/standby/directory-source.js";
import type { StandbyStore } from "../../../src/extensions/standby/followed-series.js";
import { LogGone } from "../../../src/extensions/standby/source.js";
import { PutRequest } from "../../../src/gen/etcdserver.js";
import type { StandbyTakeHead } from "../../../src/gen/quorate.js";
import { nodeClock } from "../../../src/server/process/node-clock.js";
import { ArchivedMember } from "../../support/fakes/archived-member.js";
import { makeTempDir } from "../../support/temp-dir.js";
import { longTest } from "../../support/vitest/long-test.js";

/** As most tools do it: under another name first. */
async function replaceFiles(files: readonly string[], original: string, copy: string): Promise<void> {
  for (const file of files) {
    const part = join(copy, `.${file}.Xk3d9a`);
    await copyFile(join(original, file), part);
    await rename(part, join(copy, file));
  }
}

/** A primary, and a copy of its backups in the other site. */
class CopiedBackups {
  /** Called while the source waits for its next look. */
  change = async (): Promise<void> => {};
  store: StandbyStore = { timelines: [], revision: 1, logPosition: nowhere };
  /** Each wait of the source takes this many times as long. */
  slowness = 1;
  private waitedMs = 0;
  private readonly clock: Clock = {
    ...nodeClock,
    nowMs: () => this.member.nowMs,
    monotonicMs: () => this.waitedMs,
    after: (delayMs, fire) => {
      this.waitedMs += delayMs * this.slowness;
      void this.change().then(fire);
      return () => {};
    },
  };
  readonly source: DirectorySource;

  private constructor(
    private readonly original: string,
    private readonly copy: string,
    public member: ArchivedMember,
  ) {
    const backups = { archive: directoryArchive(copy), choice: undefined, scratch: "" };
    this.source = new DirectorySource(backups, {
      logger: silentLogger,
      clock: this.clock,
      own: () => this.store,
    });
  }

  static async open(): Promise<CopiedBackups> {
    const [original, copy] = [await makeTempDir("backups"), await makeTempDir("copied-backups")];
    const backups = new CopiedBackups(original.path, copy.path, await ArchivedMember.start(original.path));
    onTestFinished(async () => {
      await backups.member.archiver.stop();
      await original.remove();
      await copy.remove();
    });
    return backups;
  }

  /** Another cluster with the same name, from its beginning on: also its indexes and terms are the same. */
  async restore(): Promise<void> {
    const { nowMs } = this.member;
    await this.member.archiver.stop();
    this.member = await ArchivedMember.start(this.original);
    this.member.nowMs = nowMs + 60_000;
    const before = { timelines: [newTimeline("before-restored")], revision: 1 };
    this.member.state.standby.update({ timelines: branch(before, newTimeline("b"), 0) });
  }

  async put(count: number, value = "of the first"): Promise<void> {
    const request = newMessage(PutRequest, { key: utf8Bytes("k"), value: utf8Bytes(value) });
    for (let at = 0; at < count; at++) this.member.apply("Put", PutRequest.encode(request).finish());
    await this.member.archiver.beforeLogCompaction(this.member.applied);
  }

  async files(ending: string): Promise<string[]> {
    return (await readdir(this.original)).filter((file) => file.endsWith(ending)).sort();
  }

  replace(files: readonly string[]): Promise<void> {
    return replaceFiles(files, this.original, this.copy);
  }

  /** `shown`: the part of the file that has arrived. The others leave space for the rest. */
  async writeInPlace(file: string, shown: number, hasFullSize: boolean): Promise<void> {
    const bytes = await readFile(join(this.original, file));
    const end = Math.floor(bytes.length * shown);
    await writeFile(join(this.copy, file), hasFullSize ? bytes.fill(0, end) : bytes.subarray(0, end));
  }

  async damage(file: string, at: number): Promise<void> {
    const bytes = await readFile(join(this.original, file));
    await writeFile(join(this.copy, file), bytes.with(at, bytes[at]! ^ 1));
  }

  async remove(file: string): Promise<void> {
    await rm(join(this.copy, file), { force: true });
  }

  async take(): Promise<{ readonly head: StandbyTakeHead; readonly site: LogPosition }> {
    const answers = await Array.fromAsync(this.source.take());
    const head = answers[0]!.head!;
    expect(answers.at(-1)!.isLast).toBe(true);
    const site = { index: Number(head.index), term: Number(head.term), timeMs: Number(head.timeMs) };
    this.store = { timelines: head.histories, revision: Number(head.revision), logPosition: site };
    return { head, site };
  }

  /** The indexes of the entries after `site`, until the source has `until`. */
  async follow(site: LogPosition, until: () => number): Promise<number[]> {
    if (this.store.timelines.length === 0) await this.take();
    this.store = { ...this.store, logPosition: site };
    const ended = new AbortController();
    const found: number[] = [];
    let after = BigInt(site.index);
    for await (const { entries } of this.source.follow(site, ended.signal)) {
      for (const entry of entries) {
        expect(entry.after).toBe(after);
        after = entry.index;
        if (entry.data.length > 0) found.push(Number(entry.index));
      }
      if (found.at(-1) === until()) break;
    }
    return found;
  }
}

function numbers(first: number, last: number): number[] {
  return Array.from({ length: last - first + 1 }, (_, at) => first + at);
}

test("a standby follows a copy to the end that is replaced again and again, while the primary writes", async () => {
  const backups = await CopiedBackups.open();
  await backups.put(5);
  await backups.member.snapshot();
  await backups.put(1);
  await backups.replace([...(await backups.files(".db")), ...(await backups.files(".log"))]);
  const { site } = await backups.take();
  expect(site.index).toBe(5);

  /** What a standby may find there while the copy is being made, one after the other. */
  const states: readonly ((logs: readonly string[], newest: string) => Promise<void>)[] = [
    (logs) => backups.replace(logs),
    (_logs, newest) => backups.replace([newest]),
    (_logs, newest) => backups.writeInPlace(newest, 0.5, false),
    (_logs, newest) => backups.writeInPlace(newest, 0.7, true),
    (_logs, newest) => backups.remove(newest),
    (logs) => backups.replace(logs.toReversed()),
    (_logs, newest) => backups.writeInPlace(newest, 0, false),
    async () => backups.replace(await backups.files(".db")),
  ];
  const rounds = 10 * states.length;
  let round = 0;
  backups.change = async () => {
    if (round < rounds) await backups.put(3);
    if (round < rounds && round % 11 === 0) await backups.member.snapshot();
    const logs = await backups.files(".log");
    if (round >= rounds) await backups.replace(logs);
    else await states[round % states.length]!(logs, logs.at(-1)!);
    round++;
  };
  const last = 6 + 3 * rounds;
  expect(await backups.follow(site, () => last)).toEqual(numbers(6, last));
});

longTest("a running standby has all that was written, however often the copy is replaced", async () => {
  const [original, copy] = [await makeTempDir("backups"), await makeTempDir("copied-backups")];
  const first = await startServer({ backupDir: original.path });
  const standby = await startServer({ standbyOf: [copy.path] });
  onTestFinished(async () => {
    await Promise.all([first.stop(), standby.stop()]);
    await Promise.all([original.remove(), copy.remove()]);
  });
  const [a, b] = [first.client(), standby.client()];
  let isOver = false;
  const copying = (async (): Promise<void> => {
    while (!isOver) {
      const files = (await readdir(original.path)).filter((file) => !file.endsWith(".part"));
      // The log comes before its snapshot.
      await replaceFiles(files.sort().reverse(), original.path, copy.path);
    }
  })();
  const hasAll = async (): Promise<boolean> => {
    const { header } = await a.kv.put("k", "v".repeat(10_000));
    await expect.poll(async () => (await b.standby.status()).header!.revision).toBe(header!.revision);
    return (await b.maintenance.hashKv()).hash === (await a.maintenance.hashKv()).hash;
  };
  for (let round = 0; round < 10; round++) {
    for (let at = 0; at < 100; at++) await a.kv.put(`k${at}`, `${round}`);
    expect(await hasAll()).toBe(true);
  }
  isOver = true;
  await copying;
  expect((await b.standby.status()).problem).toBe("");
  // Only its backups have asked for the id of the timeline.
  expect((await a.standby.status()).histories).toHaveLength(1);
});

test("a snapshot is used only when all of it has arrived, and until then the one before it", async () => {
  const backups = await CopiedBackups.open();
  await backups.put(5);
  await backups.member.snapshot();
  await backups.put(5);
  await backups.member.snapshot();
  await backups.put(5);
  const [old, newest] = (await backups.files(".db")) as [string, string];
  await backups.replace(await backups.files(".log"));
  await backups.writeInPlace(newest, 0.9, true);
  await expect(backups.take()).rejects.toThrow(`${newest} is not complete yet, or damaged`);
  await backups.replace([old]);
  const { site } = await backups.take();
  expect(site.index).toBe(5);
  expect(await backups.follow(site, () => 15)).toEqual(numbers(6, 15));
  await backups.replace([newest]);
  expect((await backups.take()).site.index).toBe(10);
});

test("if a part of the log never arrives, the standby takes the snapshot after it", async () => {
  const backups = await CopiedBackups.open();
  await backups.put(5);
  await backups.member.snapshot();
  await backups.replace([...(await backups.files(".db")), ...(await backups.files(".log"))]);
  const { site } = await backups.take();
  await backups.put(5);
  await backups.member.snapshot();
  await backups.put(5);
  await backups.replace((await backups.files(".log")).slice(-1));
  await expect(backups.follow(site, () => 15)).rejects.toThrow("and no newer snapshot");
  await backups.replace((await backups.files(".db")).slice(-1));
  await expect(backups.follow(site, () => 15)).rejects.toThrow(LogGone);
  const next = await backups.take();
  expect(next.site.index).toBe(10);
  expect(await backups.follow(next.site, () => 15)).toEqual(numbers(11, 15));
});

test("a standby that was killed after the first entry of the day continues after it", async () => {
  const backups = await CopiedBackups.open();
  await backups.put(5);
  await backups.member.snapshot();
  const { nowMs } = backups.member;
  backups.member.nowMs += 3_600_000;
  await backups.put(5);
  await backups.replace([...(await backups.files(".db")), ...(await backups.files(".log"))]);
  // It has the entry, but not yet the time until which it has everything.
  expect(await backups.follow({ index: 6, term: 1, timeMs: nowMs }, () => 10)).toEqual(numbers(7, 10));
});

test("a backup that was made while the clock was ahead is not the newest, and has its part of the log", async () => {
  const backups = await CopiedBackups.open();
  await backups.put(5);
  await backups.member.snapshot();
  const { nowMs } = backups.member;
  await backups.put(5);
  backups.member.nowMs += 3 * 3_600_000;
  await backups.member.snapshot();
  await backups.put(5);
  backups.member.nowMs -= 3 * 3_600_000;
  await backups.member.snapshot();
  await backups.put(5);
  await backups.replace([...(await backups.files(".db")), ...(await backups.files(".log"))]);
  expect(await backups.follow({ index: 5, term: 1, timeMs: nowMs }, () => 20)).toEqual(numbers(6, 20));
  const { site } = await backups.take();
  expect(site.index).toBe(15);
  expect(await backups.follow(site, () => 20)).toEqual(numbers(16, 20));
});

test("the log of a restored cluster is another one, also where it has entries with the same index and term", async () => {
  const backups = await CopiedBackups.open();
  backups.member.isLegacy = true;
  await backups.put(2);
  await backups.member.snapshot();
  await backups.put(3);
  await backups.replace([...(await backups.files(".db")), ...(await backups.files(".log"))]);
  const { site } = await backups.take();
  expect(await backups.follow(site, () => 5)).toEqual([3, 4, 5]);
  const reached = { index: 5, term: 1, timeMs: backups.member.nowMs };
  await backups.restore();
  backups.member.isLegacy = true;
  await backups.put(3, "of the restored");
  await backups.member.snapshot();
  await backups.put(10, "of the restored");
  await backups.replace([...(await backups.files(".db")), ...(await backups.files(".log"))]);
  await expect(backups.follow(reached, () => 13)).rejects.toThrow(LogGone);
  expect((await backups.take()).site.index).toBe(3);
});

test("the standby reports a log whose last segment is lost, and continues when it is back", async () => {
  const backups = await CopiedBackups.open();
  await backups.member.snapshot();
  await backups.put(10);
  await backups.replace(await backups.files(""));
  const { site } = await backups.take();
  const { archiver, label } = backups.member;
  await archiver.relabel({ ...label, origin: { ...label.origin!, dataIds: [backups.member.id, "other"] } });
  await backups.put(2);
  await backups.replace(await backups.files(""));
  const last = (await backups.files(".log")).at(-1)!;
  await backups.remove(last);
  backups.slowness = 100;
  await expect(backups.follow(site, () => 12)).rejects.toThrow("the log from entry 11 to 12 is missing");
  await backups.replace([last]);
  expect(await backups.follow(site, () => 12)).toEqual(numbers(1, 12));
});

test.each([
  ["a record", 0, 300],
  ["the head of a later backup", 1, 22],
])("the standby reports damage in %s, and continues with an intact copy", async (_, segment, at) => {
  const backups = await CopiedBackups.open();
  await backups.member.snapshot();
  await backups.put(10);
  await backups.replace(await backups.files(""));
  const { site } = await backups.take();
  if (segment > 0) await backups.member.snapshot();
  await backups.put(2);
  const logs = await backups.files(".log");
  await backups.replace(logs);
  await backups.damage(logs[segment]!, at);
  backups.slowness = 100;
  await expect(backups.follow(site, () => 12)).rejects.toThrow(`${logs[segment]} is damaged`);
  await backups.replace(logs);
  expect(await backups.follow(site, () => 12)).toEqual(numbers(1, 12));
});
