/** Durations of requests in etcd's histograms. If these fail, dashboards and alerts about slow requests have no data. */

import { beforeEach, describe, expect, test } from "vitest";
import { storeError } from "../../src/base/etcd/errors.js";
import { MetricRegistry } from "../../src/base/etcd/metrics.js";
import { type Logger, silentLogger } from "../../src/base/logger.js";
import { newMessage } from "../../src/base/protobuf/new-message.js";
import { encodeRaftRequest, RequestField } from "../../src/core/apply/raft-request.js";
import { subjectOfEntry } from "../../src/core/apply/request-subject.js";
import { RequestTimes, requestName } from "../../src/core/apply/request-times.js";
import { type Effects, noEffects } from "../../src/core/member/events.js";
import { PutRequest } from "../../src/gen/etcdserver.js";
import { ReadTimes } from "../../src/net/api/kv/read-times.js";
import { SlowRequests } from "../../src/net/api/slow-requests.js";
import { applyObserver, LoggedRequestTimes } from "../../src/server/show-metrics.js";
import { fakeDriver, type Parts } from "../member/fakes.js";
import { requestsWith } from "../member/requests/fake-parts.js";
import { patientClient } from "../support/fakes/callers.js";

let registry: MetricRegistry;
let nowMs: number;
const clock = { monotonicMs: () => nowMs };
beforeEach(() => {
  registry = new MetricRegistry();
  nowMs = 1_000;
});

/** The series of a histogram: their labels, and "count sum" as text. */
function series(name: string): Readonly<Record<string, string>> {
  const sums = new Map<string, string>();
  const found: Record<string, string> = {};
  for (const line of registry.text().split("\n")) {
    const match = /^(\w+)_(sum|count)\{(.*)\} (.*)$/.exec(line);
    if (match?.[1] !== name) continue;
    if (match[2] === "sum") sums.set(match[3]!, match[4]!);
    else found[match[3]!] = `${match[4]} ${sums.get(match[3]!)}`;
  }
  return found;
}
const requests = () => series("etcd_server_request_duration_seconds");

describe("requests that go through the log", () => {
  function startMember() {
    const ids: bigint[] = [];
    const deps: Partial<Parts> = {
      clock: clock as Parts["clock"],
      core: {
        raft: { state: { tracker: { config: { voters: [1n] } } } },
        state: { auth: {}, membership: {} },
      } as unknown as Parts["core"],
      driver: fakeDriver((event: { readonly type: string; readonly id?: bigint }) => ids.push(event.id!)),
      requestTimes: new LoggedRequestTimes({ slowMs: 300 }, { registry, logger: silentLogger }),
    };
    const options = { memberId: 2n, requestBytesMax: 1_000 };
    const member = requestsWith(options, deps);
    const propose = (field: (typeof RequestField)["Put"]) => {
      const answer = member.propose(field, new Uint8Array(), patientClient);
      answer.settle({ resolve() {}, reject() {} });
      return ids.at(-1)!;
    };
    const observe = (effects: Partial<Effects>) => member.observe({ ...noEffects(), ...effects });
    return { member, propose, observe };
  }

  test("are timed from their arrival; once applied they count as a success, even if the result is an error", () => {
    const { propose, observe } = startMember();
    const first = propose(RequestField.Put);
    nowMs += 4;
    const second = propose(RequestField.Put);
    nowMs += 8;
    observe({
      applied: [
        { id: first, field: RequestField.Put, outcome: { kind: "done" } },
        { id: second, field: RequestField.Put, outcome: storeError("LeaseNotFound") },
        { id: 0n, field: RequestField.Txn, outcome: { kind: "done" } },
      ],
    });
    expect(requests()).toEqual({ 'success="true",type="Put"': "2 0.02" });
  });

  test("count as a failure if they are refused or time out", () => {
    const { member, propose, observe } = startMember();
    const refused = propose(RequestField.Put);
    propose(RequestField.Put);
    nowMs += 1_000;
    observe({ refused: [{ id: refused, reason: "tooManyRequests" }] });
    nowMs += 6_000;
    member.expire(nowMs);
    expect(requests()).toEqual({ 'success="false",type="Put"': "2 8" });
    expect(member.failures.proposals).toBe(2);
  });
});

describe("reads", () => {
  const times = () =>
    new ReadTimes({
      clock,
      times: new LoggedRequestTimes({ slowMs: 300 }, { registry, logger: silentLogger }),
    });

  test("are timed to their end: confirmed ones from their arrival, local ones from the start of the read", async () => {
    const reads = times();
    expect(reads.local("Range", () => "a")).toBe("a");
    expect(reads.atOnce("Range", () => "a key")).toBe("a key");
    nowMs += 3;
    expect(reads.since(1_000, "ReadonlyTxn", () => "b")).toBe("b");
    const slices = reads.since(nowMs, "Range", async () => {
      nowMs += 5;
      return "c";
    });
    expect(await slices).toBe("c");
    expect(requests()).toEqual({
      'success="true",type="Range"': "3 0.005",
      'success="true",type="ReadonlyTxn"': "1 0.003",
    });
  });

  test("count as a failure if they throw or reject", async () => {
    const reads = times();
    const fail = () => {
      throw storeError("Compacted");
    };
    expect(() => reads.local("Range", fail)).toThrow();
    expect(() => reads.atOnce("Range", fail)).toThrow();
    await expect(reads.local("Range", async () => fail())).rejects.toThrow();
    expect(requests()).toEqual({ 'success="false",type="Range"': "3 0" });
  });
});

test("a request that takes longer than --warning-unary-request-duration is logged once", () => {
  const warnings: unknown[] = [];
  const warn: Logger["warn"] = (_, text, fields) => warnings.push([text, fields]);
  const times = new LoggedRequestTimes({ slowMs: 300 }, { registry, logger: { ...silentLogger, warn } });
  times.observe("Put", true, 300);
  times.observe("Range", false, 301.5);
  times.observe("Put", true, 400, { about: () => ({ key: Buffer.from("a\n"), user: "ann", bytes: 70 }) });
  expect(warnings).toEqual([
    ["request stats", { "time spent": "301.500ms", request: "Range", success: false }],
    [
      "request stats",
      {
        ...{ "time spent": "400.000ms", request: "Put", success: true },
        ...{ key: '"a\\n"', user: "ann", bytes: 70 },
      },
    ],
  ]);
  expect(requests()).toMatchObject({ 'success="false",type="Range"': "1 0.3015" });
});

test("the slowest requests of each minute are remembered with key, user and size", () => {
  let atMs = 0;
  const slowest = new SlowRequests(() => atMs);
  const body = PutRequest.encode(newMessage(PutRequest, { key: Buffer.from("pods/a") })).finish();
  const identity = { kind: "user", name: "ann", authRevision: 1 } as const;
  const data = encodeRaftRequest({ id: 1n, identity, field: RequestField.Put, body });
  const add = (tookMs: number) => slowest.add("Put", false, tookMs, { about: () => subjectOfEntry(data) });
  for (let tookMs = 10; tookMs < 100; tookMs++) add(tookMs);
  const kept = slowest.list();
  expect(kept.map(({ tookUs }) => Number(tookUs) / 1_000)).toEqual(
    Array.from({ length: 20 }, (_, at) => 99 - at),
  );
  expect({ ...kept[0]!, key: Buffer.from(kept[0]!.key).toString() }).toMatchObject({
    kind: "Put",
    key: "pods/a",
    user: "ann",
    bytes: BigInt(data.length),
  });
  atMs = 9 * 60_000;
  add(11);
  expect(slowest.list()).toHaveLength(21);
  atMs = 10 * 60_000;
  expect(slowest.list().map(({ tookUs }) => tookUs)).toEqual([11_000n]);
});

describe("applied entries", () => {
  test("are timed one by one; slow ones are counted and logged", () => {
    const warnings: string[] = [];
    const logger: Logger = {
      ...silentLogger,
      warn: (_, text, fields) => warnings.push(`${text} ${fields?.request}`),
    };
    const observer = applyObserver({ slowMs: 100 }, { registry, clock, logger, instances: [] });
    observer.begin();
    nowMs += 2;
    observer.applied({ id: 1n, field: RequestField.Put, outcome: { kind: "done" } });
    nowMs += 101;
    observer.applied({ id: 2n, field: RequestField.Txn, outcome: storeError("NoSpace") });
    nowMs += 500;
    observer.begin();
    observer.applied({ id: 3n, field: RequestField.Compaction, outcome: storeError("Compacted") });
    expect(series("etcd_server_apply_duration_seconds")).toEqual({
      'op="Compaction",success="true",version="v3"': "1 0",
      'op="Put",success="true",version="v3"': "1 0.002",
      'op="Txn",success="false",version="v3"': "1 0.101",
    });
    expect(registry.counter("etcd_server_slow_apply_total").value).toBe(1);
    expect(warnings).toEqual(["apply request took too long Txn"]);
  });
});

test("a request type of a newer version is reported as Unknown", () => {
  const seen: string[] = [];
  new RequestTimes((name, success) => {
    seen.push(`${name} ${success}`);
    return registry.histogram("etcd_server_request_duration_seconds", name, success);
  }).observe(requestName(4_711), true, 1);
  expect(seen).toEqual(["Unknown true"]);
});
