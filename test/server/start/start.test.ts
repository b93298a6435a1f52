import { chmodSync, mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { etcdVersion, quorateVersion } from "../../../src/base/etcd/version.js";
import { type Logger, silentLogger } from "../../../src/base/logger.js";
import { prepareDataDir } from "../../../src/server/data-dir/data-dir.js";
import { extensions } from "../../../src/server/extensions.js";
import { FlagTable } from "../../../src/server/flags/flag-table.js";
import { flagsText } from "../../../src/server/flags/help.js";
import { describeStartFailure } from "../../../src/server/process/process-life.js";
import { versionText } from "../../../src/server/process/version-text.js";
import { listenOnLoopback } from "../../support/network/ports.js";
import { tempDirForEachTest } from "../../support/vitest/fixtures.js";

describe("the data directory", () => {
  const directory = tempDirForEachTest("data-dir");

  function warningsOf(path: string): readonly string[] {
    const warnings: string[] = [];
    const log: Logger = { ...silentLogger, warn: (_caller, message) => void warnings.push(message) };
    prepareDataDir(path, log);
    return warnings;
  }

  // Known bug (access): Data directory readable by others (CVE-2020-15113).
  test("is accessible only to its owner, and missing parent directories are created", () => {
    const path = join(directory.path, "a", "m1.etcd");
    expect(prepareDataDir(path, silentLogger)).toBe("empty");
    expect(statSync(path).mode & 0o777).toBe(0o700);
    expect(warningsOf(path)).toEqual([]);
  });

  test("is recognized if it has data of a member, and unknown files are logged", () => {
    mkdirSync(join(directory.path, "member"));
    for (const name of ["notes.txt", "audit.log"]) writeFileSync(join(directory.path, name), "");
    expect(prepareDataDir(directory.path, silentLogger)).toBe("member");
    expect(warningsOf(directory.path)).toEqual(["found invalid file under data directory"]);
  });

  test("can be the root of a new volume", () => {
    mkdirSync(join(directory.path, "lost+found"));
    expect(prepareDataDir(directory.path, silentLogger)).toBe("empty");
    expect(warningsOf(directory.path)).toEqual([]);
  });

  test("causes a warning if other users can read it", () => {
    chmodSync(directory.path, 0o755);
    expect(warningsOf(directory.path)).toEqual(["check file permission"]);
  });

  test("is refused and not changed if it belongs to etcd itself", () => {
    mkdirSync(join(directory.path, "member", "snap"), { recursive: true });
    writeFileSync(join(directory.path, "member", "snap", "db"), "bbolt");
    expect(() => prepareDataDir(directory.path, silentLogger)).toThrow("has data of etcd itself");
    expect(readFileSync(join(directory.path, "member", "snap", "db"), "utf8")).toBe("bbolt");
  });

  test("is refused with the folder that an etcd has left there, started by mistake beside data of quorate", () => {
    mkdirSync(join(directory.path, "member", "store"), { recursive: true });
    mkdirSync(join(directory.path, "member", "snap"));
    writeFileSync(join(directory.path, "member", "snap", "db"), "bbolt");
    expect(() => prepareDataDir(directory.path, silentLogger)).toThrow(
      `move ${join(directory.path, "member", "snap")} away`,
    );
  });

  test("is refused if it is a file", () => {
    const path = join(directory.path, "file");
    writeFileSync(path, "");
    expect(() => prepareDataDir(path, silentLogger)).toThrow("cannot access data directory");
  });
});

test("the error for a port in use has the address", async () => {
  const first = createServer();
  const port = await listenOnLoopback(first);
  const failure = await new Promise<Error>((resolve) => {
    createServer().once("error", resolve).listen({ host: "127.0.0.1", port });
  });
  expect((describeStartFailure(failure) as Error).message).toBe(
    `listen tcp 127.0.0.1:${port}: bind: address already in use`,
  );
  const other = new Error("other");
  expect(describeStartFailure(other)).toBe(other);
  await new Promise((resolve) => first.close(resolve));
});

test("--version prints etcd's version in the first line, and quorate's version is that of the package", () => {
  expect(versionText().split("\n")[0]).toBe(`etcd Version: ${etcdVersion}`);
  const manifest = JSON.parse(readFileSync(join(import.meta.dirname, "../../../package.json"), "utf8"));
  expect(quorateVersion).toBe(manifest.version);
});

test("the help text has every group and the known features", () => {
  const text = flagsText(new FlagTable(extensions));
  for (const part of ["Member:", "Unsafe feature:", "  --data-dir ''", "LeaseCheckpoint=true|false"]) {
    expect(text).toContain(part);
  }
});
