import "../support/vitest/own-modules.js";
import { execFileSync } from "node:child_process";
import {
  closeSync,
  constants,
  fstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { basename, join } from "node:path";
import { gunzipSync } from "node:zlib";
import { describe, expect, test, vi } from "vitest";
import { AssertionError } from "../../src/base/assert.js";
import { nextTurn } from "../../src/base/async/next-turn.js";
import { formatConsoleLine, formatJsonLine, LogTimestamps } from "../../src/server/log/log-format.js";
import { openLogOutput, StreamOutput } from "../../src/server/log/log-output.js";
import { LogWriter, openLogWriter } from "../../src/server/log/log-writer.js";
import { testMemory } from "../support/fakes/test-memory.js";
import { tempDirForAllTests } from "../support/vitest/fixtures.js";

const directory = tempDirForAllTests("log");

class MemoryOutput {
  readonly batches: string[] = [];
  isFull = false;
  write(batch: Buffer): boolean {
    if (!this.isFull) this.batches.push(batch.toString("utf8"));
    return !this.isFull;
  }
  drain(): void {}
}

describe("log lines have the format that log collectors of etcd expect", () => {
  const line = {
    level: "info",
    timestamp: "2026-01-02T15:04:05.999999Z",
    caller: "storage/wal",
    message: 'say "hi"',
  } as const;

  test("JSON: level, ts, caller, msg, then the fields in their order", () => {
    const fields = {
      z: 1,
      a: ["x"],
      id: 18446744073709551615n,
      gone: undefined,
      error: new AssertionError("bad"),
    };
    expect(formatJsonLine({ ...line, fields })).toBe(
      '{"level":"info","ts":"2026-01-02T15:04:05.999999Z","caller":"storage/wal","msg":"say \\"hi\\"",' +
        '"z":1,"a":["x"],"id":18446744073709551615,"error":"bad"}\n',
    );
    expect(formatJsonLine({ ...line, fields: undefined })).toMatch(/"say \\"hi\\""}\n$/);
  });

  test("console: tabs, and fields as JSON with spaces", () => {
    expect(formatConsoleLine({ ...line, fields: { a: 1, b: "x" } })).toBe(
      '2026-01-02T15:04:05.999999Z\tinfo\tstorage/wal\tsay "hi"\t{"a": 1, "b": "x"}\n',
    );
    expect(formatConsoleLine({ ...line, fields: {} })).toMatch(/say "hi"\n$/);
  });

  test("a name in the message or a field neither breaks the line nor controls a terminal", () => {
    const name = "иван\n\t\x1b[2J\x9b\u2028";
    const named = { ...line, message: `${name} waits`, fields: { name } };
    expect(formatConsoleLine(named).split("\t").slice(3)).toEqual([
      "иван\\x0a\\x09\\x1b[2J\\u009b\\u2028 waits",
      '{"name": "иван\\n\\t\\u001b[2J\\u009b\\u2028"}\n',
    ]);
    expect(formatJsonLine(named)).toMatch(/^[ -~иван]+\n$/);
    expect(JSON.parse(formatJsonLine(named))).toMatchObject({ msg: named.message, name });
  });

  test("a field that cannot be written as JSON does not make logging fail", () => {
    const loop: Record<string, unknown> = { inner: 5n };
    loop.self = loop;
    const fields = { loop, nan: Number.NaN, fn: () => 1, nested: { id: 7n, error: new Error("deep") } };
    const parsed = JSON.parse(formatJsonLine({ ...line, fields }));
    expect(parsed.nan).toBe("NaN");
    expect(parsed.fn).toBe("function");
    expect(parsed.loop).toContain("not loggable");
    expect(parsed.nested).toEqual({ id: "7", error: "deep" });
  });
});

describe("timestamps", () => {
  test("have microseconds and never decrease within a process", () => {
    const timestamps = new LogTimestamps();
    expect(timestamps.format(Date.UTC(2006, 0, 2, 15, 4, 5) * 1_000 + 42)).toBe(
      "2006-01-02T15:04:05.000042Z",
    );
    let previous = "";
    for (let count = 0; count < 2_000; count++) {
      const now = timestamps.now();
      expect(now >= previous).toBe(true);
      previous = now;
    }
    expect(Math.abs(Date.parse(previous) - Date.now())).toBeLessThan(1_000);
  });
});

describe("the writer", () => {
  test("writes the lines of one turn together, and drops those below its level", async () => {
    const output = new MemoryOutput();
    const log = new LogWriter({ level: "warn", format: "json" }, [output], testMemory.shares);
    log.debug("a", "1");
    log.info("a", "2");
    log.warn("a", "3");
    log.error("a", "4");
    expect(output.batches).toEqual([]);
    await nextTurn();
    expect(output.batches).toHaveLength(1);
    const lines = output.batches[0]!.trimEnd()
      .split("\n")
      .map((text) => JSON.parse(text));
    expect(lines.map(({ level, msg }) => [level, msg])).toEqual([
      ["warn", "3"],
      ["error", "4"],
    ]);
  });

  test("writes a fatal line and all earlier lines before it returns", () => {
    const output = new MemoryOutput();
    const log = new LogWriter({ level: "info", format: "json" }, [output], testMemory.shares);
    log.info("a", "before");
    log.fatal("a", "last", { error: new Error("why") });
    expect(
      output.batches
        .join("")
        .split("\n")
        .filter(Boolean)
        .map((text) => JSON.parse(text).msg),
    ).toEqual(["before", "last"]);
  });

  test("drops lines above its size limit, and logs how many", async () => {
    const output = new MemoryOutput();
    const log = new LogWriter({ level: "info", format: "json" }, [output], testMemory.shares);
    const large = "x".repeat(1024 * 1024);
    const count = Math.ceil(testMemory.shares.logBacklogBytesMax / large.length) + 3;
    for (let at = 0; at < count; at++) log.info("a", large);
    await nextTurn();
    await nextTurn();
    const last = JSON.parse(output.batches.at(-1)!);
    expect(last.msg).toContain("dropped log lines");
    expect(last.lines).toBe(count - output.batches[0]!.split("\n").length + 1);
  });

  test("writes 100 warnings a second with the same message, and counts the others", () => {
    const output = new MemoryOutput();
    const log = new LogWriter({ level: "info", format: "json" }, [output], testMemory.shares);
    vi.useFakeTimers();
    try {
      for (let at = 0; at < 5_000; at++) log.warn("a", "request stats", { at });
      log.warn("a", "slow fdatasync");
      vi.advanceTimersByTime(1_000);
      log.warn("a", "request stats");
      vi.advanceTimersByTime(1_000);
    } finally {
      vi.useRealTimers();
    }
    const lines = output.batches.join("").trim().split("\n");
    expect(lines).toHaveLength(103);
    expect(lines.slice(99).map((line) => JSON.parse(line))).toMatchObject([
      { msg: "request stats", at: 99 },
      { msg: "slow fdatasync" },
      { msg: "suppressed repeated log lines", message: "request stats", lines: 4_900 },
      { msg: "request stats" },
    ]);
  });

  test("counts the lines that an output drops, and logs that when it accepts lines again", async () => {
    const output = new MemoryOutput();
    const log = new LogWriter({ level: "info", format: "json" }, [output], testMemory.shares);
    for (const isFull of [true, true, false]) {
      output.isFull = isFull;
      log.info("a", "line");
      await nextTurn();
    }
    await nextTurn();
    expect(output.batches.map((batch) => JSON.parse(batch).lines)).toEqual([undefined, 2]);
  });

  test("writes a fatal line after the lines that the thread pool has, and each line once", async () => {
    const path = join(directory.path, "last.log");
    const log = openLogWriter(
      { level: "info", format: "json", outputs: [path], rotation: undefined },
      testMemory.shares,
    );
    const logged: string[] = [];
    // The fatal line comes at each step of a write.
    for (let round = 0; round < 60; round++) {
      log.info("a", `${round}`, { long: "x".repeat(10_000) });
      for (let turn = 0; turn < round % 6; turn++) await nextTurn();
      log.fatal("a", `last ${round}`);
      logged.push(`${round}`, `last ${round}`);
    }
    const messages = () => readFileSync(path, "utf8").match(/(?<="msg":")[^"]*/g);
    await expect.poll(messages).toEqual(logged);
  });

  test("keeps a bounded backlog for a file whose disk does not answer", () => {
    const output = openLogOutput(join(directory.path, "slow.log"), undefined, testMemory.shares);
    const half = Buffer.alloc(testMemory.shares.logBacklogBytesMax / 2);
    expect([half, half, half].map((batch) => output.write(batch))).toEqual([true, true, false]);
  });

  test("appends to existing files", () => {
    const path = join(directory.path, "out.log");
    writeFileSync(path, "old\n");
    const log = openLogWriter(
      { level: "info", format: "console", outputs: [path], rotation: undefined },
      testMemory.shares,
    );
    log.info("a", "new");
    log.flush();
    expect(readFileSync(path, "utf8")).toMatch(/^old\n.*\tnew\n$/);
  });
});

describe("if the reader is slow or has gone", () => {
  test("a full pipe does not block, and all lines arrive in order when it is read", async () => {
    const path = join(directory.path, "pipe");
    execFileSync("mkfifo", [path]);
    const reader = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
    const writer = openSync(path, constants.O_WRONLY | constants.O_NONBLOCK);
    const output = new StreamOutput(writer, testMemory.shares);
    const line = `${"x".repeat(99)}\n`;
    // Ten times what a pipe holds.
    for (let at = 0; at < 640; at++) output.write(Buffer.from(`${at} ${line}`.repeat(10)));
    output.drain(performance.now() + 5);
    const chunk = Buffer.alloc(64 * 1024);
    let text = "";
    while (!text.includes("639 ") || !text.endsWith("\n")) {
      try {
        text += chunk.toString("latin1", 0, readSync(reader, chunk));
      } catch (error) {
        expect((error as NodeJS.ErrnoException).code).toBe("EAGAIN");
      }
      output.drain(performance.now() + 5);
    }
    const numbers = text
      .trimEnd()
      .split("\n")
      .map((each) => Number(each.split(" ")[0]));
    expect(numbers).toEqual(Array.from({ length: 6_400 }, (_, at) => Math.floor(at / 10)));
    closeSync(reader);
    closeSync(writer);
  });

  test("an output that fails does not stop the store", () => {
    const descriptor = openSync("/dev/null", "r");
    const output = new StreamOutput(descriptor, testMemory.shares);
    output.write(Buffer.from("x\n"));
    output.drain(performance.now() + 1_000);
    closeSync(descriptor);
  });
});

describe("rotation", () => {
  const rotation = { sizeBytesMax: 1, ageDaysMax: 0, backupsMax: 0, localTime: false, compress: false };
  const namesWith = (prefix: string): readonly string[] =>
    readdirSync(directory.path)
      .filter((name) => name.startsWith(prefix))
      .sort();

  test("renames a large file and keeps the configured number of backups", async () => {
    const path = join(directory.path, "rotated.log");
    const file = openLogOutput(path, { ...rotation, sizeBytesMax: 10, backupsMax: 2 }, testMemory.shares);
    for (const text of ["11111111\n", "22222222\n", "33333333\n", "44444444\n"])
      file.write(Buffer.from(text));
    await expect.poll(() => readFileSync(path, "utf8")).toBe("44444444\n");
    await expect.poll(() => namesWith("rotated-")).toHaveLength(2);
    const backups = namesWith("rotated-");
    expect(backups.map((name) => readFileSync(join(directory.path, name), "utf8"))).toEqual([
      "22222222\n",
      "33333333\n",
    ]);
    for (const name of backups) expect(name).toMatch(/^rotated-\d{4}-\d\d-\d\dT\d\d-\d\d-\d\d\.\d{3}\.log$/);
  });

  test("keeps the newest backup after a correction of the clock", async () => {
    const [ahead, next] = ["late-2999-01-01T00-00-00.000.log", "late-2999-01-01T00-00-00.001.log"];
    writeFileSync(join(directory.path, ahead), "old\n");
    const file = openLogOutput(
      join(directory.path, "late.log"),
      { ...rotation, backupsMax: 1 },
      testMemory.shares,
    );
    file.write(Buffer.from("1\n"));
    file.write(Buffer.from("2\n"));
    await expect.poll(() => namesWith("late-")).toEqual([next]);
    expect(readFileSync(join(directory.path, next), "utf8")).toBe("1\n");
  });

  test("removes backups that are too old, and no other files", async () => {
    const path = join(directory.path, "aged.log");
    writeFileSync(join(directory.path, "aged-2001-01-01T00-00-00.000.log"), "old");
    writeFileSync(join(directory.path, "aged-notes.log"), "a person's");
    const file = openLogOutput(path, { ...rotation, ageDaysMax: 7 }, testMemory.shares);
    file.write(Buffer.from("1\n"));
    file.write(Buffer.from("2\n"));
    await expect
      .poll(() => namesWith("aged-"))
      .toEqual([expect.not.stringContaining("aged-2001"), "aged-notes.log"]);
  });

  test("compresses rotated files, also one that a crash has left, and counts both forms as one", async () => {
    const path = join(directory.path, "small.log");
    const left = join(directory.path, "small-2001-01-01T00-00-00.000.log");
    const names = () => namesWith("small-");
    writeFileSync(left, "left\n");
    writeFileSync(`${left}.gz`, "half");
    const file = openLogOutput(path, { ...rotation, backupsMax: 2, compress: true }, testMemory.shares);
    await expect.poll(names).toEqual([`${basename(left)}.gz`]);
    expect(gunzipSync(readFileSync(`${left}.gz`)).toString()).toBe("left\n");
    file.write(Buffer.from("1\n"));
    file.write(Buffer.from("2\n"));
    await expect.poll(() => names().map((name) => name.endsWith(".log.gz"))).toEqual([true, true]);
    const [, newest] = [...names()].sort();
    expect(gunzipSync(readFileSync(join(directory.path, newest!))).toString()).toBe("1\n");
  });

  test.each([
    [false, "zone-2026-01-02T23-04-05.000.log"],
    [true, "zone-2026-01-03T01-04-05.000.log"],
  ])("names a rotated file by its time; local time: %s", async (localTime, name) => {
    vi.useFakeTimers({ now: Date.UTC(2026, 0, 2, 23, 4, 5), toFake: ["Date"] });
    vi.spyOn(Date.prototype, "getTimezoneOffset").mockReturnValue(-120);
    try {
      const file = openLogOutput(
        join(directory.path, "zone.log"),
        { ...rotation, localTime },
        testMemory.shares,
      );
      file.write(Buffer.from("1\n"));
      file.write(Buffer.from("2\n"));
      await expect.poll(() => namesWith("zone-")).toContain(name);
    } finally {
      vi.restoreAllMocks();
      vi.useRealTimers();
    }
  });

  test("continues in the same file if the old one cannot be renamed", async () => {
    const folder = join(directory.path, "gone");
    mkdirSync(folder);
    const file = openLogOutput(join(folder, "a.log"), rotation, testMemory.shares);
    file.write(Buffer.from("1\n"));
    await expect.poll(() => readFileSync(join(folder, "a.log"), "utf8")).toBe("1\n");
    const reader = openSync(join(folder, "a.log"), "r");
    rmSync(folder, { recursive: true });
    file.write(Buffer.from("2\n"));
    await expect.poll(() => fstatSync(reader).size).toBe(4);
    expect(readFileSync(reader, "utf8")).toBe("1\n2\n");
    closeSync(reader);
  });
});
