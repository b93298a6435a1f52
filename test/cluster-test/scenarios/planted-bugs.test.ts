/** Planted bugs in real members: a mixed run finds one, and the released server has none of them. */
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { MixFailure } from "../../../cluster-test/scenarios/mix/failure.js";
import { runMix } from "../../../cluster-test/scenarios/mix/mix.js";
import { buildPlanted } from "../../../cluster-test/scenarios/planted/build.js";
import { repositoryRoot, requireOurBinary } from "../../support/processes/server-binary.js";
import { makeTempDir } from "../../support/temp-dir.js";

test("a bug in real members breaks a promise, and the run says which checker has seen it", async () => {
  await using directory = await makeTempDir("mix");
  const { path } = directory;
  await using planted = await buildPlanted(requireOurBinary());
  const run = runMix(await planted.server("transaction-applied-in-part"), {
    plan: { setting: {}, boutMs: 4_000, clockRates: [1], bouts: [[]] },
    title: "without faults",
    reportPath: join(path, "report.html"),
    log: () => {},
  });
  const failure: unknown = await run.then(
    () => undefined,
    (error: unknown) => error,
  );
  expect(failure).toBeInstanceOf(MixFailure);
  expect([...(failure as MixFailure).checkers]).toContain("bank");
});

test("the released server has no planted bugs", async () => {
  const directory = join(repositoryRoot, "dist");
  const files = (await readdir(directory, { recursive: true })).filter((name) => name.endsWith(".js"));
  expect(files).toContain("bundle/server/program.js");
  for (const name of files)
    expect(await readFile(join(directory, name), "utf8"), name).not.toMatch(/planted|sabotage/i);
});
