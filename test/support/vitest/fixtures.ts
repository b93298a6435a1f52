/**
 * Fixtures that start and end in the hooks of the surrounding suite, so that a skipped suite starts nothing. They start in the
 * order of their declarations, and end in reverse order.
 *
 * The result is a stand-in for the running fixture. It gives tests and later hooks its fields and methods, but not its identity.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, beforeEach, onTestFinished } from "vitest";
import { makeTempDir, type TempDir } from "../temp-dir.js";

type Hook = (step: () => Promise<void>) => void;

/** The method that ends a fixture, or a function that does. */
type Ending<Fixture> = (keyof Fixture & EndingMethod) | ((fixture: Fixture) => unknown);
type EndingMethod = "stop" | "close" | "destroy" | "remove" | typeof Symbol.asyncDispose;

function fixtureBetween(before: Hook, after: Hook) {
  return <Fixture extends object>(
    start: () => Fixture | Promise<Fixture>,
    end?: Ending<Fixture>,
  ): Fixture => {
    let running: Fixture | undefined;
    before(async () => {
      running = await start();
    });
    after(async () => {
      if (running === undefined || end === undefined) return;
      await (typeof end === "function"
        ? end(running)
        : (running as Record<typeof end, () => unknown>)[end]());
    });
    return new Proxy(Object.freeze({}) as Fixture, {
      get(_, name) {
        if (running === undefined)
          throw new Error(`the fixture has not started, so it has no ${String(name)}`);
        const member: unknown = Reflect.get(running, name);
        return typeof member === "function" ? member.bind(running) : member;
      },
      set: (_, name, value) => Reflect.set(running!, name, value),
    });
  };
}

export const forAllTests = fixtureBetween(beforeAll, afterAll);
export const forEachTest = fixtureBetween(beforeEach, afterEach);

export const tempDirForAllTests = (label: string): TempDir => forAllTests(() => makeTempDir(label), "remove");
export const tempDirForEachTest = (label: string): TempDir => forEachTest(() => makeTempDir(label), "remove");

/** Returns the path of a new directory, which is removed when the running test has finished. */
export async function tempPathForTest(label: string): Promise<string> {
  const { path, remove } = await makeTempDir(label);
  onTestFinished(remove);
  return path;
}

/** Returns the path of a new directory at once, for the constants of a suite. It is removed after the suite's later hooks. */
export function tempPathForSuite(label: string): string {
  const path = mkdtempSync(join(tmpdir(), `quorate-${label}-`));
  afterAll(() => rmSync(path, { recursive: true }));
  return path;
}
