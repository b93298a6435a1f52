/** Go's own tool reads the profiles. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { encodeProfile } from "../../../src/extensions/profiles/pprof-format.js";
import { runToEnd } from "../../support/processes/child-process.js";
import { findProgram } from "../../support/processes/server-binary.js";
import { makeTempDir } from "../../support/temp-dir.js";
import { leaveOut } from "../../support/vitest/leave-out.js";

const title = "go tool pprof names the function that took the time";
if (findProgram("go") === undefined) leaveOut([title], "Go is missing");
else
  test(title, async () => {
    await using directory = await makeTempDir("pprof");
    const file = join(directory.path, "profile");
    const stack = [
      { functionName: "encodePut", file: "kv.js", line: 7 },
      { functionName: "serve", file: "server.js", line: 9 },
    ];
    const types = [
      ["samples", "count"],
      ["cpu", "nanoseconds"],
    ] as const;
    writeFileSync(
      file,
      encodeProfile({ types, samples: [{ stack, values: [3, 3e9] }], takenMs: 1, durationMs: 5_000 }),
    );
    const { stdout, stderr } = await runToEnd("go", ["tool", "pprof", "-top", file]);
    expect(stdout, stderr).toMatch(/3s\s+100%\s+100%\s+3s\s+100%\s+encodePut/);
    // Go compiles the tool at its first use.
  });
