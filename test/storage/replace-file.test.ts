/** Files that a member cannot do without. If these fail, a crash or a full disk leaves half of one, and the member does not start. */
import fs from "node:fs";
import { open, readdir, readFile, stat, writeFile } from "node:fs/promises";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { replaceFile, replaceFileNow } from "../../src/storage/replace-file.js";
import { tempDirForEachTest } from "../support/vitest/fixtures.js";

let path: string;
/** What happened to files, in order. */
let steps: string[];
const restores: (() => void)[] = [];

const directory = tempDirForEachTest("replace-file");
beforeEach(() => {
  path = join(directory.path, "file");
  steps = [];
});
afterEach(() => {
  for (const restore of restores.splice(0)) restore();
  syncBuiltinESMExports();
});

function replaceMethod<Name extends string>(
  owner: Record<Name, unknown>,
  name: Name,
  wrap: (original: (...args: unknown[]) => unknown) => (...args: unknown[]) => unknown,
): void {
  const original = owner[name] as (...args: unknown[]) => unknown;
  restores.push(() => void Object.assign(owner, { [name]: original }));
  owner[name] = wrap(original);
  syncBuiltinESMExports();
}

/** The methods of all open files. */
async function fileMethods(): Promise<Record<"sync" | "writeFile" | "chown", unknown>> {
  const file = await open(directory.path, "r");
  await file.close();
  return Object.getPrototypeOf(file);
}

const noSpace = (): never => {
  throw Object.assign(new Error("ENOSPC: no space left on device, write"), { code: "ENOSPC" });
};

async function* streamOf(...chunks: readonly string[]): AsyncGenerator<Uint8Array> {
  for (const chunk of chunks) yield Buffer.from(chunk);
}

const ways = {
  "a text": (text: string) => replaceFile(path, text),
  bytes: (text: string) => replaceFile(path, Buffer.from(text)),
  "a stream": (text: string) => replaceFile(path, streamOf(...text)),
  "a text, at once": async (text: string) => replaceFileNow(path, text),
};

test.each(Object.entries(ways))("%s takes the place of a file, for its owner alone", async (_, replace) => {
  await replace("the first, longer one");
  await replace("second");
  expect(await readFile(path, "utf8")).toBe("second");
  expect((await stat(path)).mode & 0o777).toBe(0o600);
  expect(await readdir(directory.path)).toEqual(["file"]);
});

test("the content is synced before the file gets its name, and the name after it", async () => {
  const note = (step: string) => (original: (...args: unknown[]) => unknown) =>
    function (this: unknown, ...args: unknown[]): unknown {
      steps.push(step);
      return original.apply(this, args);
    };
  replaceMethod(await fileMethods(), "sync", note("sync"));
  replaceMethod(fs.promises as never, "rename", note("rename"));
  await replaceFile(path, "content");
  expect(steps).toEqual(["sync", "rename", "sync"]);

  steps = [];
  replaceMethod(fs as never, "fsyncSync", note("sync"));
  replaceMethod(fs as never, "renameSync", note("rename"));
  replaceFileNow(path, "content");
  expect(steps).toEqual(["sync", "rename", "sync"]);
});

test("a full disk leaves the old file, and nothing else that takes space", async () => {
  await writeFile(path, "old");
  replaceMethod(await fileMethods(), "writeFile", () => noSpace);
  replaceMethod(fs as never, "writeFileSync", (original) => (file, ...rest) => {
    original(file, "ne", ...rest.slice(1));
    return noSpace();
  });
  await expect(replaceFile(path, "new")).rejects.toThrow("no space left");
  expect(() => replaceFileNow(path, "new")).toThrow("no space left");
  expect(await readFile(path, "utf8")).toBe("old");
  expect(await readdir(directory.path)).toEqual(["file"]);
});

test("a stream that breaks off leaves the old file", async () => {
  await writeFile(path, "old");
  async function* broken(): AsyncGenerator<Uint8Array> {
    yield* streamOf("ne");
    throw new Error("the connection broke");
  }
  await expect(replaceFile(path, broken())).rejects.toThrow("the connection broke");
  expect(await readFile(path, "utf8")).toBe("old");
  expect(await readdir(directory.path)).toEqual(["file"]);
});

test("what a crash has left of the last attempt is written over", async () => {
  await writeFile(`${path}.part`, "a long rest of an earlier attempt");
  await replaceFile(path, "new");
  expect(await readFile(path, "utf8")).toBe("new");
  await writeFile(`${path}.part`, "a long rest of an earlier attempt");
  replaceFileNow(path, "newer");
  expect(await readFile(path, "utf8")).toBe("newer");
  expect(await readdir(directory.path)).toEqual(["file"]);
});

test("a file that cannot keep its group gives the new group no rights", async () => {
  await writeFile(path, "old");
  const old = await stat(path);
  replaceMethod(await fileMethods(), "chown", () => () => Promise.reject(new Error("EPERM")));
  await replaceFile(path, "new", { like: Object.assign(old, { mode: 0o664, gid: old.gid + 1 }) });
  expect((await stat(path)).mode & 0o777).toBe(0o604);
});
