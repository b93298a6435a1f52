/** If these fail, another user of a host can make a command run their code, or commands are slow for want of a cache. */
import "../../support/vitest/own-modules.js";
import { chmodSync, chownSync, existsSync, mkdirSync, realpathSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { cacheDirectory } from "../../../src/server/process/cache-directory.js";
import { tempDirForEachTest } from "../../support/vitest/fixtures.js";

const directory = tempDirForEachTest("cache-directory");
const user = process.geteuid!();
const at = (path: string): string => join(realpathSync(directory.path), path);
const inHome = (): string => at("home/.cache/quorate/code");
const inTemporary = (): string => at(`tmp/quorate-code-${user}`);

function make(path: string, mode: number): void {
  mkdirSync(path, { recursive: true, mode: 0o700 });
  chmodSync(path, mode);
}

beforeEach(() => {
  make(at("home"), 0o755);
  make(at("tmp"), 0o1777);
  vi.stubEnv("XDG_CACHE_HOME", undefined).stubEnv("HOME", at("home")).stubEnv("TMPDIR", at("tmp"));
});
afterEach(() => void vi.unstubAllEnvs());

test("the cache is in XDG_CACHE_HOME, else in the home, else in the temporary directory", () => {
  expect([cacheDirectory(), cacheDirectory()]).toEqual([inHome(), inHome()]);
  vi.stubEnv("XDG_CACHE_HOME", at("home"));
  expect(cacheDirectory()).toBe(at("home/quorate/code"));
  vi.stubEnv("XDG_CACHE_HOME", "").stubEnv("HOME", at("nonexistent"));
  expect(cacheDirectory()).toBe(inTemporary());
  expect(existsSync(at("nonexistent"))).toBe(false);
});

test("~/.cache may be a link to another disk", () => {
  make(at("disk"), 0o755);
  symlinkSync(at("disk"), at("home/.cache"));
  expect(cacheDirectory()).toBe(at("disk/quorate/code"));
});

test.each(["home", "home/.cache", "home/.cache/quorate/code"])(
  "it is not used if others may write to %s",
  (path) => {
    make(inHome(), 0o700);
    chmodSync(at(path), 0o775);
    expect(cacheDirectory()).toBe(inTemporary());
  },
);

test("a link in the temporary directory is not followed", () => {
  vi.stubEnv("HOME", undefined);
  make(at("private"), 0o700);
  symlinkSync(at("private"), inTemporary());
  expect(cacheDirectory()).toBeUndefined();
});

// Only root can give a directory away.
test.runIf(user === 0)("root uses no directory of another user, and creates nothing in their home", () => {
  chownSync(at("home"), 65_534, 65_534);
  expect(cacheDirectory()).toBe(inTemporary());
  expect(existsSync(at("home/.cache"))).toBe(false);
  chownSync(inTemporary(), 65_534, 65_534);
  expect(cacheDirectory()).toBeUndefined();
});
