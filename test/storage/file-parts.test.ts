/** A store or a log that is kept in a file for a while. If these fail, a standby serves values that nobody has written. */
import "../support/vitest/own-modules.js";
import { readdir, readFile, stat, truncate, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { DamagedParts, PartLog, readParts, saveParts } from "../../src/storage/file-parts.js";
import { makeTempDir, type TempDir } from "../support/temp-dir.js";

/** Pieces of memory that are written one after the other find this much room. The system first writes what fits. */
const disk = vi.hoisted(() => ({ roomBytes: Number.POSITIVE_INFINITY }));
vi.mock("node:fs", async (original) => {
  const real = await original<typeof import("node:fs")>();
  const { promisify } = await import("node:util");
  const write = promisify(real.writev);
  const writeWhatFits = async (file: number, parts: readonly Uint8Array[], at: number) => {
    if (disk.roomBytes === 0) throw new Error("ENOSPC: no space left on device, write");
    const bytes = Buffer.concat(parts).subarray(0, disk.roomBytes);
    disk.roomBytes -= bytes.length;
    return write(file, [bytes], at);
  };
  return { ...real, writev: Object.assign(() => {}, { [promisify.custom]: writeWhatFits }) };
});

let directory: TempDir;
let path: string;
beforeEach(async () => {
  directory = await makeTempDir("file-parts");
  path = join(directory.path, "parts");
});
afterEach(async () => {
  disk.roomBytes = Number.POSITIVE_INFINITY;
  await directory.remove();
});

const texts = ["a=1000", "", "b=2", "a=1000", "c=3"];

async function* streamOf(parts: readonly (string | Uint8Array)[]): AsyncGenerator<Uint8Array> {
  for (const part of parts) yield Buffer.from(part as string);
}

/** The parts until the end or the first error, which must say that the file is damaged. */
async function readAll(parts = readParts(path)): Promise<{ found: string[]; isWhole: boolean }> {
  const found: string[] = [];
  try {
    for await (const part of parts) found.push(Buffer.from(part).toString());
    return { found, isWhole: true };
  } catch (error) {
    expect(error).toBeInstanceOf(DamagedParts);
    expect((error as Error).message).toContain(path);
    return { found, isWhole: false };
  }
}

describe("a saved file", () => {
  test("has the same parts in the same order, also long ones", async () => {
    const long = Array.from({ length: 40 }, (_, at) => Buffer.alloc(at * 10_000, `${at} `));
    await saveParts(path, streamOf([...texts, ...long]));
    const read: Uint8Array[] = [];
    for await (const part of readParts(path)) read.push(part);
    expect(read.slice(0, texts.length).map(String)).toEqual(texts);
    expect(Buffer.concat(read.slice(texts.length)).equals(Buffer.concat(long))).toBe(true);
  });

  test("may have no parts, but an empty file is a cut one", async () => {
    await saveParts(path, streamOf([]));
    expect(await readAll()).toEqual({ found: [], isWhole: true });
    await writeFile(path, "");
    expect(await readAll()).toEqual({ found: [], isWhole: false });
  });

  test("that is cut at any byte gives only whole parts, and says that it is cut", async () => {
    await saveParts(path, streamOf(texts));
    const whole = await readFile(path);
    for (let length = whole.length - 1; length >= 0; length--) {
      await truncate(path, length);
      const { found, isWhole } = await readAll();
      expect([isWhole, found]).toEqual([false, texts.slice(0, found.length)]);
    }
  });

  test("with any bit flipped, or any byte more, gives no wrong part, and says that it is damaged", async () => {
    await saveParts(path, streamOf(texts));
    const whole = await readFile(path);
    for (let bit = 0; bit < 8 * whole.length; bit++) {
      const altered = Buffer.from(whole);
      altered[bit >> 3]! ^= 1 << (bit & 7);
      await writeFile(path, altered);
      const { found, isWhole } = await readAll();
      expect([isWhole, found]).toEqual([false, texts.slice(0, found.length)]);
    }
    for (const more of [[0], new Uint8Array(8), whole.subarray(-8)]) {
      await writeFile(path, Buffer.concat([whole, Buffer.from(more)]));
      expect(await readAll()).toEqual({ found: texts, isWhole: false });
    }
  });

  test("finds a part that is missing, although all others are whole", async () => {
    await saveParts(path, streamOf(texts));
    const whole = await readFile(path);
    const partBytes = 8 + texts[0]!.length;
    await writeFile(path, whole.subarray(partBytes));
    expect(await readAll()).toEqual({ found: [], isWhole: false });
  });

  test("whose end is only zeros, as after a power failure, is cut there", async () => {
    await saveParts(path, streamOf(texts));
    const whole = await readFile(path);
    for (let from = 0; from < whole.length; from++) {
      await writeFile(path, Buffer.from(whole).fill(0, from));
      const { found, isWhole } = await readAll();
      expect([isWhole, found]).toEqual([false, texts.slice(0, found.length)]);
    }
  });

  test("stays as it was when the parts break off", async () => {
    await saveParts(path, streamOf(["old"]));
    async function* broken(): AsyncGenerator<Uint8Array> {
      yield* streamOf(["new"]);
      throw new Error("the connection broke");
    }
    await expect(saveParts(path, broken())).rejects.toThrow("the connection broke");
    expect((await readAll()).found).toEqual(["old"]);
  });
});

describe("a log", () => {
  const append = (log: PartLog, ...parts: readonly string[]): Promise<void> =>
    log.append(
      parts.map((part) => Buffer.from(part)),
      { sync: false },
    );

  async function open(): Promise<PartLog> {
    const log = await PartLog.open(path);
    onTestFinished(() => log[Symbol.asyncDispose]());
    return log;
  }

  test("is read while it grows, and each reading goes on where the last one ended", async () => {
    const log = await open();
    await append(log, "1", "2");
    const seen: string[] = [];
    for await (const part of log.parts()) {
      seen.push(String(part));
      if (seen.length < 5) await append(log, `${seen.length + 2}`);
    }
    expect(seen).toEqual(["1", "2", "3", "4", "5", "6"]);
    expect((await readAll(log.parts())).found).toEqual([]);
    await append(log, "7");
    expect((await readAll(log.parts())).found).toEqual(["7"]);
  });

  test("gives a part again whose reader has failed", async () => {
    const log = await open();
    await append(log, "1", "2", "3");
    const applied: string[] = [];
    const applyAll = async (): Promise<void> => {
      for await (const part of log.parts()) {
        if (applied.push(String(part)) === 2) throw new Error("no leader");
      }
    };
    await expect(applyAll()).rejects.toThrow("no leader");
    await applyAll();
    expect(applied).toEqual(["1", "2", "2", "3"]);
  });

  test("that a crash has cut at any byte keeps its whole parts and goes on after them", async () => {
    const first = await PartLog.open(path);
    await append(first, ...texts);
    await first[Symbol.asyncDispose]();
    const whole = await readFile(path);
    for (let length = 0; length <= whole.length; length++) {
      // Some file systems fill with zeros what was not written before the crash.
      for (const rest of [0, whole.length - length]) {
        await writeFile(path, Buffer.concat([whole.subarray(0, length), Buffer.alloc(rest)]));
        await using log = await PartLog.open(path);
        expect(log.sizeBytes + log.removedBytes).toBe(length + rest);
        await append(log, "later");
        const { found, isWhole } = await readAll(log.parts());
        expect([isWhole, found]).toEqual([true, [...texts.slice(0, found.length - 1), "later"]]);
        if (length === whole.length) expect(found).toHaveLength(texts.length + 1);
      }
    }
  });

  test("gives no part that was altered after it was written", async () => {
    const log = await open();
    await append(log, "a=1000", "b=2");
    const bytes = await readFile(path);
    bytes[10]! ^= 8;
    await writeFile(path, bytes);
    expect(await readAll(log.parts())).toEqual({ found: [], isWhole: false });
  });

  test("has nothing of parts that found the disk full, and goes on when there is room", async () => {
    const log = await open();
    await append(log, "kept");
    disk.roomBytes = 20;
    await expect(append(log, "lost 1", "lost 2")).rejects.toThrow("no space left");
    disk.roomBytes = Number.POSITIVE_INFINITY;
    expect((await stat(path)).size).toBe(log.sizeBytes);
    await append(log, "later");
    expect((await readAll(log.parts())).found).toEqual(["kept", "later"]);
  });
});

test("a full disk leaves the saved file as it was, and nothing else that takes space", async () => {
  await saveParts(path, streamOf(["old"]));
  disk.roomBytes = 20;
  await expect(saveParts(path, streamOf(texts))).rejects.toThrow("no space left");
  expect((await readAll()).found).toEqual(["old"]);
  expect(await readdir(directory.path)).toEqual(["parts"]);
});
