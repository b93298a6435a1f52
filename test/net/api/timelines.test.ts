/** If these fail, a client keeps its cache or its lock across a restore, or reads everything again after each restart. */
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { startServer, type TestServer } from "../../../src/embedded/testing.js";
import { run } from "../../support/fakes/fake-host.js";
import { tempPathForTest } from "../../support/vitest/fixtures.js";

async function server(dataDir: string, forceNewCluster = false): Promise<TestServer> {
  const started = await startServer({ dataDir, forceNewCluster });
  onTestFinished(() => started.stop());
  return started;
}

async function check({ endpoint }: TestServer, position: object = {}): Promise<Record<string, string>> {
  const answer = await fetch(`${endpoint}/v3/timeline/check`, {
    method: "POST",
    body: JSON.stringify(position),
  });
  return (await answer.json()) as Record<string, string>;
}

test("a restart keeps the timeline, and each restore of one file starts another", async () => {
  const directory = await tempPathForTest("timelines");
  const [file, dataDir] = [join(directory, "backup.db"), join(directory, "original")];
  const original = await server(dataDir);
  expect((await check(original)).timeline).toBeUndefined();
  await original.client().kv.put("a", "saved");
  const answers = await Promise.all([check(original), check(original)]);
  const { timeline } = answers[0];
  expect(answers.map((answer) => answer.timeline)).toEqual([expect.any(String), timeline]);
  await run(["snapshot", "save", file, `--endpoints=${original.endpoint}`]);
  await original.client().kv.put("a", "lost");
  await original.stop();
  expect(await check(await server(dataDir), { timeline, revision: 3 })).toMatchObject({
    timeline,
    verdict: "INCLUDED",
  });

  const ids = new Set([timeline]);
  for (const [at, flags] of [[], [], ["--bump-revision=100", "--mark-compacted"]].entries()) {
    const copy = join(directory, `copy-${at}`);
    const restore = await run(["snapshot", "restore", file, "--data-dir", copy, ...flags], {
      program: "etcdutl",
    });
    expect(restore.exitCode, restore.error).toBe(0);
    const restored = await server(copy);
    await restored.client().kv.put("a", "other");
    expect(await check(restored, { timeline, revision: 2 })).toMatchObject({ verdict: "INCLUDED" });
    const answer = await check(restored, { timeline, revision: 3 });
    expect(answer).toMatchObject({ verdict: "DIVERGED", common_revision: "2" });
    ids.add(answer.timeline);
  }
  expect(ids.size).toBe(4);
});

test("a plain restore keeps the history, reuses no revision, and cancels the watch of a client that has seen a lost write", async () => {
  const directory = await tempPathForTest("timelines");
  const [file, copy] = [join(directory, "backup.db"), join(directory, "copy")];
  const original = await server(join(directory, "original"));
  for (const value of ["old", "saved"]) await original.client().kv.put("a", value);
  await run(["snapshot", "save", file, `--endpoints=${original.endpoint}`]);
  const lost = (await original.client().kv.put("a", "lost")).header!.revision;
  await run(["snapshot", "restore", file, "--data-dir", copy], { program: "etcdutl" });
  const restored = await server(copy);
  expect((await restored.client().kv.put("a", "new")).header!.revision).toBeGreaterThan(lost);
  const at = `--endpoints=${restored.endpoint}`;
  expect(String((await run(["get", "a", "--rev=2", at])).out)).toBe("a\nold\n");
  expect((await run(["watch", "a", `--rev=${lost + 1n}`, at])).error).toContain("has been compacted");
});

test("a forced survivor keeps its history, and reuses no revision of the writes that it lacks", async () => {
  const dataDir = await tempPathForTest("timelines");
  const before = await server(dataDir);
  for (const value of ["old", "kept"]) await before.client().kv.put("a", value);
  await before.client().cluster.memberAdd(["http://127.0.0.1:1"], { learner: true });
  await before.stop();
  const survivor = await server(dataDir, true);
  expect((await survivor.client().kv.put("a", "new")).header!.revision).toBeGreaterThan(100_000_000n);
  const at = `--endpoints=${survivor.endpoint}`;
  expect(String((await run(["get", "a", "--rev=2", at])).out)).toBe("a\nold\n");
  expect((await run(["watch", "a", "--rev=5", at])).error).toContain("has been compacted");
});

test("--force-new-cluster starts a timeline also at an only member, whose data may be an old copy", async () => {
  const directory = await tempPathForTest("timelines");
  const before = await server(directory);
  await before.client().kv.put("a", "1");
  const { timeline } = await check(before);
  await before.stop();
  const survivor = await server(directory, true);
  const { revision, raftTerm } = (await survivor.client().kv.put("a", "2")).header;
  expect(String(revision)).toHaveLength(14);
  expect(raftTerm).toBeGreaterThan(1e8);
  expect(await check(survivor, { timeline, revision: 2 })).toMatchObject({ verdict: "INCLUDED" });
  expect(await check(survivor, { timeline, revision: 3 })).toMatchObject({ verdict: "DIVERGED" });
  await survivor.stop();
  const withSameFlags = await server(directory, true);
  expect((await withSameFlags.client().kv.put("a", "3")).header.revision).toBe(revision + 1n);
});
