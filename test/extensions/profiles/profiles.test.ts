/** If these fail, nobody can see what a busy member does. */
import { gunzipSync } from "node:zlib";
import { expect, test } from "vitest";
import { startServer } from "../../../src/embedded/testing.js";
import { encodeProfile } from "../../../src/extensions/profiles/pprof-format.js";
import { ProcessProfiler } from "../../../src/extensions/profiles/profiler.js";

test("a member shows where its time and its memory go, and only with the flag", async () => {
  await using server = await startServer({ enablePprof: true });
  const read = async (path: string): Promise<string> => {
    const response = await fetch(`${server.endpoint}/debug/pprof/${path}`);
    expect(response.status).toBe(200);
    return gunzipSync(Buffer.from(await response.arrayBuffer())).toString("latin1");
  };
  const client = server.client();
  let isOver = false;
  const work = (async () => {
    while (!isOver) await client.kv.put("a", "b");
  })();
  // On a busy machine the member may hardly run in a second.
  await expect.poll(() => read("profile?seconds=1")).toMatch(/nanoseconds.*(?:propose|handle|encode)/s);
  isOver = true;
  await work;
  expect(await read("heap")).toContain("inuse_space");
  expect(await read("goroutine")).toMatch(/TCPS|Timeout/);
  expect(await (await fetch(`${server.endpoint}/debug/pprof/`)).text()).toContain('href="profile"');
  await using plain = await startServer();
  expect((await fetch(`${plain.endpoint}/debug/pprof/profile`)).status).toBe(404);
});

test("the profile of an idle member does not show the profiler", async () => {
  const profiler = new ProcessProfiler();
  await profiler.start();
  const profile = await profiler.cpu(new Promise((resolve) => setTimeout(resolve, 50)));
  profiler.stop();
  const files = profile!.samples.flatMap(({ stack }) => stack.map(({ file }) => file));
  expect(files).not.toContain("node:inspector");
});

test("each text, function and place is in the profile once", () => {
  const frame = { functionName: "put", file: "kv.js", line: 7 };
  const encoded = encodeProfile({
    types: [["cpu", "nanoseconds"]],
    samples: [
      { stack: [frame, { ...frame, line: 9 }], values: [5] },
      { stack: [frame], values: [6] },
    ],
    ...{ takenMs: 1, durationMs: 1 },
  });
  expect(
    gunzipSync(encoded)
      .toString("latin1")
      .match(/kv\.js/g),
  ).toHaveLength(1);
});
