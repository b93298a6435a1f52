/** What operators ask on a bad day: what fills the store, why it is slow, and whether a deleted key can come back. */
import { expect, onTestFinished, test } from "vitest";
import { checklistAdvice } from "../../src/diagnosis/checklist-advice.js";
import type { ClusterView, MemberPace, Problem } from "../../src/diagnosis/cluster-view.js";
import { problemsOf } from "../../src/diagnosis/problems.js";
import { startServer } from "../../src/embedded/testing.js";
import type { Trouble } from "../../src/gen/trouble.js";
import { safeguardsOf } from "../../src/server/safeguards.js";
import { configOf } from "../server/flags/loaded.js";
import { type Outcome, run } from "../support/fakes/fake-host.js";
import { forAllTests } from "../support/vitest/fixtures.js";

const server = forAllTests(startServer, "stop");

const quorate = (...args: readonly string[]): Promise<Outcome> =>
  run([...args, `--endpoints=${server.endpoint}`], { program: "quorate" });

test("size names the largest folder first, with the history that a compaction frees", async () => {
  const { kv } = server.client();
  await kv.put("app/config", "x".repeat(50_000));
  await kv.put("app/config", "x");
  await kv.put("big/a", "x".repeat(20_000));
  await kv.put("small", "x");
  const { out } = await quorate("size", "-w", "json");
  const { entries, all } = JSON.parse(out.toString());
  expect(entries.map(({ name }: { name: string }) => name)).toEqual(["big/", "app/", "small"]);
  expect(entries[1].historyBytes).toBeGreaterThanOrEqual(50_000);
  expect(all.keys).toBe(3);
  expect((await quorate("size", "big/", "-w", "table")).out.toString()).toMatch(/│ +big\/a │ +1 │ +20 kB │/);
});

test("undelete brings a key back with its last value, until its history is gone", async () => {
  const { kv } = server.client();
  await kv.put("lost", "1");
  await kv.put("lost", "2");
  await kv.delete("lost");
  const back = await quorate("undelete", "lost");
  expect(back).toMatchObject({ exitCode: 0, error: "" });
  expect(back.out.toString()).toMatch(/^lost is back, as it was at revision \d+\n$/);
  expect((await quorate("get", "lost")).out.toString()).toBe("lost\n2\n");
  expect((await quorate("undelete", "lost")).error).toContain("lost exists");
  const { header } = await kv.delete("lost");
  await kv.compact(header!.revision, { physical: true });
  expect((await quorate("undelete", "lost")).error).toContain("a compaction has removed it");
  expect((await quorate("undelete", "never")).error).toContain("it never existed");
});

test("undelete refuses a key that had a lease, which would block its lock for ever", async () => {
  const { kv, leases } = server.client();
  const { id: lease } = await leases.grant(60);
  await kv.put("job/holder", "me", { lease });
  await leases.revoke(lease);
  const { exitCode, error } = await quorate("undelete", "job/holder");
  expect([exitCode, (await kv.get("job/holder")).count]).toEqual([1, 0n]);
  const advised = /had a lease.*"(get --rev \d+)"/.exec(error)![1]!.split(" ");
  expect((await quorate(...advised, "job/holder")).out.toString()).toBe("job/holder\nme\n");
});

test("undelete and size take a key as it was typed, also one outside ASCII", async () => {
  const { kv } = server.client();
  await kv.put("ключ/а", "1");
  expect((await quorate("size", "ключ/", "-w", "table")).out.toString()).toMatch(/│ +ключ\/а │ +1 │/);
  await kv.delete("ключ/а");
  const { out, error } = await quorate("undelete", "ключ/а");
  expect(out.toString() + error).toMatch(/^ключ\/а is back/);
});

test("undelete and size need no more permissions than the keys that they are about", async () => {
  await using guarded = await startServer();
  const { auth, kv } = guarded.client();
  await kv.put("app/a", "1");
  await kv.put("app/b", "1");
  await kv.delete("app/", { prefix: true });
  await auth.userAdd("root", { password: "r" });
  await auth.userGrantRole("root", "root");
  await auth.userAdd("one", { password: "o" });
  await auth.roleAdd("one");
  await auth.roleGrantPermission("one", "readwrite", "app/a");
  await auth.userGrantRole("one", "one");
  await auth.enable();
  const asOne = (...args: readonly string[]): Promise<Outcome> =>
    run([...args, `--endpoints=${guarded.endpoint}`, "--user=one:o"], { program: "quorate" });
  expect(await asOne("undelete", "app/a")).toMatchObject({ exitCode: 0, error: "" });
  expect((await asOne("undelete", "app/b")).error).toContain("permission denied");
  expect((await asOne("size")).error).toContain("permission denied");
});

test("why exits with status 1 for a problem and with 0 for advice, in every format", async () => {
  const statuses = () =>
    Promise.all(
      ["simple", "json", "table"].map(async (format) => (await quorate("why", "-w", format)).exitCode),
    );
  await expect.poll(statuses).toEqual([0, 0, 0]);
  const body = JSON.stringify({ action: "ACTIVATE", alarm: "CORRUPT" });
  await fetch(`${server.endpoint}/v3/maintenance/alarm`, { method: "POST", body });
  onTestFinished(async () => void (await server.client().maintenance.alarmDisarm()));
  expect(await statuses()).toEqual([1, 1, 1]);
});

test("why says that nothing is wrong, or what is", async () => {
  expect((await quorate("why")).out.toString()).toMatch(
    /^All members answer. Nothing is wrong.\n\nAdvice for production:\n- Auto-compaction is off at /,
  );
  const json = JSON.parse((await quorate("why", "-w", "json")).out.toString());
  expect(json.problems).toEqual([]);
  expect(JSON.stringify(json.advice)).toMatch(/Auto-compaction.*backups.*client port/);
  expect((await quorate("why", "-w", "table")).out.toString()).toMatch(
    /For production: Auto-compaction.*backups.*client port/s,
  );
  const status = {
    version: "3.7.1",
    isLeader: true,
    hasLeader: true,
    raftIndex: 9,
    appliedIndex: 9,
    storeBytes: 1,
    usedBytes: 1,
  };
  const member = {
    id: "1",
    name: "m1",
    urls: ["http://10.0.0.1:2379"],
    isLearner: false,
    status: { ...status, quotaBytes: 0, errors: [], troubles: [] },
  };
  const calm: MemberPace = {
    ...{ cpuShare: 0.1, cpuWaitShare: 0.02, requestsPerSecond: 10_000 },
    ...{ syncP99Ms: 2, writeP50Ms: 3 },
  };
  const found = (changes: Partial<MemberPace>, troubles: Trouble[] = []): readonly Problem[] => {
    const view: ClusterView = {
      members: [{ ...member, status: { ...member.status, troubles }, pace: { ...calm, ...changes } }],
      callers: [
        { kind: "user", name: "batch", bytes: Buffer.from("batch"), requestsPerSecond: 8_000 },
        { kind: "user", name: "web", bytes: Buffer.from("web"), requestsPerSecond: 2_000 },
      ],
      ...{ alarms: [], revision: "9", newestIndex: 9 },
    };
    return problemsOf(view);
  };
  const problems = (changes: Partial<MemberPace>): readonly string[] =>
    found(changes).map(({ text }) => text);
  expect(problems({})).toEqual([]);
  expect(problems({ cpuWaitShare: 0.6 })).toEqual(["m1 waits for a CPU 60 % of the time"]);
  expect(problems({ writeP50Ms: 310 })).toEqual([
    "Half of the writes take more than 310 ms, although disks and CPUs are idle",
  ]);
  expect(problems({ cpuShare: 0.97, syncP99Ms: 240, writeP50Ms: 310 })).toEqual([
    "m1 waits for its disk: one write in a hundred takes more than 240 ms",
    "m1 saturates its CPU core (97 %)",
    "The user batch makes 80 % of all requests: 8000 a second",
  ]);
  // During an overload, more requests arrive than are answered.
  expect(problems({ cpuShare: 0.97, requestsPerSecond: 5_970 })).toContain(
    "The user batch makes 80 % of all requests: 8000 a second",
  );
  const profile = "go tool pprof http://10.0.0.1:2379/debug/pprof/profile";
  expect(found({ cpuShare: 0.97 })[0]!.advice).toContain(profile);

  const value = { address: "192.0.2.7:51234", user: "batch", waitMs: 500, isRefusing: true };
  expect(found({ syncP99Ms: 240 }, [{ kind: { $case: "overload", value } }]).map(({ text }) => text)).toEqual(
    [
      "m1 is overloaded, most of all by the user batch at 192.0.2.7:51234: calls wait 0.5 s, and some are refused",
      expect.stringContaining("waits for its disk"),
      "The user batch makes 80 % of all requests: 8000 a second",
    ],
  );
  const nameless = { ...value, address: "", user: "" };
  expect(found({}, [{ kind: { $case: "overload", value: nameless } }])[0]!.text).toBe(
    "m1 is overloaded (only root sees by whom): calls wait 0.5 s, and some are refused",
  );
});

test("why gives advice only about what it knows to be missing", async () => {
  const flags = [
    "--auto-compaction-retention=1h",
    "--listen-client-urls=https://127.0.0.1:1,unix://etcd:0",
    "--advertise-client-urls=https://127.0.0.1:1",
    "--listen-peer-urls=https://127.0.0.1:2",
  ];
  const config = await configOf(flags);
  const archiving = {
    name: "m1",
    load: { safeguards: safeguardsOf(config, [{ backups: () => undefined as never }]) },
  };
  const plain = { name: "m2", load: { safeguards: safeguardsOf(config, [{}]) } };
  const trial = { name: "m3", load: { safeguards: safeguardsOf(await configOf([]), []) } };
  const texts = (...members: Parameters<typeof checklistAdvice>[0]) =>
    checklistAdvice(members).map(({ text }) => text);
  expect(texts(archiving, plain)).toEqual([]);
  expect(texts(plain)).toEqual(["No member saves continuous backups"]);
  expect(texts(), "while all processes wait").toEqual([]);
  expect(texts(plain, { name: "down", load: undefined })).toEqual([]);
  expect(texts(archiving, trial)).toEqual([
    "Auto-compaction is off at m3",
    "A client port serves without TLS at m3",
    "A peer port serves without TLS at m3",
  ]);
});

test("why names each fallback once, with the members that use it", () => {
  const [pool, checksums] = [
    { text: "Small pool", advice: "a" },
    { text: "Slow checksums", advice: "b" },
  ];
  const members = [
    { name: "m1", load: { fallbacks: [pool] } },
    { name: "m2", load: { fallbacks: [] } },
    { name: "m3", load: { fallbacks: [checksums, pool] } },
  ];
  expect(checklistAdvice(members)).toEqual([
    { code: "runtime_fallback", members: ["m1", "m3"], text: "Small pool at m1, m3", advice: "a" },
    { code: "runtime_fallback", members: ["m3"], text: "Slow checksums at m3", advice: "b" },
  ]);
});
