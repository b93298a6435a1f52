import { expect, test } from "vitest";
import { judgeLoad, measure, scales, writeKeys } from "../../src/cli/commands/cluster/check.js";
import type { QuorateClient } from "../../src/client/index.js";
import { startServer } from "../../src/embedded/testing.js";
import { run } from "../support/fakes/fake-host.js";

const load = { perSecond: 100, clients: 10 };

test("check perf judges like etcdctl", () => {
  const fast = { seconds: 1, latencies: new Array(95).fill(0.002), errors: new Map() };
  expect(judgeLoad(fast, load)).toEqual({
    isFast: true,
    lines: [
      "PASS: Throughput is 96 writes/s",
      "PASS: Slowest request took 0.002000s",
      "PASS: Stddev is 0.000000s",
      "PASS",
    ],
  });
  const slow = { seconds: 1, latencies: [0.1, 0.7], errors: new Map([["no space", 3]]) };
  expect(judgeLoad(slow, load)).toEqual({
    isFast: false,
    lines: [
      "FAIL: too many errors",
      "FAIL: ERROR(no space) -> 3",
      "FAIL: Throughput too low: 3 writes/s",
      "Slowest request took too long: 0.700000s",
      "Stddev too high: 0.300000s",
      "FAIL",
    ],
  });
});

test("check perf writes as many keys as it should, and touches none of others", async () => {
  await using server = await startServer();
  const client = server.client();
  const options = { ...load, prefix: "p/", durationMs: 300, signal: new AbortController().signal };
  const { latencies, errors } = await measure(client, options);
  expect(errors.size).toBe(0);
  expect(latencies.length).toBeGreaterThan(0);
  expect(latencies.length).toBeLessThanOrEqual(30);
  expect((await client.kv.get("p/", { prefix: true, countOnly: true })).count).toBe(BigInt(latencies.length));
  expect(await run(["check", "perf", "--prefix=p/", `--endpoints=${server.endpoint}`])).toMatchObject({
    exitCode: 3,
    error: `Error: prefix "p/" has keys. Delete with 'etcdctl del --prefix p/' first\n`,
  });
  const interrupted = await measure(client, { ...options, signal: AbortSignal.abort() });
  expect([...interrupted.errors.keys()]).toEqual(["interrupted"]);
  expect(await run(["check", "perf", "--load=x"])).toMatchObject({
    exitCode: 4,
    error: "Error: unknown load option x\n",
  });
});

test("check datascale prints the memory that its keys needed, and deletes them", async () => {
  await using server = await startServer();
  scales.s = { keys: 100, clients: 5 };
  const flags = ["--auto-compact=1", "--auto-defrag", `--endpoints=${server.endpoint}`];
  const { exitCode, out, error } = await run(["check", "datascale", "--prefix=d/", ...flags]);
  expect([exitCode, error]).toEqual([0, ""]);
  expect(out.toString().split("\n")).toEqual([
    "Start data scale check for work load [100 key-value pairs, 1024 bytes per key-value, 5 concurrent clients].",
    expect.stringMatching(/^Compacting with revision \d+$/),
    expect.stringMatching(/^Compacted with revision \d+$/),
    `Defragmenting "${server.endpoint}"`,
    `Defragmented "${server.endpoint}"`,
    expect.stringMatching(/^PASS: Approximate system memory used : -?\d+\.\d\d MB\.$/),
    "",
  ]);
  const client = server.client();
  expect((await client.kv.get("", { prefix: true, countOnly: true })).count).toBe(0n);
  await client.kv.put("d/mine", "");
  expect(await run(["check", "datascale", "--prefix=d/", ...flags])).toMatchObject({ exitCode: 3 });
});

test("check datascale stops when writes fail", async () => {
  const client = { kv: { put: () => Promise.reject(new Error("no space")) } } as unknown as QuorateClient;
  const signal = new AbortController().signal;
  const errors = await writeKeys(client, { keys: 1e9, clients: 10, prefix: "p", signal, onWritten() {} });
  expect([...errors.keys()]).toEqual(["no space"]);
});
