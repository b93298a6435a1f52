/** A snapshot of gigabytes is saved as it arrives. If these fail, a new member starts with damaged data, or a broken transfer looks whole. */
import { createHash, randomBytes } from "node:crypto";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { limits } from "../../src/base/limits.js";
import { saveStream } from "../../src/storage/write-parts.js";
import { tempDirForAllTests } from "../support/vitest/fixtures.js";

const directory = tempDirForAllTests("saved");

test("a stream of several pieces is saved whole and in order", async () => {
  const path = join(directory.path, "whole");
  const sent = createHash("sha256");
  async function* chunks(): AsyncGenerator<Uint8Array> {
    for (let bytes = 0; bytes < 2.5 * limits.savedChunkBytes;) {
      const chunk = randomBytes(1 + (bytes % 60_000));
      sent.update(chunk);
      bytes += chunk.length;
      yield chunk;
    }
  }
  await saveStream(path, chunks());
  expect(
    createHash("sha256")
      .update(await readFile(path))
      .digest("hex"),
  ).toBe(sent.digest("hex"));
});

test("an empty stream is an empty file", async () => {
  const path = join(directory.path, "empty");
  await saveStream(path, (async function* () {})());
  expect((await readFile(path)).length).toBe(0);
});

test("a stream that breaks off is an error", async () => {
  async function* chunks(): AsyncGenerator<Uint8Array> {
    yield new Uint8Array(limits.savedChunkBytes);
    yield new Uint8Array(1);
    throw new Error("the connection broke");
  }
  await expect(saveStream(join(directory.path, "broken"), chunks())).rejects.toThrow("the connection broke");
});
