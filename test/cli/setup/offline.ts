/** Runs `quorate setup` in a new directory for each test, without a cluster. */
import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { run } from "../../support/fakes/fake-host.js";
import { makeTempDir } from "../../support/temp-dir.js";
import { contentsOf } from "./files.js";

export const hosts = ["10.0.0.1", "b=FD00:0::2", "DB3.example.com"];
export const bucket = "--bucket=s3://backups/quorate";
export const credentials = { AWS_ACCESS_KEY_ID: "id", AWS_SECRET_ACCESS_KEY: "se$cret" };

export let parent: string;
export let directory: string;

/** For `beforeEach`. */
export async function useNewDirectory() {
  const temp = await makeTempDir("setup");
  [parent, directory] = [temp.path, join(temp.path, "cluster")];
  return () => temp.remove();
}

export async function setup(args: readonly string[], environment: Record<string, string> = credentials) {
  const { exitCode, out, error } = await run(["setup", `--dir=${directory}`, ...args], {
    program: "quorate",
    environment,
  });
  return { exitCode, text: out + error };
}

export async function succeeds(...args: readonly string[]): Promise<string> {
  const { exitCode, text } = await setup(args);
  expect(exitCode, text).toBe(0);
  return text;
}

export async function refuses(
  args: readonly string[],
  reason: string,
  environment?: Record<string, string>,
): Promise<void> {
  const before = contentsOf(parent);
  const { exitCode, text } = await setup(args, environment);
  expect([exitCode > 0, text], args.join(" ")).toEqual([true, expect.stringContaining(reason)]);
  expect(contentsOf(parent)).toEqual(before);
}

export const at = (path: string): string => join(directory, path);
export const read = (path: string): string => readFileSync(at(path), "utf8");
export const certificate = (path: string): X509Certificate => new X509Certificate(read(path));

export function changedSince(before: Readonly<Record<string, string>>): readonly string[] {
  return Object.entries(contentsOf(directory)).flatMap(([path, content]) =>
    before[path] === content ? [] : path,
  );
}
