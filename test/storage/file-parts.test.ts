/** A log that is kept in a file for a while. If these fail, a standby serves values that nobody has written. */
import "../support/vitest/own-modules.js";
import { readFile, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { PartLog } from "../../src/storage/file-parts.js";
import { tempDirForEachTest } from "../support/vitest/fixtures.js";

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

let path: string;
const directory = tempDirForEachTest("file-parts");
beforeEach(() => {
  path = join(directory.path, "parts");
});
afterEach(() => {
  disk.roomBytes = Number.POSITIVE_INFINITY;
});

const texts = ["a=1000", "", "b=2", "a=1000", "c=3"];

/** The parts until the end or the first error, which must say that the file is damaged. */
async function readAll(parts: AsyncIterable<Uint8Array>): Promise<{ found: string[]; isWhole: boolean }> {
  const found: string[] = [];
  try {
    for await (const part of parts) found.push(Buffer.from(part).toString());
    return { found, isWhole: true };
  } catch (error) {
    expect(error).toHaveProperty("name", "DamagedParts");
    expect((error as Error).message).toContain(path);
    return { found, isWhole: false };
  }
}

describe("a log", () => {
  const append = (log: PartLog, ...parts: readonly string[]): Promise<void> =>
    log.append(parts.map((part) => Buffer.from(part)));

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

  test("has the same parts in the same order, also long ones", async () => {
    const long = Array.from({ length: 40 }, (_, at) => Buffer.alloc(at * 10_000, `${at} `));
    const log = await open();
    await append(log, ...texts);
    await log.append(long);
    const read = await Array.fromAsync(log.parts());
    expect(read.slice(0, texts.length).map(String)).toEqual(texts);
    expect(Buffer.concat(read.slice(texts.length)).equals(Buffer.concat(long))).toBe(true);
  });

  const wholeBytes = 8 * texts.length + texts.join("").length;

  async function expectDamage(alter: (whole: Buffer) => Buffer): Promise<void> {
    await using log = await PartLog.open(path);
    await append(log, ...texts);
    await writeFile(path, alter(await readFile(path)));
    const { found, isWhole } = await readAll(log.parts());
    expect([isWhole, found]).toEqual([false, texts.slice(0, found.length)]);
  }

  test("that is cut at any byte, or has only zeros from there, gives only whole parts, and says that it is damaged", async () => {
    for (let length = 0; length < wholeBytes; length++) {
      await expectDamage((whole) => whole.subarray(0, length));
      await expectDamage((whole) => whole.fill(0, length));
    }
  });

  test("with any bit flipped gives no wrong part, and says that it is damaged", async () => {
    for (let bit = 0; bit < 8 * wholeBytes; bit++) {
      await expectDamage((whole) => {
        whole[bit >> 3]! ^= 1 << (bit & 7);
        return whole;
      });
    }
  });

  test("finds a part that is missing, although all others are whole", async () => {
    await expectDamage((whole) => whole.subarray(8 + texts[0]!.length));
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
    const { size } = await stat(path);
    disk.roomBytes = 20;
    await expect(append(log, "lost 1", "lost 2")).rejects.toThrow("no space left");
    disk.roomBytes = Number.POSITIVE_INFINITY;
    expect((await stat(path)).size).toBe(size);
    await append(log, "later");
    expect((await readAll(log.parts())).found).toEqual(["kept", "later"]);
  });
});
