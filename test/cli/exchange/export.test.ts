/** If these fail, an export mixes revisions, or one that has failed looks complete. */
import {
  chmodSync,
  chownSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { describe, expect, test, vi } from "vitest";
import { clusterKeys } from "../../../src/client/changes/cluster-keys.js";
import { startRestorableServer } from "../../client/restorable-server.js";
import { caughtUp, clientOf, server } from "../../extensions/standby/sites.js";
import { run } from "../../support/fakes/fake-host.js";
import { patienceMs } from "../../support/patience.js";
import { runToEnd } from "../../support/processes/child-process.js";
import { tempPathForSuite } from "../../support/vitest/fixtures.js";
import { exportOf, numbered, Site, servers } from "./site.js";

const directory = tempPathForSuite("export");
const program = join(import.meta.dirname, "../../../bin/quorate");

test.each([
  [[], "needs one prefix"],
  [["a/", "--to-time=2026-12-19T18:04:05Z"], "--to-time needs --from"],
  [["a/", "--to-time=10m ago"], "--to-time needs --from"],
  [["a/", "--from="], "--from is empty"],
  [["a/", "--from=b", "--rev=1", "--to-revision=2"], "exclude each other"],
  [["a/", `--output=${directory}`], "is not a regular file"],
])("%j is refused before it connects", async (words, message) => {
  const outcome = await run(["export", "--endpoints=127.0.0.1:1", ...words], { program: "quorate" });
  expect(outcome).toMatchObject({ exitCode: 128, error: expect.stringContaining(message) });
});

describe.each(servers)("at a member of %s", (name, start) => {
  const site = new Site(start);
  const pairs = numbered(100);

  /** `meanwhile` runs after the first page. */
  function exportDuring(meanwhile: () => Promise<unknown>) {
    let writes = 0;
    return site.quorate(["export", "app/"], { slowReader: async () => ++writes === 2 && meanwhile() });
  }

  async function compact(): Promise<void> {
    await site.client.kv.compact((await site.client.kv.put("other", "")).header!.revision);
  }

  test("all pages are of one revision, and that revision gives the same file later", async () => {
    await site.fill({ ...pairs, app: "outside" });
    const revision = await site.revision();
    const expected = {
      exitCode: 0,
      out: exportOf("app/", pairs),
      error: `Exported 100 keys at revision ${revision}\n`,
    };
    expect(await exportDuring(() => site.fill(numbered(101, "new")))).toEqual(expected);
    expect(await site.quorate(["export", "app/", `--rev=${revision}`])).toEqual(expected);
    expect((await site.quorate(["export", ""], { errorIsTerminal: true })).error).toMatch(/\[=.* of 102 /);
  });

  test("a compaction does not end it while the remaining keys are unchanged", async () => {
    await site.fill(pairs);
    expect(await exportDuring(compact)).toMatchObject({ exitCode: 0, out: exportOf("app/", pairs) });
  });

  test.each([
    ["changed", () => site.client.kv.put("app/0099", "new")],
    ["deleted", () => site.client.kv.delete("app/0099")],
  ])("after a compaction and a %s key it fails, and its output cannot be imported", async (_how, change) => {
    await site.fill(pairs);
    const { exitCode, out, error } = await exportDuring(() => change().then(compact));
    expect([exitCode, error]).toEqual([1, expect.stringContaining("was compacted during the export")]);
    expect((await site.import(out)).error).toContain("is cut off");
  });

  test("large values after small ones are read in smaller parts, also by an import", async () => {
    const mixed = { ...numbered(40, "x".repeat(10_000)), ...numbered(16) };
    await site.fill(mixed);
    const limit = "--max-recv-bytes=50000";
    expect((await site.quorate(["export", "app/", limit])).out).toBe(exportOf("app/", mixed));
    expect((await site.import(exportOf("app/", mixed), limit)).out).toContain("40 equal");
  });

  if (name !== "quorate") return;

  test("--output is private, and only a complete export replaces it", async () => {
    await site.fill(pairs);
    const path = join(directory, "app.jsonl");
    await site.quorate(["export", "app/", "-o", path]);
    expect(statSync(path).mode & 0o777).toBe(0o600);
    const failed = await site.quorate(["export", "", "-o", path], { interrupt: AbortSignal.abort() });
    expect(failed.exitCode).toBe(5);
    expect(readdirSync(directory)).toEqual(["app.jsonl"]);
    expect(readFileSync(path, "utf8")).toBe(exportOf("app/", pairs));
    expect((await site.quorate(["import", path])).out).toContain("100 equal");
    chmodSync(path, 0o666);
    if (process.getuid?.() === 0) chownSync(path, 1234, 1234);
    const { mode, uid, gid } = statSync(path);
    const other = join(directory, "other");
    writeFileSync(other, "untouched");
    symlinkSync(other, `${path}.part`);
    await site.quorate(["export", "app/", "-o", path]);
    expect(statSync(path)).toMatchObject({ mode, uid, gid });
    expect(readFileSync(other, "utf8")).toBe("untouched");
    rmSync(other);
    rmSync(`${path}.part`);
  });

  test("exports that overlap each leave a whole file", async () => {
    const path = join(directory, "keys.jsonl");
    await site.quorate(["export", "app/", "-o", path]);
    const whole = readFileSync(path, "utf8");
    const results = await Promise.all([1, 2, 3].map(() => site.quorate(["export", "app/", "-o", path])));
    expect(results.map(({ exitCode }) => exitCode)).toEqual([0, 0, 0]);
    expect(readFileSync(path, "utf8")).toBe(whole);
  });

  test("--output /dev/stdout does not replace the file that standard output is appended to", async () => {
    const log = join(directory, "log");
    writeFileSync(log, "earlier\n");
    const script = `"$0" export app/ --endpoints=${site.server.endpoint} -o /dev/stdout >> "$1"`;
    await runToEnd("bash", ["-c", script, program, log]);
    expect(readFileSync(log, "utf8")).toBe(`earlier\n${(await site.quorate(["export", "app/"])).out}`);
    rmSync(log);
  });

  test.each(["/dev/stderr 2", "/dev/fd/3 3", "/proc/thread-self/fd/3 3", '"$1" 2'])(
    "--output %s>>log is refused, and keeps the log",
    async (output) => {
      const log = join(directory, "log");
      writeFileSync(log, "earlier\n");
      const script = `"$0" export app/ --endpoints=${site.server.endpoint} -o ${output}>> "$1"`;
      const { stderr } = await runToEnd("bash", ["-c", script, program, log]);
      expect(readFileSync(log, "utf8") + stderr).toMatch(/^earlier\n.*is a file descriptor/);
      rmSync(log);
    },
  );

  test("a reader that closes the pipe ends it quietly, and without success", async () => {
    await site.fill(numbered(100, "x".repeat(10_000)));
    const script = `set -o pipefail; "$0" export app/ --endpoints=${site.server.endpoint} --command-timeout=60s | head -c 9`;
    const outcome = await runToEnd("bash", ["-c", script, program]);
    expect(outcome).toMatchObject({ code: 141, stderr: "" });
  });
});

test.each([
  ["has lost its revision", [], 1],
  ["has lost its revision, and counts it again", ["--bump-revision=0"], 1],
  ["has its revision", undefined, 0],
])("an export during a restore that %s", async (_, flags, exitCode) => {
  const { near, proxy, saveSnapshot, restoreSnapshot } = await startRestorableServer();
  const fill = async (value: string): Promise<void> => {
    const client = near();
    for (const key of Object.keys(numbered(100))) await client.kv.put(key, value);
  };
  await fill("old");
  // The timeline gets its id.
  await near().timelines.check();
  await saveSnapshot();
  if (flags !== undefined) await fill("lost");
  const meanwhile = async (): Promise<void> => {
    await restoreSnapshot(...(flags ?? []));
    if (flags?.length === 1) await fill("other");
    proxy.resume();
  };
  let writes = 0;
  const words = ["export", "app/", `--endpoints=${proxy.endpoint}`, `--command-timeout=${patienceMs}ms`];
  const outcome = await run(words, {
    program: "quorate",
    slowReader: async () => ++writes === 2 && meanwhile(),
  });
  const error = expect.stringContaining(exitCode === 0 ? "Exported 100 keys" : "during the export");
  expect(outcome).toMatchObject({ exitCode, error });
});

test("an export that a standby has led to the primary checks the primary's timeline", async () => {
  const first = await server();
  const standby = await server({ standbyOf: [first.endpoint], initialClusterToken: "standby" });
  await first.client().kv.put("app/a", "");
  await caughtUp(first.client(), standby.client());
  const client = clientOf([standby.endpoint, first.endpoint]);
  const check = vi.spyOn(client.timelines, "check");
  await Array.fromAsync((await clusterKeys(client, Buffer.from("app/"), 0n)).pages());
  const { timeline } = await first.client().timelines.check();
  expect(check).toHaveBeenLastCalledWith(expect.objectContaining({ timeline }), expect.anything());
});
