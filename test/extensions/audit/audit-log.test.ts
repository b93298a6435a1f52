/** The file of the audit log. If these fail, a slow disk delays requests, or lines are lost and nobody knows. */

import {
  chmodSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, test } from "vitest";
import { Counter } from "../../../src/base/etcd/metrics.js";
import { silentLogger } from "../../../src/base/logger.js";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import { AuditFile, type AuditOutput } from "../../../src/extensions/audit/audit-file.js";
import { searchAuditLog } from "../../../src/extensions/audit/audit-reader.js";
import { AuditWriter } from "../../../src/extensions/audit/audit-writer.js";
import { auditLimits } from "../../../src/extensions/audit/limits.js";
import { AuditSearchRequest } from "../../../src/gen/quorate.js";
import { testMemory } from "../../support/fakes/test-memory.js";
import { tempDirForAllTests } from "../../support/vitest/fixtures.js";

const directory = tempDirForAllTests("audit");

/** A disk that takes what it is given only when the test says so. */
class HeldOutput implements AuditOutput {
  text = "";
  private readonly waiting: { resolve(): void; reject(error: Error): void }[] = [];
  private begun = (): void => {};

  async append(lines: Uint8Array): Promise<void> {
    await new Promise<void>((resolve, reject) => {
      this.waiting.push({ resolve, reject });
      this.begun();
    });
    this.text += Buffer.from(lines).toString();
  }

  async close(): Promise<void> {}

  /** Resolves when a write waits. */
  async nextWrite(): Promise<{ resolve(): void; reject(error: Error): void }> {
    while (this.waiting.length === 0) {
      await new Promise<void>((resolve) => {
        this.begun = resolve;
      });
    }
    return this.waiting.shift()!;
  }
}

function startWriter(output: AuditOutput): { readonly writer: AuditWriter; readonly missing: Counter } {
  const missing = new Counter();
  const clock = {
    after: (_delayMs: number, fire: () => void) => {
      const immediate = setImmediate(fire);
      return () => clearImmediate(immediate);
    },
  };
  const deps = { output, clock, timestamp: () => "now", logger: silentLogger, missing };
  return { writer: new AuditWriter({ ...deps, shares: testMemory.shares }), missing };
}

describe("the writer", () => {
  test("counts the lines that a full disk did not take, and says how many are missing", async () => {
    const output = new HeldOutput();
    const { writer, missing } = startWriter(output);
    writer.write("1\n");
    writer.write("2\n");
    (await output.nextWrite()).reject(new Error("no space left on device"));
    writer.write("3\n");
    (await output.nextWrite()).reject(new Error("no space left on device"));
    writer.write("4\n");
    (await output.nextWrite()).resolve();
    await writer.close();
    expect(output.text).toBe('{"time":"now","missing":3}\n4\n');
    expect(missing.value).toBe(3);
  });

  test("never waits for a slow disk, and keeps no more than its bound in memory", async () => {
    const output = new HeldOutput();
    const { writer, missing } = startWriter(output);
    const line = `${"x".repeat(auditLimits.writeBytes - 1)}\n`;
    let written = 0;
    for (; missing.value < 5; written++) writer.write(line);
    expect(written * line.length).toBeLessThanOrEqual(
      testMemory.shares.extensionBacklogBytesMax + 5 * line.length,
    );
    const closed = writer.close().then(() => "closed" as const);
    while (true) {
      const write = await Promise.race([output.nextWrite(), closed]);
      if (write === "closed") break;
      write.resolve();
    }
    const lines = output.text.trimEnd().split("\n");
    expect(lines.filter((text) => text === line.trimEnd())).toHaveLength(written - 5);
    expect(lines.filter((text) => text !== line.trimEnd())).toEqual(['{"time":"now","missing":5}']);
  });

  test("says how many lines are missing also when no others follow", async () => {
    const output = new HeldOutput();
    const { writer } = startWriter(output);
    writer.write("1\n");
    (await output.nextWrite()).reject(new Error("input/output error"));
    const closed = writer.close();
    (await output.nextWrite()).resolve();
    await closed;
    expect(output.text).toBe('{"time":"now","missing":1}\n');
  });
});

describe("the file", () => {
  const lines = (text: string): Uint8Array => Buffer.from(text);

  test("is rotated by size, and the newest rotated files are kept", async () => {
    const path = join(directory.path, "rotated.log");
    writeFileSync(join(directory.path, "rotated-notes.log"), "a person's");
    const file = new AuditFile({ path, fileBytesMax: 10, filesKept: 2 });
    for (const text of ["1111111\n", "2222222\n", "3333333\n", "4444444\n"]) await file.append(lines(text));
    await file.close();
    const names = readdirSync(directory.path).filter((name) => /^rotated-\d/.test(name));
    const contents = names.sort().map((name) => readFileSync(join(directory.path, name), "utf8"));
    expect([...contents, readFileSync(path, "utf8")]).toEqual(["2222222\n", "3333333\n", "4444444\n"]);
    for (const name of [...names, "rotated.log"])
      expect(statSync(join(directory.path, name)).mode & 0o777).toBe(0o600);
    expect(readFileSync(join(directory.path, "rotated-notes.log"), "utf8")).toBe("a person's");
  });

  test("neither removes nor counts the files that a user has compressed", async () => {
    const archived = ["2001", "2999"].map((year) => `packed-${year}-01-01T00-00-00.000.log.gz`);
    for (const name of archived) writeFileSync(join(directory.path, name), "");
    const file = new AuditFile({ path: join(directory.path, "packed.log"), fileBytesMax: 1, filesKept: 1 });
    for (const text of ["1\n", "2\n", "3\n"]) await file.append(lines(text));
    await file.close();
    const names = readdirSync(directory.path).filter((name) => name.startsWith("packed-"));
    expect(names.sort()).toEqual([archived[0], expect.stringMatching(/\.log$/), archived[1]]);
  });

  test("keeps its newest lines after a correction of the clock", async () => {
    const path = join(directory.path, "late.log");
    writeFileSync(join(directory.path, "late-2999-01-01T00-00-00.000.log"), "old\n");
    const file = new AuditFile({ path, fileBytesMax: 10, filesKept: 1 });
    for (const text of ["1111111\n", "2222222\n"]) await file.append(lines(text));
    await file.close();
    const [kept, ...others] = readdirSync(directory.path).filter((name) => name.startsWith("late-"));
    expect([readFileSync(join(directory.path, kept!), "utf8"), others]).toEqual(["1111111\n", []]);
  });

  test("is closed to others, also if it was open before, and a cut line stays alone", async () => {
    const path = join(directory.path, "cut.log");
    writeFileSync(path, '{"time":"20');
    chmodSync(path, 0o644);
    const file = new AuditFile({ path, fileBytesMax: 1_000, filesKept: 1 });
    await file.append(lines("1\n"));
    await file.close();
    expect(readFileSync(path, "utf8")).toBe('{"time":"20\n1\n');
    expect(statSync(path).mode & 0o777).toBe(0o600);
  });

  test("is opened again after a failure", async () => {
    const folder = join(directory.path, "folder");
    mkdirSync(folder);
    const path = join(folder, "a.log");
    const file = new AuditFile({ path, fileBytesMax: 3, filesKept: 1 });
    await file.append(lines("1\n"));
    rmSync(folder, { recursive: true });
    // The full file cannot be renamed.
    await expect(file.append(lines("2\n"))).rejects.toThrow("ENOENT");
    mkdirSync(folder);
    await file.append(lines("3\n"));
    await file.close();
    expect(readFileSync(path, "utf8")).toBe("3\n");
  });

  test("must be a file: a device would lose its permissions", async () => {
    const { mode } = statSync("/dev/null");
    const options = { fileBytesMax: 10, filesKept: 1 };
    await expect(new AuditFile({ ...options, path: "/dev/null" }).check()).rejects.toThrow("is not a file");
    await expect(new AuditFile({ ...options, path: directory.path }).check()).rejects.toThrow(
      "--audit-log: EISDIR",
    );
    expect(statSync("/dev/null").mode).toBe(mode);
  });
});

describe("a search in a member", () => {
  const line = (number: number, key: string): string =>
    `${JSON.stringify({ time: timeOf(number), user: "ann", way: "grpc", call: "/etcdserverpb.KV/Put", keys: [key], revision: number })}\n`;
  const timeOf = (number: number): string => `2026-01-02T15:04:05.${String(number).padStart(6, "0")}Z`;
  const path = (): string => join(directory.path, "searched", "audit.log");
  const search = async (fields: Partial<AuditSearchRequest>) => {
    const { lines, ...rest } = await searchAuditLog(path(), newMessage(AuditSearchRequest, fields));
    return { revisions: lines.map((text) => JSON.parse(text).revision), ...rest };
  };
  beforeAll(() => {
    mkdirSync(join(directory.path, "searched"));
    // Longer than what is read at once.
    const lines = Array.from({ length: 6_000 }, (_, at) =>
      line(at, at % 1_000 === 0 ? "rare" : `usual/${at}`),
    );
    expect(lines.join("").length).toBeGreaterThan(2 * auditLimits.readBytes);
    writeFileSync(
      join(directory.path, "searched", "audit-2026-01-02T15-04-05.005.log"),
      lines.slice(0, 3_500).join(""),
    );
    writeFileSync(path(), lines.slice(3_500).join(""));
  });

  test("finds the newest changes of a key first, also in rotated files", async () => {
    const key = Buffer.from("rare");
    expect((await search({ key })).revisions).toEqual([5_000, 4_000, 3_000, 2_000, 1_000, 0]);
    expect((await search({ key, since: timeOf(3_000) })).revisions).toEqual([5_000, 4_000, 3_000]);
    expect((await search({ user: "bob" })).revisions).toEqual([]);
  });

  test("continues where an earlier one ended, also after a rotation", async () => {
    const key = Buffer.from("rare");
    const first = await search({ key, limit: 4n });
    expect(first.revisions).toEqual([5_000, 4_000, 3_000, 2_000]);
    renameSync(path(), join(directory.path, "searched", "audit-2026-01-02T15-04-05.009.log"));
    writeFileSync(path(), line(7_000, "rare"));
    const { revisions, next } = await search({ key, limit: 4n, from: first.next });
    expect([revisions, next]).toEqual([[1_000, 0], ""]);
  });
});
